// Package recipes types the pages of docs/recipes on two servers with Debian's packages.
package recipes

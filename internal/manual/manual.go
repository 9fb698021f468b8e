// Package manual locates the documentation for help texts and messages. No package installs the pages, so messages cite URLs.
package manual

// URL is the address of the docs directory. Append a page's path, such as "how-to/witness.md".
const URL = "https://github.com/quorate/quorate/blob/main/docs/"

// Package validatestorage tests `kubectl quorate validate --storage` on the lab's array.
package validatestorage

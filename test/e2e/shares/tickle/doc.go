// Package tickle tests in the lab that the new owner of an address prompts idle TCP clients to reconnect.
package tickle

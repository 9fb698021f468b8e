// Package keyid identifies heartbeat keys, for the agents that use them and the manager that rotates them.
package keyid

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
)

// Of returns an id that reveals nothing about the key.
func Of(key []byte) uint32 {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte("quorate heartbeat key id"))
	return binary.BigEndian.Uint32(mac.Sum(nil))
}

package resourcetype

import "encoding/json"

// Pooled is a Type whose resources share a server with others of their group. Online, Offline and Terminate are told which of
// those start or stop at the same time (Instance.Peers), so that clients never see a server with only some of them (rule O36).
type Pooled interface {
	// Pool names the server within the group. It reads the Spec only.
	Pool(spec json.RawMessage) string
}

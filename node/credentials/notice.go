package credentials

import (
	"sync"

	"dormouse/codec/ids"
)

// notice chooses the key that Lookup gives for an endpoint that has an older one beside the
// new one. Where the identities differ there is nothing to choose. Where they are the
// same a handshake can be tried with one key alone: it is the new one, until that has
// failed; then the old one, until that has failed in its turn. So a device loses one
// handshake when it does not have the new key yet, and one when it has got it.
//
// Each node learns that for itself, and forgets it when it starts.
type notice struct {
	mu     sync.Mutex
	failed map[ids.Endpoint]uint64 // serial of the key that failed last, 0 for none
}

// maxNotices bounds the endpoints of which a node knows what failed. When there are more
// it begins anew.
const maxNotices = 1 << 16

// former reports that the handshake is to be tried with the former key, and not with the
// one of that serial.
func (n *notice) former(e ids.Endpoint, newest uint64) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.failed == nil || len(n.failed) >= maxNotices {
		n.failed = map[ids.Endpoint]uint64{}
	}
	serial := n.failed[e]
	n.failed[e] = serial // wrong takes note of those that are here
	return serial == newest
}

// wrong takes note of a handshake that failed.
func (n *notice) wrong(e ids.Endpoint, serial uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if _, found := n.failed[e]; found {
		n.failed[e] = serial
	}
}

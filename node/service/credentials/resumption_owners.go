package credentials

import (
	"encoding/binary"
	"sync"

	"dormouse/codec/ids"
)

// ownerSlots is the number of session IDs whose endpoints a node remembers. A slot has 16 bytes.
const ownerSlots = 1 << 20

// ownerCache remembers which endpoints recent session IDs belong to, which saves the read of a signpost. A session ID
// never changes its endpoint, so an entry needs no invalidation: the endpoint's record tells whether the session still
// exists. Each ID has one possible slot, and replaces the entry there. The zero value is an empty cache, which takes no
// memory until the first device shows that it resumes sessions.
type ownerCache struct {
	mu    sync.Mutex
	slots []ownerEntry
}

type ownerEntry struct {
	signpost ids.CID
	owner    ids.Endpoint
}

// slotOf uses bytes of the ID that are random.
func slotOf(id ids.SessionID) uint32 { return binary.BigEndian.Uint32(id[ids.CIDLen:]) % ownerSlots }

func (c *ownerCache) put(id ids.SessionID, owner ids.Endpoint) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.slots == nil {
		c.slots = make([]ownerEntry, ownerSlots)
	}
	c.slots[slotOf(id)] = ownerEntry{id.CID(), owner}
}

func (c *ownerCache) get(id ids.SessionID) (owner ids.Endpoint, found bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.slots == nil {
		return 0, false
	}
	entry := c.slots[slotOf(id)]
	return entry.owner, entry.signpost == id.CID()
}

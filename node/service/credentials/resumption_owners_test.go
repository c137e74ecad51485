package credentials

import (
	"testing"

	"dormouse/codec/ids"
)

func TestOwnerCacheNeverReturnsTheOwnerOfAnotherSession(t *testing.T) {
	key := ids.Key{1}
	first := key.NewSessionID(0, [12]byte{1, 0, 0, 0, 7})
	sameSlot := key.NewSessionID(0, [12]byte{2, 0, 0, 0, 7})
	var cache ownerCache
	want := func(id ids.SessionID, wantOwner ids.Endpoint) {
		t.Helper()
		if owner, found := cache.get(id); found != (wantOwner != 0) || found && owner != wantOwner {
			t.Errorf("%x has the owner %d (found: %t), want %d", id, owner, found, wantOwner)
		}
	}
	want(first, 0)
	if cache.slots != nil {
		t.Error("a lookup has allocated the cache")
	}
	cache.put(first, 11)
	want(first, 11)
	want(sameSlot, 0)
	cache.put(sameSlot, 22)
	want(first, 0)
	want(sameSlot, 22)
}

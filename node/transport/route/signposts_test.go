package route

import (
	"bytes"
	"log/slog"
	"net/netip"
	"slices"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/core/nodetest"
	coreowner "dormouse/node/core/owner"
)

// recordingShell notes which signs it is told to clear.
type recordingShell struct {
	onWatch func()
	cleared []wire.Sign
}

func (r *recordingShell) WatchSigns(_ ids.Shard, _ map[wire.Sign]ids.Endpoint, done func(error)) error {
	r.onWatch()
	done(nil)
	return nil
}

func (r *recordingShell) ClearWatchedSigns(_ ids.Shard, signs []wire.Sign) error {
	r.cleared = append(r.cleared, signs...)
	return nil
}

func TestSweepSparesWhatADeviceMayUse(t *testing.T) {
	const present, moved, removed, returning, damaged, downloading = 1, 2, 3, 4, 5, 6
	address := func(id ids.Endpoint) netip.AddrPort {
		return netip.AddrPortFrom(netip.MustParseAddr("192.0.2.1"), uint16(id))
	}
	var store storetest.Store
	putContact := func(id ids.Endpoint, peer netip.AddrPort) {
		store.Put(0, wire.ClassContact, wire.EndpointKey(id), (&endpoint.Contact{Path: wire.ReturnPath{Peer: peer}}).Append(nil))
	}
	for id := ids.Endpoint(present); id <= downloading; id++ {
		sign := wire.SecureSign(address(id))
		store.Put(1, sign.Class, sign.Key(), id.Append(nil))
	}
	putContact(present, address(present))
	putContact(moved, address(99))
	store.Put(0, wire.ClassContact, wire.EndpointKey(damaged), []byte{0xff})
	store.Put(0, wire.ClassSideSessions, wire.EndpointKey(downloading), []byte{1})

	isWatching := false
	n := nodetest.New(&store, func(_ ids.Shard, b *wire.Batch) error {
		if isWatching && b.Len() > 0 { // this device's batch was still in flight when the watch began
			putContact(returning, address(returning))
		}
		return nil
	})
	door, shell := coreowner.NewDoor(coreowner.Options{Env: n.Env, Logger: slog.New(slog.DiscardHandler)}), &recordingShell{onWatch: func() { isWatching = true }}
	s := NewSweeper(door, shell)
	door.Open(n, s)
	at, _ := door.Led(1)
	err := s.Sweep(t.Context(), at, wire.ClassSecure)
	slices.SortFunc(shell.cleared, func(a, b wire.Sign) int { return bytes.Compare(a.Key(), b.Key()) })
	if want := []wire.Sign{wire.SecureSign(address(moved)), wire.SecureSign(address(removed))}; err != nil || !slices.Equal(shell.cleared, want) {
		t.Errorf("cleared %v, %v", shell.cleared, err)
	}
}

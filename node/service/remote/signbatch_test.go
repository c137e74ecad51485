package remote

import (
	"encoding/hex"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

func TestSignsTravelTogether(t *testing.T) {
	for name, c := range map[string]struct {
		lost  bool
		calls []string
	}{
		"together":           {false, []string{"1>2 11"}},
		"the answer is lost": {true, []string{"1>2 11", "1>2 6", "1>2 6", "1>2 6"}},
	} {
		inTime(t, func(w *world) {
			n := w.nodes[0]
			w.set(func(_ ids.Node, kind byte, _ []byte) (before, behind bool) {
				return false, c.lost && kind == owner.KindSigns
			})
			shard, done := n.env.SignShard(wire.CIDSign(w.cidIn(2))), make(chan error, 3)
			for i := range uint32(3) {
				n.router.RemoteSign(shard, wire.CIDSign(n.env.Key.NewCID(shard, i)), 1, false, func(err error) { done <- err })
			}
			for range 3 {
				if err := <-done; err != nil {
					t.Errorf("%s: %v", name, err)
				}
			}
			if calls := w.called(); !slices.Equal(calls, c.calls) || w.Count(wire.ClassCID) != 3 {
				t.Errorf("%s: calls %q, %d signposts", name, calls, w.Count(wire.ClassCID))
			}
		})
	}
}

func TestSignsAreGolden(t *testing.T) {
	sign := wire.CIDSign(ids.CID{1, 2, 3, 4, 5, 6, 7, 8})
	request := appendSigns(nil, []signChange{{sign: sign, id: 9}, {sign: sign, id: 10, clear: true}})
	if got := hex.EncodeToString(request); got != "01"+"12004300000000000000090102030405060708"+"120143000000000000000a0102030405060708" {
		t.Error(got)
	}
	for n := range len(request) {
		list, err := parseSigns(request[1 : 1+n])
		if whole := n%19 == 0; whole != (err == nil) || whole && !slices.Equal(appendSigns(nil, list), request[:1+n]) {
			t.Errorf("%d bytes: %d signs, %v", n, len(list), err)
		}
	}
}

// A call can be stuck at a stopped node, and be repeated after another device has taken the address.
func TestAnOldClaimDoesNotTakeAnAddressBack(t *testing.T) {
	inTime(t, func(w *world) {
		n := w.nodes[0]
		for port := range uint16(16) { // the signposts are on this node and on others
			sign := wire.AddressSign(netip.AddrPortFrom(netip.MustParseAddr("192.0.2.1"), port))
			shard, done := n.env.SignShard(sign), make(chan error, 1)
			claim := func(id ids.Endpoint, age time.Duration) {
				n.router.RemoteClaim(shard, sign, id, time.Now().Add(-age), func(err error) { done <- err })
				if err := <-done; err != nil {
					t.Error(err)
				}
			}
			claim(2, time.Second)
			claim(1, 3*time.Second)
			value, _, _ := n.router.State().Get(shard, sign.Class, sign.Key(), nil)
			if got, _ := ids.ParseEndpoint(value); got != 2 {
				t.Errorf("the signpost of port %d leads to %d, want 2", port, got)
			}
		}
	})
}

func TestAClaimCarriesItsAge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sign := wire.AddressSign(netip.MustParseAddrPort("192.0.2.1:5683"))
		arrived := time.Now().Add(-300 * time.Millisecond)
		request := appendSign(nil, signChange{sign: sign, id: 9, at: arrived})
		const want = "01" + "02" + "ac02" + "00035d013b37e000" + "61" + "0000000000000009" + "00000000000000000000ffffc0000201" + "1633"
		if got := hex.EncodeToString(request); got != want {
			t.Error(got)
		}
		// The call takes no time, then 2 s, then 7 s. That cannot be told from a clock that is behind.
		for _, step := range []struct{ wait, error time.Duration }{{0, 0}, {2 * time.Second, 0}, {5 * time.Second, 4 * time.Second}} {
			<-time.After(step.wait)
			c, err := parseSign(request[1:])
			if err != nil || c.sign != sign || c.id != 9 || c.at.Sub(arrived) != step.error {
				t.Errorf("%+v, %v", c, err)
			}
		}
	})
}

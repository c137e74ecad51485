package remote

import (
	"encoding/hex"
	"slices"
	"testing"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/owner"
)

func TestSignsTravelTogether(t *testing.T) {
	for name, c := range map[string]struct {
		level format.Level
		lost  bool
		calls []string
	}{
		"together":           {format.Second, false, []string{"1>2 11"}},
		"the answer is lost": {format.Second, true, []string{"1>2 11", "1>2 6", "1>2 6", "1>2 6"}},
		"first release":      {format.First, false, []string{"1>2 6", "1>2 6", "1>2 6"}},
	} {
		inTime(t, func(w *world) {
			n := w.nodes[0]
			n.env.Level = func() format.Level { return c.level }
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

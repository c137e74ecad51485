package app_test

import (
	"maps"
	"testing"

	"dormouse/bench/device/secure"
	"dormouse/codec/wire"
	"dormouse/node/app"
)

// Each live routing entry gets a stale twin that names the same device.
func TestSweepRemovesOnlyStaleRoutingEntries(t *testing.T) {
	t.Parallel()
	n := start(t, resumingAlways(settings(t.TempDir())), app.Options{})
	newDeaf(t, n.CoAP()[0], "plain")
	r := newResumer(t, n.api, n.CoAPS()[0], "resuming", nil)
	newMouse(t, n.api, n.CoAPS()[0], "with-cid", secure.Options{})
	newMouse(t, n.api, n.CoAPS()[0], "by-address", secure.Options{NoCID: true})
	for _, class := range []wire.Class{wire.ClassAddress, wire.ClassSecure, wire.ClassCID} {
		entries := func() map[string]string {
			all := map[string]string{}
			check(t, n.EachRecord(class, func(key, value []byte) { all[string(key)] = string(value) }))
			return all
		}
		live := entries()
		for key, device := range live {
			twin := must[wire.Sign](t)(wire.ParseSign(class, append([]byte(key[:len(key)-1]), ^key[len(key)-1])))
			check(t, n.WriteLive(n.ShardOfSign(twin), func(b *wire.Batch) {
				if _, isTaken := live[string(twin.Key())]; !isTaken {
					b.Put(class, twin.Key(), []byte(device))
				}
			}))
		}
		check(t, n.SweepSignposts(t.Context(), class))
		if len(live) == 0 || !pollFor(func() bool { return maps.Equal(entries(), live) }) {
			t.Errorf("class %c has the entries %x, want %x", class, entries(), live)
		}
	}
	r.wakeAt(n.CoAPS()[0])
}

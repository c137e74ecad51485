package shell

import (
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
)

// A leader that may be stale refuses nobody: the device could have registered at its successor.
func TestRefusalsWaitUntilTheLeadIsConfirmed(t *testing.T) {
	const notFound, reset, changed = "\x60\x84id", "\x70\x00id", "\x60\x44id"
	asked := make(chan func(error), 8)
	in(t, Options{ConfirmLead: func(_ ids.Shard, done func(error)) { asked <- done }}, func(r *rig) {
		answer := func(err error) {
			t.Helper()
			if len(asked) != 1 {
				t.Fatalf("%d confirmations are under way, want one", len(asked))
			}
			(<-asked)(err)
			synctest.Wait()
		}
		shard, nobody := r.signShard(1), ToSign(signOf(peer(1)))
		r.tell(nobody, "a")
		r.tell(nobody, "b")
		if err := r.shell.Do(shard, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) {
			for _, payload := range []string{notFound, reset, changed} {
				fx.Sends = append(fx.Sends, endpoint.Send{Payload: []byte(payload)})
			}
		}, nil); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		r.wantSent(changed)
		answer(nil) // it was asked for before the others were decided
		r.wantSent("stray a")
		answer(nil)
		r.wantSent("stray b", notFound, reset)

		r.tell(nobody, "c")
		answer(endpoint.ErrElsewhere)
		r.wantSent()

		r.tell(nobody, "d")
		r.yield(shard)
		r.lead(shard)
		answer(nil) // of another leadership
		r.wantSent()
	})
}

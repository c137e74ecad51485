package shell

import (
	"slices"
	"testing"
	"time"
)

// Sleepers come in one turn, each with two messages. One of them cannot be read.
func TestPreloadedEndpointsAreAsStored(t *testing.T) {
	in(t, Options{Loops: 1}, func(r *rig) {
		const n = 2 * leastPreloads
		r.heard = time.Now()
		r.curse(r.poison, device(n/2), true)
		for round := range 3 {
			var want []string
			release := r.hold()
			for i := range n {
				r.deliver(ToEndpoint(device(i)), "w")
				r.deliver(ToEndpoint(device(i)), "w")
				if i != n/2 {
					want = append(want, said("wrote", 2*round+1, device(i)), said("wrote", 2*round+2, device(i)))
				}
			}
			release()
			pass(time.Millisecond)
			r.commit(nil)
			slices.Sort(want)
			slices.Sort(r.sent)
			r.wantSent(want...)
			pass(11 * time.Second)
			r.awake(0)
		}
		if s := r.shell.Stats(); s.Panics != 6 || s.Loaded != 3*(n-1) {
			t.Errorf("%+v", s)
		}
	})
}

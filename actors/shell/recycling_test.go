package shell

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// Recycle appears among what was sent, so that tests can see its order. Any later use of the toy panics.
func (c *toy) Recycle() {
	r := c.r
	if r.notesRecycling {
		r.mu.Lock()
		r.sent = append(r.sent, said("recycled", 0, c.id))
		r.mu.Unlock()
	}
	*c = toy{}
}

func TestOnlyAPlainVisitorIsRecycledAfterItsResponse(t *testing.T) {
	in(t, Options{Idle: 8 * time.Second, Loops: 1}, func(r *rig) {
		r.notesRecycling = true
		for i := range crowded {
			r.tell(ToEndpoint(device(i)), "f")
		}
		r.submit(device(crowded+2), "f")
		r.tell(ToEndpoint(device(crowded+3)), "b") // it gets an actor
		r.tell(ToEndpoint(device(crowded+3)), "f")
		var want []string
		for _, i := range []int{crowded, crowded + 1} {
			r.tell(ToEndpoint(device(i)), "r")
			want = append(want, said("read", 0, device(i)), said("recycled", 0, device(i)))
		}
		pass(time.Minute)
		synctest.Wait()
		r.awake(0)
		if !slices.Equal(r.sent, want) {
			t.Errorf("got %q, want %q", r.sent, want)
		}
	})
}

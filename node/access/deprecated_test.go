package access

import (
	"errors"
	"maps"
	"testing"
	"time"

	"dormouse/actors/access"
)

// The first release's Leader still stores locks, hashes and audit entries, from any node.
func TestDeprecatedLeader(t *testing.T) {
	w, ctx := newWorld(t, 2, nil), t.Context()
	follower, subject := w.nodes[1], access.Name("acme", "ann")
	before, err := follower.Mark(&w.admin)
	ann, _, failed := follower.Service.user("acme", "ann")
	if err := errors.Join(err, failed,
		follower.Service.Lock(ctx, subject, access.Count{Failures: 9, Last: w.now(), Until: w.now().Add(time.Minute)}),
		follower.Upgrade(ctx, access.Upgrade{Tenant: "acme", User: "ann", Before: ann.Hash, After: ann.Hash + "x"}),
		follower.Write(ctx, []access.Deed{{By: w.admin, Record: access.Record{Activity: "device.removed", What: "device/a"}}}),
	); err != nil {
		t.Fatal(err)
	}
	if after, err := follower.Mark(&w.admin); err != nil || maps.Equal(before, after) {
		t.Errorf("no audit entry: %v, %v", after, err)
	}
	if now, _, err := follower.Service.user("acme", "ann"); err != nil || now.Hash != ann.Hash+"x" {
		t.Errorf("the hash is not replaced: %v", err)
	}
	for _, want := range []uint32{9, 0} {
		if count, _, err := follower.shared(subject); err != nil || count.Failures != want {
			t.Errorf("%+v, %v; want %d failures", count, err, want)
		}
		if err := follower.Service.Unlock(ctx, subject); err != nil {
			t.Fatal(err)
		}
	}
}

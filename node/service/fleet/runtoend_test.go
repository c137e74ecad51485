package fleet

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
)

// disconnectDuring runs a request whose client disconnects while the first write is still queued.
func (n *node) disconnectDuring(t *testing.T, request func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	time.AfterFunc(time.Second, cancel)
	time.AfterFunc(2*time.Second, n.gate.Pause())
	_ = request(ctx) // nobody receives the response
	pass(3 * time.Second)
	synctest.Wait()
}

func TestDisconnectingLeavesNoHalfChange(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		parent := thing(t, n.Fleet, "parent")
		child := thing(t, n.Fleet, "child")
		name := platform.ExternalID{Type: "k", ID: "x", Object: child}
		addChild := func(ctx context.Context) error { return n.AddChild(ctx, parent, platform.ChildAssets, child) }
		addName := func(ctx context.Context) error { return n.AddExternalID(ctx, name) }
		for i, step := range []struct {
			request          func(context.Context) error
			relations, names int // each has two records
		}{
			{addChild, 1, 0},
			{addName, 1, 1},
			{func(ctx context.Context) error { return n.RemoveChild(ctx, parent, platform.ChildAssets, child) }, 0, 1},
			{func(ctx context.Context) error { return n.RemoveExternalID(ctx, "k", "x") }, 0, 0},
			{addChild, 1, 0},
			{addName, 1, 1},
			{func(ctx context.Context) error { return n.DeleteObject(ctx, child, api.Cascade{}) }, 0, 0},
		} {
			n.disconnectDuring(t, step.request)
			got := [3]int{n.count(wire.ClassRelation), n.count(wire.ClassName), n.count(wire.ClassExternal)}
			if want := [3]int{2 * step.relations, step.names, step.names}; got != want {
				t.Fatalf("step %d leaves %v records of relations, claims and external IDs, want %v", i, got, want)
			}
		}
	})
}

func TestClientThatHasDisconnectedStartsNoChange(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		name := platform.ExternalID{Type: "k", ID: "x", Object: thing(t, n.Fleet, "a")}
		ctx, cancel := context.WithTimeout(cancelledContext(), time.Minute)
		defer cancel()
		err := n.AddExternalID(ctx, name)
		if !errors.Is(err, context.Canceled) || n.count(wire.ClassName) != 0 {
			t.Errorf("the request ended with %v, and left %d claims", err, n.count(wire.ClassName))
		}
	})
}

// The time limit ends while the object's record is queued, and that record is committed later.
func TestClaimOutlivesATimeout(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		name := platform.ExternalID{Type: "k", ID: "x", Object: thing(t, n.Fleet, "a")}
		time.AfterFunc(2*time.Second, n.gate.Pause())
		time.AfterFunc(time.Second, func() { time.AfterFunc(time.Minute, n.gate.Pause()) }) // queued behind the claim
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		defer cancel()
		err := n.AddExternalID(ctx, name)
		pass(time.Minute)
		synctest.Wait()
		found, lookupErr := n.ExternalID(t.Context(), "k", "x")
		if !errors.Is(err, context.DeadlineExceeded) || lookupErr != nil || found != name {
			t.Errorf("the request ended with %v, and the lookup finds %+v, %v", err, found, lookupErr)
		}
	})
}

// The claim is committed so late that the object's shard refuses the external ID with ErrBusy.
func TestRefusedExternalIDCanBeAssignedAgainAtOnce(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		name := platform.ExternalID{Type: "k", ID: "x", Object: thing(t, n.Fleet, "a")}
		time.AfterFunc(GiveNameWithin+time.Second, n.gate.Pause())
		first := n.AddExternalID(t.Context(), name)
		second := n.AddExternalID(t.Context(), name)
		if !errors.Is(first, api.ErrBusy) || second != nil {
			t.Errorf("the request ended with %v, and its repetition with %v", first, second)
		}
	})
}

// The deletion reads the object's references while the write that adds one is still queued.
func TestDeletionRemovesReferencesThatWereAddedMeanwhile(t *testing.T) {
	for kind, add := range map[string]func(ctx context.Context, n *node, parent, child ids.Object) error{
		"relation": func(ctx context.Context, n *node, parent, child ids.Object) error {
			return n.AddChild(ctx, parent, platform.ChildAssets, child)
		},
		"external ID": func(ctx context.Context, n *node, _, child ids.Object) error {
			return n.AddExternalID(ctx, platform.ExternalID{Type: "k", ID: "x", Object: child})
		},
	} {
		inTime(t, func(t *testing.T, n *node) {
			parent := thing(t, n.Fleet, "parent")
			child := thing(t, n.Fleet, "child")
			time.AfterFunc(2*time.Second, n.gate.Pause())
			time.AfterFunc(time.Second, func() { time.AfterFunc(time.Minute, n.gate.Pause()) }) // holds the write to the child
			added := make(chan error, 1)
			go func() { added <- add(t.Context(), n, parent, child) }()
			pass(30 * time.Second)
			noFault(t, n.DeleteObject(t.Context(), child, api.Cascade{}))
			noFault(t, <-added)
			if left := n.count(wire.ClassRelation) + n.count(wire.ClassName); left != 0 {
				t.Errorf("%d records of the %s are left", left, kind)
			}
		})
	}
}

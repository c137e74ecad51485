package fleet

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/service/groups"
)

// TestGivenExternalIDs: each is one object's of its tenant, and goes with it.
func TestGivenExternalIDs(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		a, b, theirs := thing(t, n.Fleet, "a"), thing(t, n.Fleet, "b"), thing(t, n.In("t1"), "theirs")
		device := n.device("d", nil).Object()
		name := func(kind, id string, o ids.Object) platform.ExternalID {
			return platform.ExternalID{Type: kind, ID: id, Object: o}
		}
		for i, tc := range []struct {
			fleet *Fleet
			e     platform.ExternalID
			want  error
		}{
			{n.Fleet, name("k", "x", a), nil}, {n.Fleet, name("k", "x", b), api.ErrConflict}, {n.Fleet, name("k", "x", a), api.ErrConflict},
			{n.Fleet, name("l", "x", b), nil}, {n.In("t1"), name("k", "x", theirs), nil}, {n.In("t1"), name("k", "y", a), api.ErrNotFound},
			{n.Fleet, name("k", "y", device), nil}, {n.Fleet, name(platform.Serial, "d", a), api.ErrConflict}, {n.Fleet, name(platform.Serial, "e", a), nil},
			{n.Fleet, name("k", "z", 77), api.ErrNotFound}, {n.Fleet, name("k", "z", a), nil},
		} {
			if err := tc.fleet.AddExternalID(t.Context(), tc.e); !errors.Is(err, tc.want) {
				t.Errorf("%d: %v, want %v", i, err, tc.want)
			}
		}
		for fleet, want := range map[*Fleet]ids.Object{n.Fleet: a, n.In("t1"): theirs} {
			if e, err := fleet.ExternalID(t.Context(), "k", "x"); err != nil || e.Object != want {
				t.Errorf("%+v, %v", e, err)
			}
		}
		list, err := n.ExternalIDs(t.Context(), device)
		if err != nil || fmt.Sprint(list) != fmt.Sprint([]platform.ExternalID{name(platform.Serial, "d", device), name("k", "y", device)}) {
			t.Errorf("%v, %v", list, err)
		}
		for id, want := range map[string]error{"d": api.ErrConflict, "nobody": api.ErrNotFound, "e": nil} {
			if err := n.RemoveExternalID(t.Context(), platform.Serial, id); !errors.Is(err, want) {
				t.Errorf("remove %s: %v, want %v", id, err, want)
			}
		}
		for _, o := range []ids.Object{a, b, device} {
			noFault(t, n.DeleteObject(t.Context(), o, api.Cascade{}))
		}
		noFault(t, n.In("t1").DeleteObject(t.Context(), theirs, api.Cascade{}))
		if left := n.count(wire.ClassName) + n.count(wire.ClassExternal); left != 0 {
			t.Errorf("%d records of names are left", left)
		}
	})
}

// TestClaimsThatCrashesLeft keep others away for a while, and go by the sweep.
func TestClaimsThatCrashesLeft(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		a, b := thing(t, n.Fleet, "a"), thing(t, n.Fleet, "b")
		left := Name{ExternalID: platform.ExternalID{Type: "k", ID: "x", Object: a}, Stamp: groups.NewStamp(time.Now(), 1)}
		noFault(t, claimName.Do(t.Context(), n.Fleet, nameArgs{left})) // and its node dies
		e := platform.ExternalID{Type: "k", ID: "x", Object: b}
		if err := n.AddExternalID(t.Context(), e); !errors.Is(err, api.ErrBusy) {
			t.Errorf("%v", err)
		}
		if _, err := n.ExternalID(t.Context(), "k", "x"); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("a claim alone leads somewhere: %v", err)
		}
		pass(TakeNameFor)
		if err := giveName.Do(t.Context(), n.Fleet, namedArgs{left}); !errors.Is(err, api.ErrBusy) {
			t.Errorf("a name was given after it was anybody's: %v", err)
		}
		noFault(t, n.AddExternalID(t.Context(), e))
		left.ID = "y"
		noFault(t, claimName.Do(t.Context(), n.Fleet, nameArgs{left}))
		for shard := range ids.Shard(shards) {
			noFault(t, n.sweepNames(t.Context(), n.at(shard)))
		}
		if n.count(wire.ClassName) != 1 {
			t.Errorf("%d claims", n.count(wire.ClassName))
		}
	})
}

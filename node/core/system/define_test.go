package system

import (
	"errors"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system/systemtest"
)

var signs = NewKind("sign", access.DeviceAdmin, 10, func(*string) error { return nil }).Showing(func(s *string) any { return len(*s) })

// TestDefineAllOrNone: definitions of several kinds change together, the mark tells that some
// did, and a reader takes over what stayed.
func TestDefineAllOrNone(t *testing.T) {
	door := owner.NewDoor(owner.Options{Env: &endpoint.Env{Level: func() format.Level { return format.LowestInForce }}})
	g := New(Options{Store: systemtest.New(), Door: door})
	door.Open(nil, g)
	by := &access.Principal{Tenant: "acme", Home: "acme", User: "ann", Permissions: access.DeviceAdmin}
	mark := func() string {
		t.Helper()
		m, err := g.DefinitionsMark()
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	none := mark()
	if _, err := g.Define(t.Context(), by, signs.Storing("exit", "this way", 0), lamps.Storing("a", lamp{1}, 0), lamps.Storing("b", lamp{1}, 0), lamps.Storing("c", lamp{1}, 0)); !errors.Is(err, api.ErrLimit) {
		t.Errorf("three lamps where two are the most: %v", err)
	}
	if _, err := g.Define(t.Context(), by, signs.Storing("exit", "this way", 0), lamps.Removing("a", 0)); !errors.Is(err, api.ErrNotFound) {
		t.Errorf("a lamp that is not there: %v", err)
	}
	if all, changed, err := signs.All(g, "acme", nil); len(all) != 0 || changed || err != nil || mark() != none {
		t.Errorf("a part of a change was made: %v, %v, %v", all, changed, err)
	}
	revision, err := g.Define(t.Context(), by, signs.Storing("exit", "this way", 0), lamps.Storing("a", lamp{1}, 0), lamps.Storing("b", lamp{1}, 0))
	if err != nil {
		t.Fatal(err)
	}
	first := mark()
	all, changed, err := lamps.All(g, "acme", nil)
	if len(all) != 2 || !changed || err != nil || all["a"].Revision != revision || first == none {
		t.Errorf("%v, %v, %v", all, changed, err)
	}
	if _, changed, err := lamps.All(g, "acme", all); changed || err != nil {
		t.Errorf("nothing changed: %v, %v", changed, err)
	}
	if _, err := g.Define(t.Context(), by, lamps.Removing("a", revision), signs.Removing("exit", 0)); err != nil {
		t.Fatal(err)
	}
	if all, changed, err := lamps.All(g, "acme", all); len(all) != 1 || !changed || err != nil || mark() == first {
		t.Errorf("%v, %v, %v", all, changed, err)
	}
	if last, _, err := g.Edge("acme", true); err != nil || last.Activity != "sign.removed" || string(last.Before) != "8" || last.Number != 5 {
		t.Errorf("%+v, %v", last, err)
	}
}

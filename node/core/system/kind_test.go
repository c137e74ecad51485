package system

import (
	"errors"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system/systemtest"
)

type lamp struct {
	Watts int `json:"watts"`
}

var lamps = NewKind("lamp", access.DeviceAdmin, 2, func(l *lamp) error {
	if l.Watts <= 0 {
		return errors.New("watts must be above 0.")
	}
	return nil
})

// TestKind: a definition is its tenant's, checked, in its revision, and in the audit.
func TestKind(t *testing.T) {
	door := owner.NewDoor(owner.Options{Env: &endpoint.Env{}})
	g := New(Options{Store: systemtest.New(), Door: door})
	door.Open(nil, g)
	by := &access.Principal{Tenant: "acme", Home: "acme", User: "ann", Permissions: access.DeviceAdmin}
	put := func(name string, watts int, revision uint64) (uint64, error) {
		return lamps.Put(t.Context(), g, by, name, lamp{watts}, revision)
	}
	first, err := put("desk", 5, 0)
	if err != nil {
		t.Fatal(err)
	}
	second, err := put("desk", 6, first)
	if err != nil || second <= first {
		t.Fatal(second, err)
	}
	for want, err := range map[error]error{
		api.ErrConflict:      third(put("desk", 7, first)),
		api.ErrUnprocessable: third(put("hall", 0, 0)),
		api.ErrNotFound:      lamps.Remove(t.Context(), g, by, "hall", 0),
		access.ErrForbidden:  lamps.Remove(t.Context(), g, &access.Principal{Tenant: "acme"}, "desk", 0),
	} {
		if !errors.Is(err, want) {
			t.Errorf("%v, want %v", err, want)
		}
	}
	if _, err := put("hall", 1, 0); err != nil {
		t.Error(err)
	}
	if _, err := put("yard", 1, 0); !errors.Is(err, api.ErrLimit) {
		t.Errorf("one too many: %v", err)
	}
	if d, found, err := lamps.Get(g, "acme", "desk"); err != nil || !found || d.Record.Watts != 6 || d.Revision != second {
		t.Errorf("%+v, %v, %v", d, found, err)
	}
	if _, found, err := lamps.Get(g, "other", "desk"); found || err != nil {
		t.Errorf("another tenant has it: %v", err)
	}
	if list, err := lamps.List(g, "acme", "desk", 10); err != nil || len(list) != 1 || list[0].Name != "hall" {
		t.Errorf("%+v, %v", list, err)
	}
	if err := lamps.Remove(t.Context(), g, by, "desk", second); err != nil {
		t.Error(err)
	}
	if last, _, err := g.Edge("acme", true); err != nil || last.Activity != "lamp.removed" || last.What != "lamp/desk" || string(last.Before) != `{"watts":6}` || last.Number != 4 {
		t.Errorf("%+v, %v", last, err)
	}
}

func third(_ uint64, err error) error { return err }

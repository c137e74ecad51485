package settings

import (
	"errors"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/api/preferences"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/core/system/systemtest"
	"dormouse/node/service/selections/selectionstest"
)

func TestRecordLivesUntilItsTenantGoes(t *testing.T) {
	door := owner.NewDoor(owner.Options{Env: &endpoint.Env{}})
	g := system.New(system.Options{Store: systemtest.New(), Door: door})
	s := NewPreferences(g, selectionstest.WithGroups(nil))
	door.Open(nil, s)
	turn := func(f func(*system.Change) error) {
		at, _ := door.Led(ids.System)
		if err := g.Turn(t.Context(), at, nil, f); err != nil {
			t.Fatal(err)
		}
	}
	ann := &access.Principal{Tenant: "other", Home: "acme", User: "ann"}
	save := func() error {
		_, err := s.SaveView(t.Context(), ann, preferences.NewView{Name: "Late", Page: preferences.PageMap, Query: "q=late"})
		return err
	}
	if err := save(); !errors.Is(err, api.ErrNotFound) {
		t.Errorf("of a user who is gone: %v", err)
	}
	turn(func(c *system.Change) error {
		c.Batch.Put(wire.ClassUser, access.UserKey("acme", "ann"), []byte{1})
		return nil
	})
	if err := errors.Join(save(), save()); err != nil {
		t.Fatal(err)
	}
	const golden = "\x01\x01" + `{"timeZone":"","theme":"","noShortcuts":false,"deviceColumns":[],"views":[{"id":"1","name":"Late","page":"map","query":"q=late","pinned":false}]}`
	if got, _, _ := g.Get(wire.ClassDefinition, []byte("acme\x00preferences\x00ann")); string(got) != golden {
		t.Errorf("stored %q", got)
	}
	turn(func(c *system.Change) error { return c.DropDefinitions("acme") })
	if p, err := s.Get(t.Context(), ann); err != nil || len(p.Views) != 0 {
		t.Errorf("after the tenant was removed: %+v, %v", p, err)
	}
}

func TestEditIsGolden(t *testing.T) {
	got, err := owner.Encode(nil, edit{
		Change: &preferences.Change{Theme: new("dark")}, Save: &preferences.NewView{Name: "A", Page: preferences.PageMap, Query: "q=a"},
		View: 3, Pinned: new(true),
	})
	if want := `{"change":{"theme":"dark"},"save":{"name":"A","page":"map","query":"q=a"},"view":3,"pinned":true}` + "\n"; err != nil || string(got) != want {
		t.Errorf("%s, %v", got, err)
	}
}

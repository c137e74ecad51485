package system

import (
	"errors"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/core/system/systemtest"
)

// newGroupWithSign returns a group in which the tenant acme has the sign "exit", and a function that changes the sign.
func newGroupWithSign(t *testing.T) (g *Group, put func(text string)) {
	door := owner.NewDoor(owner.Options{Env: &endpoint.Env{Level: func() format.Level { return format.LowestInForce }}})
	g = New(Options{Store: systemtest.New(), Door: door})
	door.Open(nil, g)
	put = func(text string) {
		_, err := signs.Put(t.Context(), g, NodeIn("acme"), "exit", text, 0)
		if err != nil {
			t.Fatal(err)
		}
	}
	put("old")
	return g, put
}

func TestCacheFollowsDefinitionsAndSurvivesAFailure(t *testing.T) {
	g, put := newGroupWithSign(t)
	var cache Cache[string]
	expect := func(failure error, want string, wantErr error) {
		t.Helper()
		got, err := cache.Current(g, func() (*string, error) {
			d, _, err := signs.Get(g, "acme", "exit")
			return &d.Record, errors.Join(err, failure)
		})
		if *got != want || *cache.Last() != want || !errors.Is(err, wantErr) {
			t.Errorf("got %q and %v, want %q and %v", *got, err, want, wantErr)
		}
	}
	expect(api.ErrBusy, "", api.ErrBusy)
	expect(nil, "old", nil)
	expect(api.ErrBusy, "old", nil) // nothing has changed, so nothing is built
	put("new")
	expect(api.ErrBusy, "old", api.ErrBusy)
	expect(nil, "new", nil)
}

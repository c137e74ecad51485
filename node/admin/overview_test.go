package admin_test

import (
	"context"
	"strings"
	"testing"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

// untouched is the api.Upkeep of a tenant that has changed none of its settings.
type untouched struct{}

func (untouched) Asides(*access.Principal) (func(string) *api.Aside, error) {
	return func(string) *api.Aside { return nil }, nil
}
func (untouched) SetAside(context.Context, *access.Principal, string, *api.Aside) error {
	return nil
}
func (untouched) SetSweep(context.Context, *access.Principal, bool) error { return nil }
func (untouched) Sweep(*access.Principal) (api.Sweep, error) {
	return api.Sweep{Enabled: true, StarvedAfter: 60}, nil
}

func (calm) Stop(context.Context, string) error { return nil }
func (calm) Statuses(context.Context) ([]api.NodeStatus, error) {
	return []api.NodeStatus{{Name: "n1", Load: api.NodeLoad{Messages: 1.5}}}, nil
}
func (calm) Status(context.Context, string) (api.NodeStatus, error) {
	return api.NodeStatus{Name: "n1", Warnings: []api.Note{{Text: "slow"}}}, nil
}

// A typo in a request that concerns a whole fleet is refused, not guessed at.
func TestSlipsInFleetRequests(t *testing.T) {
	w, _ := inhabited(t, "")
	for _, c := range []struct{ method, path, body, says string }{
		{"POST", api.CancelOperationsPath, `{}`, "must contain a search filter"},
		{"POST", api.CancelOperationsPath, `{"q":"sort:name"}`, "must contain a search filter"},
		{"POST", api.CancelOperationsPath, `{"q":"cell:7 stat:lost"}`, "did you mean"},
		{"POST", api.CancelOperationsPath, `{"q":"state:lost","befor":"2027-01-01T00:00:00Z"}`, "Unknown field"},
		{"PUT", api.SweepPath, `{"enable":false}`, "Unknown field"},
		{"PUT", api.SweepPath, `{"enabled":true,"starvedAfter":5}`, "--starved-after"},
		{"PUT", api.AsidePath, `{"id":"late"}`, `must have the fields \"id\" and \"aside\"`},
		{"PUT", api.AsidePath, `{"id":"late","aside":true,"until":"2001-01-01T00:00:00Z"}`, "in the past"},
	} {
		if r := w.want(422, c.method, c.path, c.body); !strings.Contains(r.body, c.says) {
			t.Errorf("%s: %s, want %q", c.body, r.body, c.says)
		}
	}
}

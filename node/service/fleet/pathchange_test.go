package fleet

import (
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/persistence/seal"
)

// sealKeys gives the node the key that it needs to store a device configuration.
func (n *node) sealKeys(t *testing.T) {
	ring, err := seal.New(make([]byte, seal.KeySize))
	if err != nil {
		t.Fatal(err)
	}
	n.env.Seal = ring
}

func TestRepeatedPathMovesTheDevice(t *testing.T) {
	for _, c := range []struct {
		groups       []string
		paths        []string // those of the requests
		wantedGroups string
	}{
		{[]string{"Old"}, []string{"New"}, "New"},
		{[]string{"Old"}, []string{"Third"}, "Old Third"},
		{[]string{"Old", "Pilot"}, []string{"New"}, "New Old Pilot"},
		{[]string{"Old", "Pilot"}, []string{"Old", "New"}, "New Pilot"},
	} {
		inTime(t, func(t *testing.T, n *node) {
			check := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			n.sealKeys(t)
			// Release 0.7.0 left this state after a change of the path: the text is new, and the groups are old.
			device, err := n.Register(t.Context(), provision.Device{Endpoint: "meter", Mode: provision.NoSec, Path: "New"}, api.IdempotencyKey{})
			check(err)
			for _, path := range c.groups {
				group, err := n.EnsureGroup(t.Context(), path)
				check(err)
				check(n.AddChild(t.Context(), group, platform.ChildAssets, device))
			}
			for _, path := range c.paths {
				_, err = n.ChangeRegistration(t.Context(), device, []byte(`{"path":"`+path+`"}`))
				check(err)
			}
			all, err := n.request().newGroupLocator().memberships(device)
			check(err)
			var paths []string
			for _, m := range all {
				paths = append(paths, m.path)
			}
			if got := strings.Join(paths, " "); got != c.wantedGroups {
				t.Errorf("from %s with the paths %s: the groups are %s, want %s", c.groups, c.paths, got, c.wantedGroups)
			}
		})
	}
}

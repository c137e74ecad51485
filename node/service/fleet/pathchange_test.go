package fleet

import (
	"errors"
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

func TestAHandoverStoresThePathWithTheNewGroup(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		n.sealKeys(t)
		device, registering := n.Register(t.Context(), provision.Device{Endpoint: "meter", Mode: provision.NoSec, Path: "Old"}, api.IdempotencyKey{})
		group, creating := n.EnsureGroup(t.Context(), "New")
		before, _, reading := n.requireProvisioned(device)
		if err := errors.Join(registering, creating, reading); err != nil {
			t.Fatal(err)
		}
		// The second call finds the device in the group, so its caller has to store the path.
		for i, path := range []string{"New", "Other"} {
			isComplete, moving := n.handOver(t.Context(), device, group, handover{Path: path}, nil)
			after, _, reading := n.requireProvisioned(device)
			if err := errors.Join(moving, reading); err != nil {
				t.Fatal(err)
			}
			if isComplete != (i == 0) || after.Device.Path != "New" || after.Serial <= before.Serial {
				t.Errorf("with the path %s: complete %v, stored path %q, serial %d after %d", path, isComplete, after.Device.Path, after.Serial, before.Serial)
			}
		}
	})
}

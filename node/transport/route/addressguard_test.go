package route

import (
	"errors"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

const asker, other ids.Endpoint = 1, 2

// oneAddress is a node on which asker belongs to the tenant "own".
type oneAddress struct {
	AddressNode
	holder        ids.Endpoint
	tenant        string // of other
	ownRoot, root string // the alternate paths of asker and other
	misses        int    // how often other is not found
	err           error
	hasOneTenant  bool
	outcome       string
}

func (n *oneAddress) HasSeveralTenants() bool                       { return !n.hasOneTenant }
func (n *oneAddress) Holder(wire.Sign) (ids.Endpoint, error)        { return n.holder, nil }
func (n *oneAddress) Send(wire.ReturnPath, []byte)                  { n.outcome += "sent" }
func (n *oneAddress) Displace(ids.Endpoint, *endpoint.AddressTaken) { n.outcome += "held" }

func (n *oneAddress) Registration(id ids.Endpoint) (*endpoint.Registration, error) {
	if id == asker {
		return registration("own", n.ownRoot), nil
	}
	n.misses--
	if n.misses >= 0 || n.err != nil {
		return nil, n.err
	}
	return registration(n.tenant, n.root), nil
}

func registration(tenant, root string) *endpoint.Registration {
	r := &endpoint.Registration{Tenant: tenant}
	r.Objects.Root = root
	return r
}

func TestRequestLeavesOnlyIfTheLastUserIsOfItsTenant(t *testing.T) {
	for name, c := range map[string]struct {
		node oneAddress
		want string
	}{
		"the device itself":           {oneAddress{holder: asker}, "sent"},
		"the same tenant":             {oneAddress{holder: other, tenant: "own"}, "sent"},
		"another tenant":              {oneAddress{holder: other, tenant: "other"}, "held"},
		"no signpost":                 {oneAddress{}, "held"},
		"deleted, but still named":    {oneAddress{holder: other, misses: 1000}, "held"},
		"being created in the tenant": {oneAddress{holder: other, tenant: "own", misses: 2}, "sent"},
		"being created elsewhere":     {oneAddress{holder: other, tenant: "other", misses: 2}, "held"},
		"unreadable":                  {oneAddress{holder: other, err: errors.New("no leader")}, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			g, start := AddressGuard{Node: &c.node}, time.Now()
			g.HoldRequest(endpoint.GuardedRequest{Endpoint: asker})
			if g.Close(); c.node.outcome != c.want || time.Since(start) > maxDelay {
				t.Errorf("%s: the request is %q after %v, want %q", name, c.node.outcome, time.Since(start), c.want)
			}
		})
	}
}

func TestExclusiveAddressesAreCheckedOnlyIfTheDeviceMayNotHaveBeenTold(t *testing.T) {
	for name, c := range map[string]struct {
		ownRoot, root string
		updateAge     time.Duration
		want          string
	}{
		"an Update since the start": {want: ""},
		"no Update since the start": {updateAge: time.Hour, want: "held"},
		"the same alternate path":   {ownRoot: "/lwm2m", root: "/lwm2m", want: "held"},
		"another alternate path":    {ownRoot: "/a", root: "/b", want: "sent"},
	} {
		synctest.Test(t, func(t *testing.T) {
			node := &oneAddress{holder: other, tenant: "own", ownRoot: c.ownRoot, root: c.root, hasOneTenant: true}
			g := AddressGuard{Node: node, IsExclusive: true, Started: time.Now()}
			recipient := endpoint.Recipient{LastUpdate: time.Now().Add(-c.updateAge), Root: c.ownRoot}
			isChecked := g.HoldRequest(endpoint.GuardedRequest{Endpoint: asker, Recipient: recipient})
			g.Close()
			if node.outcome != c.want || isChecked != (c.want != "") {
				t.Errorf("%s: the request is %q, want %q; it was checked: %t", name, node.outcome, c.want, isChecked)
			}
		})
	}
}

func TestADeviceSharesItsSocketIfItKeepsRegainingItsAddress(t *testing.T) {
	var s AddressSharing
	now := time.Unix(1e9, 0)
	s.NoteRegain("by chance", now)
	for range minRegains {
		s.NoteRegain("gateway client", now)
	}
	if got := s.Devices(now); !slices.Equal(got, []string{"gateway client"}) {
		t.Errorf("the devices are %q", got)
	}
	if got := s.Devices(now.Add(2 * sharingMemory)); len(got) > 0 {
		t.Errorf("two days later, the devices are %q", got)
	}
}

func (n *oneAddress) Claim(wire.Sign, ids.Endpoint, time.Time) { n.outcome += "claimed and " }

func TestASenderTakesTheAddressUnlessItMayShareIt(t *testing.T) {
	const taken = "claimed and held"
	for name, c := range map[string]struct {
		node        oneAddress
		isExclusive bool
		want        string
	}{
		"its own address":          {oneAddress{holder: other}, true, ""},
		"the same tenant":          {oneAddress{holder: asker, tenant: "own"}, true, taken},
		"another alternate path":   {oneAddress{holder: asker, tenant: "own", ownRoot: "/a", root: "/b"}, true, ""},
		"the same alternate path":  {oneAddress{holder: asker, tenant: "own", ownRoot: "/a", root: "/a"}, true, taken},
		"no known alternate path":  {oneAddress{holder: asker, tenant: "own", ownRoot: "/a"}, true, taken},
		"shared within the tenant": {oneAddress{holder: asker, tenant: "own"}, false, ""},
		"another tenant":           {oneAddress{holder: asker, tenant: "other"}, false, taken},
		"deleted":                  {oneAddress{holder: asker, misses: 1}, false, taken},
	} {
		g := AddressGuard{Node: &c.node, IsExclusive: c.isExclusive}
		g.Heard(wire.ReturnPath{Peer: netip.MustParseAddrPort("127.0.0.1:5683")}, other)
		g.Close()
		if c.node.outcome != c.want {
			t.Errorf("%s: the address is %q, want %q", name, c.node.outcome, c.want)
		}
	}
}

package addressguard

import (
	"errors"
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
	Node
	holder  ids.Endpoint
	tenant  string // of other
	misses  int    // how often other is not found
	err     error
	outcome string
}

func (*oneAddress) HasSeveralTenants() bool                         { return true }
func (n *oneAddress) Holder(wire.Sign) (ids.Endpoint, error)        { return n.holder, nil }
func (n *oneAddress) Send(wire.ReturnPath, []byte)                  { n.outcome += "sent" }
func (n *oneAddress) Displace(ids.Endpoint, *endpoint.AddressTaken) { n.outcome += "held" }

func (n *oneAddress) TenantOf(id ids.Endpoint) (string, bool, error) {
	if id == asker {
		return "own", true, nil
	}
	n.misses--
	return n.tenant, n.misses < 0, n.err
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
			g, start := Guard{Node: &c.node}, time.Now()
			g.HoldRequest(asker, wire.ReturnPath{}, nil)
			if g.Close(); c.node.outcome != c.want || time.Since(start) > maxDelay {
				t.Errorf("%s: the request is %q after %v, want %q", name, c.node.outcome, time.Since(start), c.want)
			}
		})
	}
}

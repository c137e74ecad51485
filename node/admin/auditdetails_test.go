package admin

import (
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/api/access"
)

func TestAuditDetails(t *testing.T) {
	type details = platform.AuditDetails
	const devices, group = platform.DevicesPath, platform.ObjectsPath + "/7"
	for _, c := range []struct {
		activity, what string
		want           details // Subject defaults to what
	}{
		{"user.changed", "user/ann", details{Kind: "user", Name: "ann"}},
		{"lamp.removed", "lamp/far from a/b?", details{Kind: "lamp", Name: "far from a/b?"}},
		{"format.finalized", "format", details{Kind: "format", Name: "format"}},
		{"node.drained", "/cluster/nodes/n3/drain", details{Name: "n3"}},
		{"device.moved", devices + "/meter-7/move", details{Name: "meter-7"}},
		{"device.released", devices + "/a%2Fb/release", details{Name: "a/b"}},
		{"alarms.removed", "/alarm/alarms?type=leak", details{Subject: "/alarm/alarms", Name: "alarms", Query: "type=leak"}},
		{"child.added", group, details{Name: "7"}},
		{"child.added", group + "/childAssets", details{Name: "childAssets", Relation: "childAssets"}},
		{"child.removed", group + "/childAssets/8", details{Name: "8", Relation: "childAssets", ChildID: "8"}},
	} {
		e := access.Entry{Activity: c.activity, What: c.what, Source: "192.0.2.1", Token: 5}
		c.want.Address, c.want.TokenID = e.Source, e.Token.String()
		if c.want.Subject == "" {
			c.want.Subject = c.what
		}
		if got := auditDetailsOf(&e); got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.what, got, c.want)
		}
	}
}

package login

import (
	"context"
	"fmt"
	"net/netip"
	"net/url"
	"strings"
	"testing"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

func TestSignInLimitedToDeviceGroups(t *testing.T) {
	grants := map[string]SSOGrant{
		"staff":       {Tenant: "acme", Roles: access.RoleReader},
		"north":       {Tenant: "acme", Roles: access.RoleOperator, DeviceGroup: 1},
		"south":       {Tenant: "acme", Roles: access.RoleReader, DeviceGroup: 2},
		"deleted":     {Tenant: "acme", Roles: access.RoleOperator, DeviceGroup: 3},
		"unavailable": {Tenant: "acme", Roles: access.RoleOperator, DeviceGroup: 4},
	}
	const revoked = "/ all" // a sign-in without a tenant withdraws the person's earlier roles and sessions
	for _, c := range []struct {
		groups          string
		stored, refusal string
	}{
		{`"north"`, "acme/operator groups 1@100", ""},
		{`"north","south"`, "acme/reader groups 1@100 2@200", ""},
		{`"north","staff"`, "acme/reader all", ""},
		{`"deleted"`, "acme/operator groups", ""},
		{`"north","unavailable"`, revoked, "unavailable"},
	} {
		p := &fakeProvider{key: newKey(), claims: `"name":"Ann","groups":[` + c.groups + `]`}
		p.signingKey = p.key
		s, stored := newService(p, "groups"), ""
		s.o.Grants = grants
		s.o.LookUpGroup = func(_ context.Context, _ string, id ids.Object) (access.ScopeGroup, error) {
			failures := map[ids.Object]error{3: api.ErrNotFound, 4: api.Refuse(api.ErrBusy, "unavailable")}
			return access.ScopeGroup{ID: id, Created: 100 * int64(id)}, failures[id]
		}
		s.o.SignIn = func(_ context.Context, in access.ExternalSignIn) (access.Secret, error) {
			scope, err := in.Scope.MarshalText()
			stored = fmt.Sprintf("%s/%s %s", in.Tenant, in.Roles, scope)
			return "session", err
		}
		_, attempt, err := s.Begin("https://iot.example/callback", false)
		if err != nil {
			t.Fatal(err)
		}
		p.nonce = attempt.Nonce
		session, err := s.Finish(t.Context(), attempt, url.Values{"code": {"c"}, "state": {attempt.State}}, netip.Addr{}, "")
		if stored != c.stored || (session == "") != (c.refusal != "") || !strings.Contains(fmt.Sprint(err), c.refusal) {
			t.Errorf("groups %s: stored %q, session %q, error %v", c.groups, stored, string(session), err)
		}
	}
}

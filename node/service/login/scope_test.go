package login

import (
	"errors"
	"testing"
	"time"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

func TestSessionsFollowTheScopeOfASingleSignOn(t *testing.T) {
	northOnly := access.SignOnGrant{Tenant: "acme", Roles: access.RoleOperator, DeviceGroup: 7}
	everywhere := access.SignOnGrant{Tenant: "acme", Roles: access.RoleOperator}
	w := newWorld(t, 2, func(o *options) {
		o.SignOn = SignOn{Issuers: []string{issuer}, Grants: []access.SignOnGrant{everywhere, northOnly}}
	})
	admin, north := w.login("acme/ann:"+annPassword), access.LimitTo(access.ScopeGroup{ID: 7, Created: 1})
	signIn := func(grant access.SignOnGrant, scope access.DeviceScope) (access.Secret, error) {
		return w.nodes[1].SignInExternal(t.Context(), access.ExternalSignIn{
			Identity: access.Identity{Issuer: "https://id.example", Subject: "s"},
			Tenant:   "acme", Roles: access.RoleOperator, Scope: scope, Name: "bob", Life: time.Hour,
			Grants: []access.SignOnGrant{grant},
		})
	}
	session, err := signIn(everywhere, access.DeviceScope{})
	if err != nil {
		t.Fatal(err)
	}

	if _, err := signIn(northOnly, north); err != nil {
		t.Fatal(err)
	}
	if _, err := w.ChangeUser(t.Context(), &admin, "bob", access.UserChange{Scope: &access.DeviceScope{}}, 0); !errors.Is(err, api.ErrConflict) {
		t.Errorf("removing the limit by hand: %v", err)
	}
	bob := w.login(string(session))
	if bob.Scope != north || bob.Permissions != 0 || bob.InScope().Permissions != access.RoleOperator.Permissions() {
		t.Errorf("the earlier session is %+v", bob)
	}
}

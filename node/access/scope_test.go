package access

import (
	"errors"
	"testing"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/format"
	"dormouse/node/backend"
)

func TestSessionsFollowTheScopeOfASingleSignOn(t *testing.T) {
	level := format.Fourth
	w := newWorld(t, 2, func(o *options) {
		o.Level = func() format.Level { return level }
		o.SignOn = SignOn{Issuers: []string{issuer}, Grants: []access.SignOnGrant{staff, {Tenant: "acme", Roles: access.RoleOperator, DeviceGroup: 7}}}
	})
	admin, north := w.login("acme/ann:"+annPassword), access.LimitTo(access.ScopeGroup{ID: 7, Created: 1})
	signIn := func(scope access.DeviceScope) (access.Secret, error) {
		return w.nodes[1].SignInExternal(t.Context(), access.ExternalSignIn{
			Identity: access.Identity{Issuer: "https://id.example", Subject: "s"},
			Tenant:   "acme", Roles: access.RoleOperator, Scope: scope, Name: "bob", Life: time.Hour,
		})
	}
	if _, err := signIn(north); !errors.Is(err, format.ErrUpgrade) {
		t.Errorf("a limited sign-in at level 4: %v", err)
	}
	session, err := signIn(access.DeviceScope{})
	if err != nil {
		t.Fatal(err)
	}

	level = format.Fifth
	if _, err := signIn(north); err != nil {
		t.Fatal(err)
	}
	if _, err := w.ChangeUser(t.Context(), &admin, "bob", access.UserChange{Scope: &access.DeviceScope{}}, 0); !errors.Is(err, backend.ErrConflict) {
		t.Errorf("removing the limit by hand: %v", err)
	}
	bob := w.login(string(session))
	if bob.Scope != north || bob.Permissions != 0 || bob.InScope().Permissions != access.RoleOperator.Permissions() {
		t.Errorf("the earlier session is %+v", bob)
	}
}

package login

import (
	"context"
	"testing"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/node/api/access"
)

var (
	staff       = access.SignOnGrant{Group: "staff", Tenant: "acme", Roles: access.RoleOperator}
	contractors = access.SignOnGrant{Group: "contractors", Tenant: "acme", Roles: access.RoleOperator}
	north       = access.SignOnGrant{Group: "north", Tenant: "acme", Roles: access.RoleReader, DeviceGroup: 7}
)

const issuer = "https://id.example"

func newSignOnWorld(t *testing.T, level format.Level, grants ...access.SignOnGrant) *world {
	return newWorld(t, 1, func(o *options) {
		o.Level = level
		o.SignOn = SignOn{Issuers: []string{issuer}, Grants: grants}
	})
}

func (w *world) signInThrough(g access.SignOnGrant, scope access.DeviceScope) string {
	w.Helper()
	session, err := w.SignInExternal(w.Context(), access.ExternalSignIn{
		Identity: access.Identity{Issuer: issuer, Subject: g.Group}, Name: g.Group, Life: time.Hour,
		Tenant: g.Tenant, Roles: g.Roles, Scope: scope, Grants: []access.SignOnGrant{g},
	})
	w.wantError(err, nil)
	return string(session)
}

func TestSessionsEndWithTheSettingThatAdmittedThem(t *testing.T) {
	w := newSignOnWorld(t, format.Eighth, staff, contractors)
	employee := w.signInThrough(staff, access.DeviceScope{})
	contractor := w.signInThrough(contractors, access.DeviceScope{})
	w.o.SignOn.Grants = []access.SignOnGrant{staff}
	w.wantLogin(contractor, access.ErrUnauthorized)
	w.wantError(w.Sweep(t.Context()), nil)
	w.o.SignOn.Grants = []access.SignOnGrant{staff, contractors}
	w.wantLogin(contractor, access.ErrUnauthorized)
	w.wantLogin(employee, nil)
	w.o.SignOn.Issuers = []string{"https://other.example"}
	w.wantLogin(employee, access.ErrUnauthorized)
}

func TestAnOlderSessionEndsWhenNoSettingGivesItsRole(t *testing.T) {
	w := newSignOnWorld(t, format.Seventh, staff)
	session := w.signInThrough(staff, access.DeviceScope{})
	w.wantLogin(session, nil)
	w.o.SignOn.Grants[0].Roles = access.RoleReader
	w.wantLogin(session, access.ErrUnauthorized)
}

func TestAGrantDoesNotPassToANewGroupWithTheSameID(t *testing.T) {
	w := newSignOnWorld(t, format.Eighth, north)
	group := access.ScopeGroup{ID: north.DeviceGroup, Created: 1}
	w.o.SignOn.LookUpGroup = func(context.Context, string, ids.Object) (access.ScopeGroup, error) { return group, nil }
	wantGroups := func(want int) {
		t.Helper()
		w.wantError(w.Sweep(t.Context()), nil)
		got := w.login(w.signInThrough(north, access.LimitTo(group))).Scope
		if !got.Limited() || len(got.Groups()) != want {
			t.Errorf("the scope is %v, want %d groups", got.IDs(), want)
		}
	}
	wantGroups(1)
	group.Created = 2
	wantGroups(0)

	w.o.SignOn.Grants = nil
	w.wantError(w.Sweep(t.Context()), nil)
	w.o.SignOn.Grants = []access.SignOnGrant{north}
	wantGroups(1)
}

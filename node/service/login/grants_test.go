package login

import (
	"context"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api/access"
)

var (
	staff       = access.SignOnGrant{Group: "staff", Tenant: "acme", Roles: access.RoleOperator}
	contractors = access.SignOnGrant{Group: "contractors", Tenant: "acme", Roles: access.RoleOperator}
	north       = access.SignOnGrant{Group: "north", Tenant: "acme", Roles: access.RoleReader, DeviceGroup: 7}
)

const issuer = "https://id.example"

func newSignOnWorld(t *testing.T, grants ...access.SignOnGrant) *world {
	return newWorld(t, 1, func(o *options) {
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
	w := newSignOnWorld(t, staff, contractors)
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
	w := newSignOnWorld(t, staff)
	session := w.signInThrough(staff, access.DeviceScope{})
	door, _ := w.Door()
	at, _ := door.Led(ids.System)
	w.wantError(w.turn(w.Context(), at, nil, func(c *change) error { // no grants were stored below format level 8
		c.Batch.Delete(wire.ClassDefinition, grantsKey(staff.Tenant, staff.Group))
		return nil
	}), nil)
	w.wantLogin(session, nil)
	w.o.SignOn.Grants[0].Roles = access.RoleReader
	w.wantLogin(session, access.ErrUnauthorized)
}

func TestAGrantDoesNotPassToANewGroupWithTheSameID(t *testing.T) {
	w := newSignOnWorld(t, north)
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

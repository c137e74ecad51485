package login

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"dormouse/node/api/access"
)

// namesUser takes any bearer token for the user of acme with that name.
type namesUser struct{}

func (namesUser) Verify(_ context.Context, token access.Secret, _ time.Time) (string, string, error) {
	return "acme", string(token), nil
}

func TestExternalUser(t *testing.T) {
	w := newWorld(t, 2, func(o *options) {
		o.Bearer = namesUser{}
		o.SignOn = SignOn{Issuers: []string{"https://id.example"}, Grants: []access.SignOnGrant{
			{Tenant: "acme", Roles: access.RoleTenantAdmin}, {Tenant: access.Management, Roles: access.RoleReader},
		}}
	})
	ctx, ann := t.Context(), w.login("acme/ann:"+annPassword)
	signIn := func(subject, tenant string, roles access.Roles) (string, error) {
		text, err := w.nodes[1].SignInExternal(ctx, access.ExternalSignIn{
			Identity: access.Identity{Issuer: "https://id.example", Subject: subject}, Tenant: tenant, Roles: roles, Name: "ann", Life: time.Hour,
		})
		return string(text), err
	}
	mustSignIn := func(subject, tenant string, roles access.Roles, want string) string {
		t.Helper()
		session, err := signIn(subject, tenant, roles)
		if err != nil {
			t.Fatal(err)
		}
		if p := w.login(session); p.Actor() != want || p.Permissions != roles.Permissions() {
			t.Fatalf("%s is %s with %s", subject, p.Actor(), p.Permissions)
		}
		return session
	}
	refused := func(err error, cause string) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("%v, want %q", err, cause)
		}
	}
	ended := func(session string) {
		t.Helper()
		if _, err := w.try(w.node, session, home); !errors.Is(err, access.ErrUnauthorized) {
			t.Errorf("the session goes on: %v", err)
		}
	}

	// Equal names are different users, and roles follow the groups in all sessions.
	first := mustSignIn("s", "acme", access.RoleTenantAdmin, "acme/ann-2")
	mustSignIn("S", "acme", access.RoleReader, "acme/ann-3")
	mustSignIn("s", "acme", access.RoleReader, "acme/ann-2")
	person := w.login(first)
	if person.Permissions != access.RoleReader.Permissions() {
		t.Errorf("the first session still has %s", person.Permissions)
	}

	// Nothing outlasts the provider's word.
	_, _, err := w.MakeToken(ctx, &person, access.NewToken{Expires: w.now().Add(time.Hour)})
	refused(err, "cannot create tokens")
	refused(w.ChangePassword(ctx, &person, "", "planted-new-password"), "cannot have a password")
	_, err = w.ChangeUser(ctx, &ann, "ann-2", access.UserChange{Password: new(access.Secret("planted-new-password"))}, 0)
	refused(err, "cannot have a password")
	_, err = w.ChangeUser(ctx, &ann, "ann-2", access.UserChange{Roles: new(access.RoleOperator)}, 0)
	refused(err, "groups at the identity provider")
	for name, want := range map[string]error{"ann": nil, "ann-2": access.ErrUnauthorized} {
		if _, err := w.Login(ctx, access.Request{Authorization: "Bearer " + name, Source: home}); err != want {
			t.Errorf("a bearer token for %s: %v", name, err)
		}
	}

	// Another tenant, or none, withdraws what was granted.
	moved := mustSignIn("s", access.Management, access.RoleReader, "management/ann")
	ended(first)
	if session, err := signIn("s", "", 0); session != "" || err != nil {
		t.Errorf("without a grant: %q, %v", session, err)
	}
	ended(moved)
	_, err = signIn("s", "nowhere", access.RoleReader)
	refused(err, "does not exist")
	back := mustSignIn("s", "acme", access.RoleReader, "acme/ann-2")
	w.pass(time.Hour)
	ended(back)

	if _, err := w.ChangeUser(ctx, &ann, "ann-2", access.UserChange{Enabled: new(false)}, 0); err != nil {
		t.Fatal(err)
	}
	_, err = signIn("s", "acme", access.RoleReader)
	refused(err, "is disabled")

	// A local user who gets the name of a deleted one is somebody else.
	if err := w.RemoveUser(ctx, &ann, "ann-2", 0); err != nil {
		t.Fatal(err)
	}
	w.user("ann-2", access.RoleTenantAdmin)
	mustSignIn("s", "acme", access.RoleReader, "acme/ann-4")
}

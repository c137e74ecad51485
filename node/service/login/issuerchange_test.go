package login

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/node/api/access"
)

func TestIssuerChanges(t *testing.T) {
	const oldIssuer, newIssuer = "https://id.example/auth", "https://id.example"
	w := newWorld(t, 2, func(o *options) {
		o.SignOn = SignOn{Issuers: []string{newIssuer, oldIssuer}, Grants: []access.SignOnGrant{staff}}
	})
	admin := w.login("acme/ann:" + annPassword)
	expect := func(issuer, previous, subject, name, want string) {
		t.Helper()
		session, err := w.nodes[1].SignInExternal(t.Context(), access.ExternalSignIn{
			Identity: access.Identity{Issuer: issuer, Subject: subject}, PreviousIssuers: previous,
			Tenant: "acme", Roles: access.RoleReader, Name: name, Email: name + "@example.com", Life: time.Hour,
		})
		got := fmt.Sprint(err)
		if err == nil {
			person := w.login(string(session))
			got = "signed in as " + person.User + "."
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s at %s: %s, want %q", subject, issuer, got, want)
		}
	}
	expect(oldIssuer, "", "1", "eve", "signed in as eve.")
	expect(oldIssuer, "", "2", "max", "signed in as max.")
	expect(oldIssuer, "", "3", "ann", "signed in as ann-2.")
	if _, err := w.ChangeUser(t.Context(), &admin, "max", access.UserChange{Enabled: new(false)}, 0); err != nil {
		t.Fatal(err)
	}

	// Without the operator's statement, nobody is linked and nobody is duplicated.
	expect(newIssuer, "", "1", "renamed", "--oidc-previous-issuer")
	expect(newIssuer, "", "2", "max", "it is disabled")
	expect(newIssuer, "", "other", "max", "it is disabled")
	expect(newIssuer, "", "other", "ann", "The existing user ann-2 appears to be your account")
	expect(newIssuer, "", "4", "zoe", "signed in as zoe.")

	expect(newIssuer, "https://unrelated.example", "1", "eve", "--oidc-previous-issuer")
	expect(newIssuer, oldIssuer, "other", "eve", "must remove that user")
	expect(newIssuer, "https://unrelated.example "+oldIssuer, "1", "eve", "signed in as eve.")
	expect(newIssuer, oldIssuer, "2", "max", "Your user max is disabled")

	// The link is stored.
	expect(newIssuer, "", "1", "eve", "signed in as eve.")
	expect(newIssuer, "", "2", "max", "Your user max is disabled")
	expect(oldIssuer, "", "1", "eve", "--oidc-previous-issuer")
}

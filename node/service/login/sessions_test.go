package login

import (
	"testing"
	"time"

	"dormouse/node/api/access"
)

// TestSessions: the oldest one of a user gives way, tokens are counted by themselves, and a new
// password ends all but the one that it was given in.
func TestSessions(t *testing.T) {
	w := newWorld(t, 1, nil)
	w.user("bob", access.RoleOperator)
	const word = "planted-bob"
	bob := w.login("acme/bob:" + word)
	begin := func() (access.TokenID, string) {
		t.Helper()
		w.pass(time.Second)
		s, text, err := w.MakeToken(t.Context(), &bob, access.NewToken{Scope: bob.Permissions, Expires: w.now().Add(time.Hour), Session: true})
		if err != nil {
			t.Fatal(err)
		}
		return s.ID, string(text)
	}
	if _, _, err := w.MakeToken(t.Context(), &bob, access.NewToken{Expires: w.now().Add(time.Hour)}); err != nil {
		t.Fatal(err)
	}
	_, first := begin()
	var id access.TokenID
	var last string
	for range MaxSessions {
		id, last = begin()
	}
	if _, err := w.try(w.node, first, home); kind(err) != "unauthorized" {
		t.Errorf("the oldest session: %v", err)
	}
	by := w.login(last)
	if by.Session != id || by.Token != 0 || by.Permissions != bob.Permissions {
		t.Errorf("%+v", by)
	}
	list, err := w.Tokens(&bob, "")
	if err != nil || len(list) != MaxSessions+1 {
		t.Errorf("%d tokens and sessions, %v", len(list), err)
	}
	if err := w.ChangePassword(t.Context(), &by, word, "another word that nobody guesses"); err != nil {
		t.Fatal(err)
	}
	if list, err = w.Tokens(&by, ""); err != nil || len(list) != 2 {
		t.Errorf("%d tokens and sessions behind a new password, %v", len(list), err)
	}
	w.login(last)
}

func TestSignInsOutliveTheirSessions(t *testing.T) {
	w := newWorld(t, 1, nil)
	w.user("bob", access.RoleOperator)
	w.user("eve", access.RoleTenantAdmin)
	bob, eve := w.login("acme/bob:planted-bob"), w.login("acme/eve:planted-eve")
	var last access.Token
	for _, by := range []*access.Principal{&bob, &bob, &eve} { // eve only creates a token for a program
		w.pass(time.Hour)
		made, _, err := w.MakeToken(t.Context(), by, access.NewToken{Scope: by.Permissions, Expires: w.now().Add(time.Minute), Session: by == &bob})
		if err != nil {
			t.Fatal(err)
		}
		if made.Session {
			last = made
		}
	}
	got, err := w.SignIns(&eve)
	if err != nil || len(got.Last) != 1 || !got.Last["bob"].Equal(last.Created) {
		t.Errorf("got %v, %v, want only bob at %v", got, err, last.Created)
	}
	if _, err := w.SignIns(&bob); err == nil {
		t.Error("an operator may see the sign-ins")
	}
}

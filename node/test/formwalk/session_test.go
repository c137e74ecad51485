package formwalk

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
)

// TestFormsThatChangeTheSession sends the two requests of each double click to different nodes. The second request has
// the cookies from before the first response.
func TestFormsThatChangeTheSession(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	nodes := startCluster(t, "a", "b")
	b := newBrowser(t, nodes[0])
	twice := func(f *form) page {
		t.Helper()
		late := b.clone(t).at(nodes[1])
		first := doubleClick(t, f, b, b.clone(t).at(nodes[1]))
		if again := late.submit(t, f); again != first {
			t.Fatalf("the first response was %v, and a late repetition got %v", first, again)
		}
		return first
	}
	twice(b.signInForm(t, apptest.AdminPassword, "")).expect(t, http.StatusSeeOther)

	const password = "a word that nobody guesses"
	change := b.open(t, "/ui/me").mustHave(t, "password")
	twice(change.with(url.Values{"old": {apptest.AdminPassword}, "new": {password}, "again": {password}})).expect(t, http.StatusSeeOther)

	const factorPage = "/ui/me/second-factor"
	enrolment := twice(b.open(t, factorPage).mustHave(t, "enrol"))
	code := currentCode(t, enrolment.text("secret"))
	confirmed := twice(enrolment.mustHave(t, "confirm").with(url.Values{"code": {code}, "password": {password}}))
	confirmed.expect(t, http.StatusOK, "Save your recovery codes")
	codes := strings.Split(confirmed.text("recovery-codes"), "\n")

	signOut := b.open(t, "/ui/me").mustHave(t, "")
	b.submit(t, signOut).expect(t, http.StatusSeeOther)
	b.submit(t, signOut).expect(t, http.StatusSeeOther)

	withCode := b.signInForm(t, password, codes[0])
	twice(withCode).expect(t, http.StatusSeeOther)
	b.open(t, factorPage).expect(t, http.StatusOK, "Unused recovery codes: 9.")
	stranger := newBrowser(t, nodes[0])
	stranger.open(t, "/ui/signin")
	stranger.submit(t, withCode).expect(t, http.StatusUnauthorized)

	twice(b.open(t, factorPage).mustHave(t, "remove").with(url.Values{"password": {password}})).expect(t, http.StatusSeeOther)
}

package browser

import (
	"testing"

	"dormouse/node/app/apptest"
)

func TestSigningIn(t *testing.T) {
	t.Parallel()
	n := start(t)
	w := open(t, n, desktop)
	w.visit("/ui/me")
	w.see("Sign in")
	w.fill("Name", "admin")
	w.fill("Password", "not the password")
	w.press("Sign in")
	w.see("The user name or password is incorrect.")
	w.expected("401")
	w.fill("Password", apptest.AdminPassword)
	w.press("Sign in")
	w.see("User of tenant management") // where he wanted to go
	w.visit("/")
	w.see("Waiting for your first device")
	w.see("Live, ")
	w.visit("/ui/me")
	w.press("Sign out everywhere")
	w.until("the page for signing in", `location.pathname === "/ui/signin"`)
	w.visit("/ui/parts")
	w.see("Sign in")
}

// A new password ends the other sessions. A click in one of them asks for the new one in place.
func TestNewPassword(t *testing.T) {
	t.Parallel()
	const password = "another word that nobody guesses"
	n := start(t, acceptUnknown)
	page := n.page(t, n.device(t, "meter"))
	other := open(t, n, desktop)
	other.signIn("admin", apptest.AdminPassword)
	other.visit(page + "/shell")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/me")
	w.fill("Current password", apptest.AdminPassword)
	w.fill("New password", password)
	w.fill("New password again", password)
	w.press("Change")
	w.see("Your password has been changed.")

	other.press("Run")
	other.signInAgain("admin", password)
	other.see("Your last action was not carried out")
	other.expected("401")
	other.see("lists the commands")
}

// A click that reaches no node says so, and keeps what was typed.
func TestNodeDoesNotAnswer(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit(n.page(t, n.device(t, "meter")) + "/shell")
	w.fill("Command", "read /3")
	ask[bool](w, `document.addEventListener("htmx:beforeSend", e => { e.detail.xhr.send = () => e.detail.xhr.onerror() }), true`)
	w.press("Run")
	w.see("The node did not respond.")
	w.until("the command", `document.getElementById("command").value === "read /3"`)
}

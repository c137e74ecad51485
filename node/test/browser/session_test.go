package browser

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"dormouse/node/app/apptest"
)

const tokensPath = "/service/lwm2m-agent/tokens"

// sessions lists the IDs of the sessions of a user of management.
func (n *node) sessions(t *testing.T, user string) (ids []string) {
	t.Helper()
	var list struct{ Tokens []struct{ ID string } }
	n.readJSON(t, tokensPath+"?pageSize=100&userName="+user, &list)
	for _, token := range list.Tokens {
		ids = append(ids, token.ID)
	}
	return ids
}

func (n *node) endSessions(t *testing.T, user string) {
	t.Helper()
	for _, id := range n.sessions(t, user) {
		n.expect(t, 204, "DELETE", tokensPath+"/"+id, "")
	}
}

// withoutScripts switches off the scripts of all pages that the window opens from now on.
func (w *window) withoutScripts() *window {
	w.do(chromedp.Func(func(ctx context.Context, at *chromedp.Target) error {
		_, err := cdp.Call(ctx, at, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true})
		return err
	}))
	return w
}

// inspectInPlace is inspect for a state that a reload would end.
func (w *window) inspectInPlace(name string) {
	w.t.Helper()
	for kind, s := range map[string]size{"desktop": desktop, "phone": phone} {
		for _, scheme := range []string{"light", "dark"} {
			if dir := os.Getenv("SHOTS"); dir != "" {
				w.resize(s)
				w.colours(scheme)
				picture, err := chromedp.Run(w.ctx, chromedp.CaptureScreenshot())
				if err = errors.Join(err, os.WriteFile(filepath.Join(dir, name+"-"+kind+"-"+scheme+".png"), picture, 0o644)); err != nil {
					w.t.Fatal(err)
				}
			}
		}
	}
	w.checkOpenPage()
}

// signInAgain fills in the dialog, or the sign-in page.
func (w *window) signInAgain(name, password string) {
	w.t.Helper()
	w.until("the question", `document.getElementById("signin-name")?.checkVisibility()`)
	ask[bool](w, `document.getElementById("signin-name").value = `+quoted(name)+`, document.getElementById("signin-password").value = `+quoted(password)+`, true`)
	w.press("Sign in")
}

const bobPassword = "a word that nobody guesses"

func startWithBob(t *testing.T) *node {
	n := start(t)
	n.expect(t, 201, "POST", "/user/management/users", `{"userName":"bob","password":"`+bobPassword+`","accessRoles":["platform-admin"]}`)
	return n
}

func TestEndedSessionAsksInPlace(t *testing.T) {
	t.Parallel()
	n := startWithBob(t)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/tenants")
	w.fill("ID", "kept")
	w.fill("Name of its first admin", "kim")
	w.fill("First password", bobPassword)
	n.endSessions(t, "admin")
	w.see("Your session has ended")
	w.press("Not now")
	w.press("Add the tenant")
	w.signInAgain("admin", "not the password")
	w.see("The user name or password is incorrect.")
	w.expected("401")
	w.signInAgain("bob", bobPassword)
	w.see("This page was opened as management/admin")
	w.inspectInPlace("session-dialog-other")
	w.signInAgain("admin", apptest.AdminPassword)
	w.see("Your last action was not carried out")
	w.awaitGone("Not live since")
	n.endSessions(t, "admin") // the page notices this only if its event stream has resumed
	w.signInAgain("admin", apptest.AdminPassword)
	w.awaitGone("Your session has ended")
	n.expect(t, 404, "GET", "/tenant/tenants/kept", "")
	w.press("Add the tenant")
	waitFor(t, patience, func() error { _, err := n.Expect(200, "GET", "/tenant/tenants/kept", ""); return err })
}

func TestEndedSessionWithoutScripts(t *testing.T) {
	t.Parallel()
	n := start(t)
	w := open(t, n, desktop).withoutScripts()
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/me")
	w.fill("Time zone", "Asia/Tokyo")
	n.endSessions(t, "admin")
	w.press("Save")
	w.see("the form was not carried out")
	w.signInAgain("admin", apptest.AdminPassword)
	w.until("the unchanged zone", `location.pathname === "/ui/me" && document.getElementById("zone").value !== "Asia/Tokyo"`)
}

func TestFormOfAnEarlierSession(t *testing.T) {
	t.Parallel()
	w := open(t, start(t), desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/me")
	w.fill("Time zone", "Asia/Tokyo")
	ask[bool](w, `document.getElementById("zone").form.proof.value = "old", true`)
	w.press("Save")
	w.see("The form was opened in an earlier session")
	w.expected("403")
	w.until("the typed zone", `document.getElementById("zone").value === "Asia/Tokyo"`)
}

// Back leads to a page that answered a posted form.
func TestBackAfterAForm(t *testing.T) {
	t.Parallel()
	n := start(t)
	for name, w := range map[string]*window{"with-scripts": open(t, n, desktop), "without-scripts": open(t, n, desktop).withoutScripts()} {
		w.signIn("admin", apptest.AdminPassword)
		w.visit("/ui/devices/new?securityMode=NO_SEC")
		w.press("Add device")
		w.see("The device was not added")
		ask[bool](w, `document.getElementById("endpointId").value = `+quoted(name)+`, true`)
		w.press("Add device")
		w.until("the device", `!location.pathname.endsWith("/new")`)
		w.back()
		w.see("Only the first step is required")
		w.expected("422")
	}
}

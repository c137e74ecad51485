package browser

import (
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"dormouse/node/app/apptest"
)

// submitTwice sends the form of a button twice, as a double click does on a slow connection: the user sees only the
// second response.
func (w *window) submitTwice(button string) {
	w.t.Helper()
	w.until("the first submission", `(() => {
		const button = [...document.querySelectorAll("button")].find(b => b.innerText.trim() === `+quoted(button)+`);
		const request = new XMLHttpRequest();
		request.open("POST", button.form.getAttribute("action") || location.href, false);
		request.send(new URLSearchParams(new FormData(button.form, button)));
		return true;
	})()`)
	w.press(button)
}

func TestDoubleClickCreatesOneToken(t *testing.T) {
	t.Parallel()
	n := start(t)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/people/tokens")
	w.fill("Purpose", "billing")
	w.submitTwice("Create the token")
	w.see("Copy the token now")
	token := ask[string](w, `document.getElementById("secret").textContent`)

	// On a fast connection, the second click hits the button of the next page.
	const secondClick = `document.querySelector("form.change:has([name=label]) button").dispatchEvent(new MouseEvent("click", {detail: 2, bubbles: true, cancelable: true}))`
	if ask[bool](w, secondClick) {
		t.Error("the second click of a double click was not ignored")
	}
	reply, err := n.As("", token).Expect(http.StatusOK, http.MethodGet, tokensPath, "")
	if err != nil || strings.Count(string(reply.Body), `"billing"`) != 1 {
		t.Errorf("the tokens are %s: %v", reply.Body, err)
	}
}

func TestDoubleClickShowsTheRecoveryCodes(t *testing.T) {
	t.Parallel()
	oathtool, err := exec.LookPath("oathtool")
	if err != nil {
		missing(t, "%v", err)
	}
	w := open(t, start(t), desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/me/second-factor")
	w.submitTwice("Show the QR code")
	w.see("Scan this code")
	code, err := exec.Command(oathtool, "--totp", "--base32", ask[string](w, `document.getElementById("secret").textContent`)).Output()
	if err != nil {
		t.Fatal(err)
	}
	w.fill("The code that the app shows", strings.TrimSpace(string(code)))
	w.fill("Your password", apptest.AdminPassword)
	w.submitTwice("Confirm")
	w.see("Save your recovery codes")
}

func TestStaleEditOfAUser(t *testing.T) {
	t.Parallel()
	n := start(t)
	const ann = "/user/management/users/ann"
	n.store(t, http.MethodPost, "/user/management/users", fields{"userName": "ann", "password": bobPassword, "accessRoles": []string{"reader"}})
	n.store(t, http.MethodPost, "/service/lwm2m-agent/groups", fields{"path": "North/Harbour"})
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/people/users/ann")
	n.store(t, http.MethodPut, ann, fields{"enabled": false, "lastName": "Meyer"})
	w.fill("Last name", "Maier")
	w.press("Save")
	w.see("Someone else has changed this to “Meyer”.")
	w.expected("409")
	w.inspectInPlace("edit-conflict")

	const picker = "Search and add to Device groups"
	w.fill(picker, "harb")
	w.until("a suggestion", `document.querySelector("datalist option[value='North/Harbour']")`)
	w.fill(picker, "North/Harbour")
	ask[bool](w, `document.querySelector("[name=devices][value=groups]").checked = true`)
	w.press("Save")
	w.see("ann is disabled")
	w.see("Limited to North/Harbour")
	w.see("Maier.")
}

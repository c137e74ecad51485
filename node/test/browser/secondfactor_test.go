package browser

import (
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

func TestRequiredSecondFactor(t *testing.T) {
	t.Parallel()
	oathtool, err := exec.LookPath("oathtool")
	if err != nil {
		missing(t, "%v", err)
	}
	w := open(t, start(t), desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/people/policy")
	w.inspect("login-policy")
	ask[bool](w, `document.querySelector('input[name=factor][value=true]').checked = true`)
	w.press("Save")
	w.see("a password but no second factor is 1")
	w.expected("409")
	w.press("Save anyway")
	w.see("Your tenant requires a second factor.")
	w.press("Show the QR code")
	w.see("Scan this code")
	w.inspectInPlace("second-factor")
	secret := ask[string](w, `document.getElementById("secret").textContent`)
	codeAt := func(when string) string {
		code, err := exec.Command(oathtool, "--totp", "--base32", "--now", when, secret).Output()
		if err != nil {
			t.Fatal(err)
		}
		return strings.TrimSpace(string(code))
	}
	used := codeAt("now")
	w.fill("The code that the app shows", used)
	w.fill("Your password", apptest.AdminPassword)
	w.press("Confirm")
	w.see("Save your recovery codes")
	w.inspectInPlace("recovery-codes")
	ask[bool](w, `navigator.clipboard.writeText = async (text) => { window.copied = text }, true`)
	w.press("Copy the codes")
	w.until("the codes in the clipboard", `window.copied === document.getElementById("recovery-codes").textContent`)
	w.visit("/ui/me")
	w.press("Sign out everywhere")
	w.see("if you have a second factor")

	w.fill("Name", "admin")
	w.fill("Password", apptest.AdminPassword)
	w.fill("Code, if you have a second factor", used)
	w.press("Sign in")
	w.see("has been used already")
	w.expected("401")
	w.fill("Password", apptest.AdminPassword)
	w.fill("Code", codeAt("30 seconds"))
	w.press("Sign in")
	w.see("Waiting for your first device")
}

func TestRotatingAndRetiringKeys(t *testing.T) {
	t.Parallel()
	n := start(t)
	const device = `{"endpointId":"meter","securityMode":"PSK_GENERATED","lwm2mServerUri":"coaps://127.0.0.1:5784"}`
	_, err := n.Expect(http.StatusCreated, "POST", platform.RegistrationsPath, device)
	if err != nil {
		t.Fatal(err)
	}
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/credentials?endpoint=meter")
	w.press("Rotate keys…")
	w.see("only after the next successful backup")
	w.see("anybody who knows the endpoint name")
	w.inspect("keys-rotate")
	w.press("Rotate the keys")
	w.see("is not encrypted")
	w.press("Continue")
	w.see("Key rotation")
	w.visit("/ui/credentials")
	w.see("An older key is still valid for 1 of 1 device")
	w.inspect("keys")
	w.press("Retire older keys…")
	w.see("will lock out 1 device")
	w.press("Retire the keys")
	w.see("An older key is still valid for 0 of 1 device")
}

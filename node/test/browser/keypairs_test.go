package browser

import (
	"testing"

	"dormouse/node/app/apptest"
	"dormouse/node/service/pki/pkitest"
)

// Somebody registers a device with a certificate and its key, and later gives it a raw public key instead.
func TestADeviceWithAKeyPair(t *testing.T) {
	t.Parallel()
	root := pkitest.NewCA("Meters", nil)
	own, other := root.Issue("meter-1"), root.Issue("meter-2")
	w := open(t, start(t), desktop)
	set := func(id, value string) {
		ask[bool](w, `(f => { f.value = `+quoted(value)+`; return f.dispatchEvent(new Event("change", {bubbles: true})) })(document.getElementById("`+id+`"))`)
	}
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/devices/new?endpoint=meter-1&securityMode=X509")
	w.until("only the fields of the mode", `["lwm2mPskKey", "rawPublicKey", "x509ClientCertificate"].map(id => document.getElementById(id).checkVisibility()).join() === "false,false,true"`)
	set("x509ClientCertificate", other.PEM())
	w.see("must be the endpoint id")
	set("x509ClientPrivateKey", own.KeyPEM())
	set("x509ClientCertificate", own.PEM())
	w.until("no error", `!document.querySelector(".say.wrong")`)
	w.until("no private key in the command", `/x509ClientPrivateKey/.test(slip.textContent) && !/PRIVATE KEY/.test(slip.textContent)`)
	w.picture("register-x509")
	w.press("Add device")
	w.see("Waiting for its first check-in")
	w.see("issued by a CA that this tenant trusts")

	settings := ask[string](w, `location.pathname`) + "/settings"
	w.visit(settings)
	w.see("CN=meter-1, issued by Meters")
	w.lacks("Device public key")
	w.picture("settings-x509")
	w.visit(settings + "?edit")
	set("securityMode", "RPK")
	set("rawPublicKey", other.PublicKeyPEM())
	w.picture("settings-rpk-edit")
	w.press("Save")
	w.see("P-256, SHA-256")
	w.lacks("Device certificate")
}

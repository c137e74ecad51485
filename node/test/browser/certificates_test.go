package browser

import (
	"crypto/x509"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/pkitest"
)

func endingIn(days int) pkitest.Option {
	return func(c *x509.Certificate) { c.NotAfter = time.Now().AddDate(0, 0, days) }
}

var townCA = pkitest.NewCA("Waterworks meters", nil, endingIn(3650))

// certificates gives the town its CAs, a revocation and a further server certificate.
func (n *node) certificates(t *testing.T) {
	n.store(t, http.MethodPost, pki.Path("management"), fields{"certInPemFormat": townCA.PEM(), "status": "ENABLED", "autoRegistrationEnabled": true})
	n.store(t, http.MethodPost, pki.Path("management"), fields{"certInPemFormat": pkitest.NewCA("Pilot 2019", nil, endingIn(40)).PEM(), "status": "DISABLED"})
	n.expect(t, http.StatusCreated, http.MethodPost, pki.OwnCAPath, "")
	n.expect(t, http.StatusNoContent, http.MethodPut, pki.RevocationsPath, `{"crls":[{"serialNumberInHex":"5c1e07a9d2"}]}`)
	n.store(t, http.MethodPost, pki.ServerCertificatesPath, fields{"name": "plant", "server": "lwm2m", "hosts": []string{"plant.example.com"}})
}

// handshake registers a device, and lets OpenSSL hold a session for it until the test ends. It returns the device's page.
func (n *node) handshake(t *testing.T, c *pkitest.Pair) string {
	id := n.store(t, http.MethodPost, platform.RegistrationsPath, fields{"endpointId": c.Subject.CommonName, "securityMode": "X509"})
	file := filepath.Join(t.TempDir(), "device.pem")
	if err := os.WriteFile(file, []byte(c.PEM()+c.KeyPEM()), 0o600); err != nil {
		t.Fatal(err)
	}
	client := exec.CommandContext(t.Context(), "openssl", "s_client", "-dtls1_2", "-quiet", "-connect", n.coaps.String(), "-cert", file)
	if err := client.Start(); err != nil {
		missing(t, "%v (Debian: openssl)", err)
	}
	t.Cleanup(func() { _ = client.Wait() }) // it is killed
	return "/ui/devices/" + id
}

// Somebody trusts and proves a CA that ends soon, is warned of it, revokes a certificate and removes the CA.
func TestCertificates(t *testing.T) {
	t.Parallel()
	n, root := start(t), pkitest.NewCA("<b>Meters", nil, endingIn(20))
	w := open(t, n, desktop)
	set := func(id, value string) { ask[string](w, `document.getElementById("`+id+`").value = `+quoted(value)) }
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/certificates")
	w.see("Begin with the CA of your devices")
	w.picture("certificates-empty")
	set("text", root.PEM()+pkitest.NewCA("Other", nil, endingIn(900)).PEM())
	w.press("Trust a CA")
	w.press("Trust")
	w.see("2 trusted CAs")
	w.see("Expires soon")
	w.press("Create it now")
	w.see("3 trusted CAs")

	page := "/ui/certificates/trusted/" + pki.Fingerprint(root.Certificate)
	w.visit(page)
	set("prove-signature", root.SignCode(regexp.MustCompile(`printf %s (\w+)`).FindStringSubmatch(w.text())[1]))
	w.press("Prove")
	w.see("Proven. This CA can be used to add")

	r, device := reader(t, n), n.handshake(t, root.Issue("meter-1", endingIn(10)))
	r.await(t, device, "Certificate from")
	w.visit(device)
	w.see("Certificate from <b>Meters")
	w.picture("certificates-device")
	w.visit("/ui/certificates")
	w.see("meter-1")
	w.picture("certificates-ending")

	future := pkitest.NewCA("Stadtwerkezaehlerstelle", nil, func(c *x509.Certificate) { c.NotBefore = time.Now().AddDate(0, 1, 0) })
	set("text", root.PEM()+future.PEM())
	w.press("Trust a CA")
	w.press("Trust")
	w.see("Not valid before")
	w.resize(size{375, 812})
	w.until("each name has one line", `[...document.querySelectorAll(".authorities .name")].every(a => a.getClientRects().length == 1 && a.offsetHeight < 30)`)
	w.picture("certificates-phone")
	w.resize(desktop)
	w.visit("/ui/certificates/trusted/" + pki.Fingerprint(future.Certificate))
	n.expect(t, http.StatusOK, http.MethodPut, pki.Path("management")+"/"+pki.Fingerprint(future.Certificate), `{"status":"DISABLED"}`)
	w.press("Save")
	w.see("The trusted CA has been changed.")
	w.until("it is still disabled", `document.querySelector("[name=status]:checked").value == "DISABLED"`)

	w.visit("/ui/certificates/revocations")
	set("text", "0A:1B\nff")
	w.press("Revoke certificates")
	w.press("Revoke permanently")
	w.see("2 revoked certificates")

	w.visit("/ui/certificates/servers")
	w.fill("Name", "plant")
	w.fill("Hosts", "plant.example.com")
	w.press("Add")
	w.see("For the LwM2M server")
	r.await(t, pki.ServerCertificatesPath+"/plant/files/ca.pem", "BEGIN CERTIFICATE")
	r.await(t, page+"/certificate.pem", root.PEM())
	w.visit("/ui/certificates/servers/plant/default")
	w.press("Make it the default")
	w.see("The server certificate plant is the default.")
	w.visit("/ui/certificates/servers/lwm2m/remove")
	w.press("Remove")
	w.see("The server certificate lwm2m has been removed.")

	const alarms = "/alarm/alarms?type=dormouse_TrustedCertificateExpiry"
	r.await(t, alarms+"&status=ACTIVE&severity=MAJOR", "Meters")
	r.await(t, "/alarm/alarms?type=dormouse_DeviceCertificateExpiry", "1 device has a certificate")
	r.await(t, api.DoctorPath, "trusted_ca_expiring")
	w.visit(page + "/remove")
	w.see("1 device relies on this CA")
	w.press("Remove")
	w.see("3 trusted CAs")
	r.await(t, alarms+"&status=CLEARED", "Meters")
	w.visit("/ui/people/audit")
	w.see("removed the trusted CA <b>Meters")
	w.see("proved possession of, or approved, the CA")
	w.picture("certificates-audit")
}

package admin_test

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"strings"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/core/system"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/catest"
	"dormouse/node/service/pki/pkitest"
)

const (
	trustedPath = "/tenant/tenants/management/trusted-certificates"
	proofRoute  = "POST /tenant/tenants/{owner}/trusted-certificates-pop/{fingerprint}/pop"
)

func trustBody(c *pkitest.Pair) string {
	body, _ := json.Marshal(map[string]string{"certInPemFormat": c.PEM(), "status": "ENABLED"})
	return string(body)
}

func init() {
	features["TrustRoutes"] = feature{
		declared: admin.TrustRoutes(nil),
		serve: func(t *testing.T, group *system.Group) admin.RouteSet {
			return admin.TrustRoutes(pki.New(pki.Options{Group: group, Env: catest.NewStore(t, group).Env}))
		},
		populate: func(w *world, route string) map[string]string {
			fill := map[string]string{"owner": "management", "fingerprint": "00"}
			if strings.Contains(route, "trusted-certificates") {
				root := pkitest.NewCA("Root", nil)
				added := w.want(201, "POST", trustedPath, trustBody(root)).body
				signature := root.SignCode(member(w.T, added, "proofOfPossessionUnsignedVerificationCode"))
				fill["fingerprint"], fill["body of "+proofRoute] = pki.Fingerprint(root.Certificate), `{"proofOfPossessionSignedVerificationCode":"`+signature+`"}`
				w.want(204, "PUT", pki.RevocationsPath, `{"crls":[{"serialNumberInHex":"0A"}]}`)
			}
			if strings.HasSuffix(route, pki.OwnCAPath+"/renew") {
				w.want(201, "POST", pki.OwnCAPath, "")
			}
			return fill
		},
	}
	openWhenFull = append(openWhenFull, "POST /trusted-certificates", "POST /trusted-certificates/bulk", "PUT /{fingerprint}",
		"POST /pop", "POST /confirmed", "POST /verification-code", "PUT /crl", "POST /certificate-authority", "POST /renew")
}

func TestTrustedCertificateRoutes(t *testing.T) {
	w, _ := inhabited(t, "")
	root, other := pkitest.NewCA("Root", nil), pkitest.NewCA("Other", nil)
	one := trustedPath + "/" + pki.Fingerprint(root.Certificate)
	read := w.want(201, "POST", trustedPath, trustBody(root)).body
	if got := w.want(200, "PUT", one, strings.Replace(read, `"ENABLED"`, `"DISABLED"`, 1)).body; member(t, got, "status") != "DISABLED" {
		t.Errorf("what was read is sent back with another status: %s", got)
	}
	w.want(201, "POST", "/user/acme/users", `{"userName":"bob","password":"a word that nobody guesses","accessRoles":["tenant-admin"]}`)
	for _, c := range []struct {
		status                    int
		method, path, body, cause string
	}{
		{409, "POST", trustedPath, trustBody(root), "already"},
		{422, "POST", trustedPath, `{"status":"ENABLED"}`, "certInPemFormat"},
		{422, "PUT", one, `{"status":"ON"}`, "ENABLED or DISABLED"},
		{422, "PUT", one, `{"autoRegistration":true}`, "autoRegistration"},
		{422, "PUT", one, trustBody(other), "cannot be changed"},
		{200, "PUT", one, `{"proofOfPossessionValid":true,"tenantCertificateAuthority":true}`, `"proofOfPossessionValid":false`},
		{404, "POST", "/tenant/tenants/nobody/trusted-certificates", trustBody(root), "nobody"},
		{404, "GET", strings.Replace(one, "management", "acme", 1), "", "fingerprint"},
		{201, "POST", "/tenant/tenants/acme/trusted-certificates", trustBody(root), "/acme/"},
		{409, "POST", trustedPath + "/bulk", `{"certificates":[` + trustBody(other) + "," + trustBody(root) + `]}`, "already"},
		{404, "GET", trustedPath + "/" + pki.Fingerprint(other.Certificate), "", "fingerprint"},
		{422, "PUT", pki.RevocationsPath, `{"crls":[{"serialNumberInHex":"xyz"}]}`, "Entry 1"},
		{422, "PUT", pki.RevocationsPath, `{"crls":[{"serialNumber":"10"}]}`, "serialNumber"},
	} {
		if r := w.do(c.method, c.path, c.body); r.status != c.status || !strings.Contains(r.body, c.cause) {
			t.Errorf("%s %s %.60s: %d %s", c.method, c.path, c.body, r.status, r.body)
		}
	}

	const boundary = "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a.csv\"\r\n\r\n"
	w.want(204, "PUT", pki.RevocationsPath, boundary+"SERIAL NO.,REVOCATION DATE\n1000,2023-01-11T16:12:36.288Z\nff\r\n--b--\r\n", "Content-Type: multipart/form-data; boundary=b")
	w.want(204, "PUT", pki.RevocationsPath, string(root.RevocationList(root.Issue("a").Certificate)), "Content-Type: application/pkix-crl")
	if page := w.want(200, "GET", pki.RevocationsPath+"?pageSize=2&currentPage=2", "").body; !strings.Contains(page, `"issuer":"CN=Root"`) || strings.Contains(page, `"ff"`) {
		t.Errorf("the second page is %s", page)
	}
	list, err := x509.ParseRevocationList([]byte(w.want(200, "GET", pki.RevocationsPath, "", "Accept: application/pkix-crl").body))
	if err != nil || len(list.RevokedCertificateEntries) != 3 || list.RevokedCertificateEntries[0].SerialNumber.Int64() != 0x1000 {
		t.Errorf("as an X.509 list: %+v, %v", list, err)
	}

	w.login = "Basic " + base64.StdEncoding.EncodeToString([]byte("acme/bob:a word that nobody guesses"))
	w.want(404, "GET", one, "")
	w.want(404, "DELETE", one, "")
	w.want(403, "POST", "/tenant/tenants/acme/trusted-certificates-pop/"+pki.Fingerprint(root.Certificate)+"/confirmed", "")
	if page := w.want(200, "GET", pki.RevocationsPath, "").body; !strings.Contains(page, `"crls":[]`) {
		t.Errorf("another tenant's revocations are %s", page)
	}
}

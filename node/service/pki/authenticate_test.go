package pki_test

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/coap"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/service/credentials"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/pkitest"
	"dormouse/node/transport/dtls"
)

const day = 24 * time.Hour

var pskFields = fields{"lwm2mPskId": "id", "lwm2mPskKey": "00112233"}

func TestWhoGetsInWithACertificate(t *testing.T) {
	w := newWorld(t)
	root, evil, foreign, namesake := pkitest.NewCA("Root", nil), pkitest.NewCA("Evil", nil), pkitest.NewCA("Foreign", nil), pkitest.NewCA("Root", nil)
	sent, trusted, off := pkitest.NewCA("Sent", root), pkitest.NewCA("Trusted", foreign), pkitest.NewCA("Off", nil)
	ended, endedRoot := pkitest.NewCA("Ended", root, validity(-2*day, -day)), pkitest.NewCA("Ended root", nil, validity(-2*day, -day))
	revoked, revokedCA, offCA, selfSigned := root.Issue("x509"), pkitest.NewCA("Revoked", root), pkitest.NewCA("Off below", root), (*pair)(nil).Issue("x509")
	belowRevoked, neighbour, pinned := pkitest.NewCA("Below revoked", revokedCA), root.Issue("neighbour"), root.Issue("pinned")
	w.trust("acme", root, trusted, off, endedRoot, offCA, selfSigned, revokedCA, belowRevoked)
	w.trust("evil", evil)
	for _, c := range []*pair{off, offCA} {
		_, err := w.Update(t.Context(), admin("acme"), fingerprint(c), pki.Change{Status: new(pki.Disabled)}, pki.UnknownIssuerEffect)
		w.must(err)
	}
	w.revoke("acme", revoked)
	w.must(w.Revoke(t.Context(), admin("acme"), []pki.Revocation{{Serial: revokedCA.SerialNumber.Text(16)}}, pki.UnknownIssuerEffect))
	w.register("acme", "x509", "X.509", nil)
	w.register("acme", "pinned", "X509", fields{"x509ClientCertificate": pinned.PEM()})
	w.register("acme", "est", "EST", nil)
	w.register("acme", "psk", "PSK", pskFields)
	w.register("acme", "plain", "NO_SEC", nil)
	w.register("acme", "rpk", "RPK", fields{"rawPublicKey": neighbour.PublicKeyPEM()})
	w.register("acme", "generated", "PSK_GENERATED", fields{"bootstrapSecurityMode": "X509"})
	w.register("acme", "later", "X509", fields{"bootstrapSecurityMode": "NO_SEC"})
	w.register("", "untrusting", "X509", nil)
	deep := []*pair{sent}
	for _, name := range []string{"2", "3", "4"} {
		deep = append(deep, pkitest.NewCA(name, deep[len(deep)-1]))
	}
	with := func(change pkitest.Option) dtls.Client { return chain(root.Issue("x509", change)) }
	for name, c := range map[string]struct {
		server bool
		client dtls.Client
		want   string
	}{
		"under a root":                     {atServer, chain(root.Issue("x509")), "in as x509"},
		"at the bootstrap server":          {atBootstrap, chain(root.Issue("x509")), "in as x509"},
		"intermediate sent, in any order":  {atServer, chain(sent.Issue("x509"), root, sent), "in as x509"},
		"intermediate trusted":             {atServer, chain(trusted.Issue("x509")), "in as x509"},
		"self-signed and trusted":          {atServer, chain(selfSigned), "in as x509"},
		"three intermediates":              {atServer, chain(deep[2].Issue("x509"), deep[2], deep[1], sent, root), "in as x509"},
		"four intermediates":               {atServer, chain(deep[3].Issue("x509"), deep[3], deep[2], deep[1], sent), "bad_certificate for acme"},
		"intermediate missing":             {atServer, chain(sent.Issue("x509")), "unknown_ca for acme"},
		"no certificate":                   {atServer, dtls.Client{}, "unknown_key for management"},
		"foreign CA that is sent":          {atServer, chain(foreign.Issue("x509"), foreign), "unknown_ca for acme"},
		"foreign CA with a trusted name":   {atServer, chain(namesake.Issue("x509"), namesake), "unknown_ca for acme"},
		"another tenant's CA":              {atServer, chain(evil.Issue("x509")), "unknown_ca for acme"},
		"another tenant's CA at bootstrap": {atBootstrap, chain(evil.Issue("x509")), "unknown_ca for acme"},
		"a tenant without CAs":             {atServer, chain(root.Issue("untrusting")), "unknown_ca for management"},
		"self-signed":                      {atServer, chain((*pair)(nil).Issue("x509")), "unknown_ca for acme"},
		"a trusted certificate behind it":  {atServer, chain(foreign.Issue("x509"), root.Issue("x509")), "unknown_ca for acme"},
		"issued by another device":         {atServer, chain(neighbour.Issue("x509"), neighbour), "unknown_ca for acme"},
		"disabled CA":                      {atServer, chain(off.Issue("x509")), "unknown_ca for acme"},
		"disabled intermediate":            {atServer, chain(offCA.Issue("x509"), offCA), "unknown_ca for acme"},
		"expired":                          {atServer, with(validity(-2*day, -day)), "expired for acme"},
		"not yet valid":                    {atServer, with(validity(day, 2*day)), "not_yet_valid for acme"},
		"expired intermediate":             {atServer, chain(ended.Issue("x509"), ended), "expired for acme"},
		"expired root":                     {atServer, chain(endedRoot.Issue("x509")), "expired for acme"},
		"revoked":                          {atServer, chain(revoked), "revoked for acme"},
		"revoked trusted intermediate":     {atServer, chain(revokedCA.Issue("x509")), "revoked for acme"},
		"trusted below a revoked one":      {atServer, chain(belowRevoked.Issue("x509")), "revoked for acme"},
		"for servers only":                 {atServer, with(func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }), "bad_certificate for acme"},
		"not for signatures":               {atServer, with(func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageKeyAgreement }), "bad_certificate for acme"},
		"no name":                          {atServer, chain(root.Issue("")), "other_name for management"},
		"two names": {atServer, with(func(c *x509.Certificate) {
			c.Subject.ExtraNames = []pkix.AttributeTypeAndValue{{Type: []int{2, 5, 4, 3}, Value: "neighbour"}, {Type: []int{2, 5, 4, 3}, Value: "x509"}}
		}), "other_name for acme"},
		"a name that nobody has":           {atServer, chain(neighbour), "other_name for management"},
		"a stranger with a foreign CA":     {atServer, chain(foreign.Issue("neighbour")), "unknown_ca for management"},
		"a PSK identity as the name":       {atServer, chain(root.Issue("id")), "other_name for management"},
		"PSK device":                       {atServer, chain(root.Issue("psk")), "wrong_mode for acme"},
		"PSK device at bootstrap":          {atBootstrap, chain(root.Issue("psk")), "wrong_mode for acme"},
		"NO_SEC device":                    {atServer, chain(root.Issue("plain")), "wrong_mode for acme"},
		"RPK device, with its key":         {atServer, chain(root.Issue("rpk", func(c *x509.Certificate) { c.PublicKey = neighbour.PublicKey })), "wrong_mode for acme"},
		"X509 only at bootstrap":           {atBootstrap, chain(root.Issue("generated")), "in as generated"},
		"X509 only at bootstrap, not here": {atServer, chain(root.Issue("generated")), "wrong_mode for acme"},
		"X509 only at the server":          {atBootstrap, chain(root.Issue("later")), "wrong_mode for acme"},
		"EST, factory at bootstrap":        {atBootstrap, chain(root.Issue("est")), "in as est"},
		"EST, factory at the server":       {atServer, chain(root.Issue("est")), "wrong_mode for acme"},
		"EST, own CA":                      {atServer, w.enroll("acme", "est"), "in as est"},
		"stored certificate":               {atServer, chain(pinned), "in as pinned"},
		"stored, renewed with its key":     {atServer, chain(root.Issue("pinned", func(c *x509.Certificate) { c.PublicKey = pinned.PublicKey })), "in as pinned"},
		"stored, and another key":          {atServer, chain(root.Issue("pinned")), "other_key for acme"},
		"stored, factory at bootstrap":     {atBootstrap, chain(root.Issue("pinned")), "in as pinned"},
		"raw key":                          {atServer, rawKey(neighbour), "in as rpk"},
		"raw key at bootstrap":             {atBootstrap, rawKey(neighbour), "in as rpk"},
		"unknown raw key":                  {atServer, rawKey(root), "unknown_key for management"},
		"a stored certificate's raw key":   {atServer, rawKey(pinned), "unknown_key for management"},
	} {
		t.Run(name, func(t *testing.T) {
			w.T = t
			w.want(c.server, c.client, c.want)
		})
	}
}

func TestRawKeysOfTheTwoServers(t *testing.T) {
	w, root := newWorld(t), pkitest.NewCA("Root", nil)
	server, first, only := root.Issue("a"), root.Issue("b"), root.Issue("c")
	w.register("acme", "a", "RPK", fields{"rawPublicKey": server.PublicKeyPEM(), "bootstrapRawPublicKey": first.PublicKeyPEM()})
	w.register("acme", "b", "PSK_GENERATED", fields{"bootstrapSecurityMode": "RPK", "bootstrapRawPublicKey": only.PublicKeyPEM()})
	w.connect(atServer, rawKey(server)).want("a", "2.01")
	w.connect(atBootstrap, rawKey(first)).want("a", "2.04")
	w.want(atServer, rawKey(first), "other_key for acme")
	w.want(atBootstrap, rawKey(server), "other_key for acme")
	w.want(atServer, rawKey(only), "wrong_mode for acme")

	taken := fields{"rawPublicKey": server.PublicKeyPEM()}
	if err := w.tryRegister("evil", "copy", "RPK", taken); !errors.Is(err, api.ErrConflict) || !strings.Contains(err.Error(), "rawPublicKey belongs") {
		t.Errorf("a second device with the key: %v", err)
	}
	w.must(w.fleet.In("acme").DeleteObject(t.Context(), w.id("a").Object(), api.Cascade{}))
	w.want(atServer, rawKey(server), "unknown_key for management")
	w.register("evil", "copy", "RPK", taken)
}

func TestAKeyPairDeviceHasNoOtherWayIn(t *testing.T) {
	w, root := newWorld(t), pkitest.NewCA("Root", nil)
	key := root.Issue("RPK")
	w.trust("acme", root)
	w.register("acme", "psk", "PSK", pskFields)
	keys := w.fleet.In("acme").Credentials()
	for name, more := range map[string]fields{"X509": nil, "EST": nil, "RPK": {"rawPublicKey": key.PublicKeyPEM()}} {
		w.register("acme", name, name, more)
		for _, server := range []bool{atServer, atBootstrap} {
			plain, path := &endpoint.Datagram{}, pathTo(server)
			path.Listener &^= wire.SecureListener
			plain.Path, plain.Buffer = path, request(1, server, name)
			w.must(coap.Parse(plain.Buffer, &plain.Message))
			if sends, _ := w.handle(name, plain); len(sends) != 1 || coap.Code(sends[0].Payload[1]).IsSuccess() {
				t.Errorf("%s in the clear, at bootstrap %v: %v", name, server, sends)
			}
		}
		if _, _, err := keys.Add(t.Context(), platform.NewCredentials{Endpoint: name, Identity: name, Key: []byte{1}}, true); !errors.Is(err, api.ErrConflict) {
			t.Errorf("%s gets a pre-shared key: %v", name, err)
		}
		if err := keys.Remove(t.Context(), name); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("%s loses its credentials: %v", name, err)
		}
	}
	if list, err := keys.List(t.Context(), api.Page{Size: 9}); err != nil || len(list.Items) != 1 {
		t.Errorf("the pre-shared keys are %v, %v", list.Items, err)
	}
	lookUp := keys.(*credentials.Store)
	for _, identity := range []string{"X509", "", provision.KeyIdentity(key.RawSubjectPublicKeyInfo)} {
		serverKeys, _, _ := lookUp.KnownKeys([]byte(identity))
		bootstrapKeys, _, _ := lookUp.KnownBootstrapKeys([]byte(identity))
		if len(serverKeys)+len(bootstrapKeys) > 0 {
			t.Errorf("%q passes as a PSK identity", identity)
		}
	}

	// The endpoint checks the kind of a session again.
	for _, server := range []bool{atServer, atBootstrap} {
		credential, err := w.Authenticate(server, chain(root.Issue("X509")))
		w.must(err)
		valid, _, err := lookUp.KnownKeys([]byte("id"))
		w.must(err)
		if _, err := w.establish(atServer, dtls.Credential{Endpoint: "psk", Serial: valid[0].Serial, Proof: credential.Proof}, "id"); !errors.Is(err, endpoint.ErrCredentials) {
			t.Errorf("a PSK device takes a session with a proof: %v", err)
		}
		credential.Proof = nil
		if _, err := w.establish(server, credential, ""); !errors.Is(err, endpoint.ErrCredentials) {
			t.Errorf("a session without a proof: %v", err)
		}
	}
}

func TestTheNameIsBoundToTheCertificate(t *testing.T) {
	w, root := newWorld(t), pkitest.NewCA("Root", nil)
	w.trust("acme", root)
	w.register("acme", "a", "X509", nil)
	w.register("acme", "b", "X509", nil)
	d := w.connect(atServer, chain(root.Issue("a")))
	d.want("b", "4.03: "+endpoint.WhyForeign)
	d.want("", "2.01")
	d = w.connect(atBootstrap, chain(root.Issue("a")))
	d.want("b", "4.03: "+endpoint.WhyForeign)
	d.want("", "2.04")
}

func TestARefusalChoosesItsAlert(t *testing.T) {
	w, root := newWorld(t), pkitest.NewCA("Root", nil)
	w.register("acme", "a", "X509", nil)
	_, err := w.Authenticate(atServer, chain(root.Issue("a", func(c *x509.Certificate) { c.Subject.Organization = []string{"Maker"} })))
	if r, _ := errors.AsType[*pki.Refusal](err); !errors.Is(err, dtls.ErrUnknownCA) || r.Subject != "CN=a,O=Maker" || !r.Known || !strings.Contains(r.Detail, "CN=Root") {
		t.Errorf("%+v", r)
	}
	w.broken.Store(true)
	for _, c := range []dtls.Client{chain(root.Issue("a")), rawKey(root)} {
		if _, err := w.Authenticate(atServer, c); !errors.Is(err, errDisk) || errors.As(err, new(*pki.Refusal)) {
			t.Errorf("with a store that cannot be read: %v", err)
		}
	}
}

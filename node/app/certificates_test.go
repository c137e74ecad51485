package app_test

import (
	"bytes"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	simulated "dormouse/bench/device"
	"dormouse/bench/device/secure"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
	"dormouse/internal/util/pemfile"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/pkitest"
)

// sendJSON makes a request with a JSON body, and returns the body of its answer.
func sendJSON(t *testing.T, api *apptest.API, status int, method, path string, body any) []byte {
	t.Helper()
	text := ""
	if body != nil {
		text = string(must[[]byte](t)(json.Marshal(body)))
	}
	return must[apptest.Reply](t)(api.Expect(status, method, path, text)).Body
}

func trustNewCA(t *testing.T, api *apptest.API, tenant string) *pkitest.Pair {
	t.Helper()
	ca := pkitest.NewCA("maker", nil)
	sendJSON(t, api, http.StatusCreated, "POST", pki.Path(tenant), map[string]string{"certInPemFormat": ca.PEM(), "status": pki.Enabled})
	return ca
}

func revokeCertificate(t *testing.T, api *apptest.API, p *pkitest.Pair) {
	t.Helper()
	sendJSON(t, api, http.StatusNoContent, "PUT", pki.RevocationsPath, pki.Revocations{List: []pki.Revocation{{Serial: p.SerialNumber.Text(16)}}})
}

// certifiedMouse is a mouse with a certificate, which has pinned the LwM2M server's.
type certifiedMouse struct {
	*mouse
	pair    *pkitest.Pair
	options secure.Options
}

// newCertifiedMouse is a device of the mode X509 that has a session and a registration.
func newCertifiedMouse(t *testing.T, api *apptest.API, server netip.AddrPort, ca *pkitest.Pair, name string) certifiedMouse {
	t.Helper()
	sendJSON(t, api, http.StatusCreated, "POST", registrations, map[string]string{"endpointId": name, "securityMode": "X509"})
	pinned := must[[]*x509.Certificate](t)(pemfile.Certificates(sendJSON(t, api, http.StatusOK, "GET", pki.ServerCertificatesPath+"/lwm2m/files/certificate.der", nil)))
	m := certifiedMouse{mouse: &mouse{t: t, name: name, server: server}, pair: ca.Issue(name)}
	m.options = secure.Options{KeyPair: &secure.KeyPair{Chain: [][]byte{m.pair.Raw}, Key: m.pair.Key}, Trust: secure.Trust{Anchors: pinned, Pinned: true}}
	t.Cleanup(func() { _ = m.conn.Close() })
	check(t, apptest.Eventually(func() error { return m.connect(server) })) // another node may lag behind the API's
	check(t, m.register())
	return m
}

// connect makes a handshake from a new port.
func (m certifiedMouse) connect(server netip.AddrPort) error {
	m.server, m.handshakes = server, 0
	m.rebind()
	return m.handshake(m.options)
}

func (m certifiedMouse) wantRefused(server netip.AddrPort, alert string) {
	m.t.Helper()
	if err := m.connect(server); !errors.Is(err, secure.ErrRefused) || !strings.Contains(err.Error(), alert) {
		m.t.Errorf("the handshake of %s: %v, want %s", m.name, err, alert)
	}
}

// wantSessionEnded wakes the mouse at a server until that ends its session.
func (m certifiedMouse) wantSessionEnded(server netip.AddrPort) {
	m.t.Helper()
	m.server = server
	m.rebind()
	check(m.t, apptest.Eventually(func() error {
		m.write(m.link.Seal(nil, m.request(coap.POST, m.location, nil)))
		answer, err := m.wait(time.Second, m.answered)
		if _, ended := m.link.Ended(); !ended {
			return errors.Join(err, fmt.Errorf("the session of %s goes on, with the answer %v", m.name, answer))
		}
		return nil
	}))
}

// owner splits the nodes into the one that leads the mouse's shard, and the others.
func (m certifiedMouse) owner(mates ...*mate) (owner *mate, others []*mate) {
	m.t.Helper()
	var groups struct{ Shards []api.ShardGroup }
	check(m.t, mates[0].get("/cluster/shards", &groups))
	shard := ids.Shards(shardsOfATrio).Of(must[ids.Endpoint](m.t)(apptest.EndpointOf(m.location)))
	for _, at := range mates {
		if at.name == groups.Shards[1+shard].Leader { // the first is the system group
			owner = at
		} else {
			others = append(others, at)
		}
	}
	if owner == nil {
		m.t.Fatalf("nobody leads shard %d: %+v", shard, groups)
	}
	return owner, others
}

func TestCertificatesOnThreeNodes(t *testing.T) {
	suite.Integration(t)
	if testing.Short() {
		t.Skip("three processes, and an election")
	}
	t.Parallel()
	one, two, three := newMate(t, "one"), newMate(t, "two"), newMate(t, "three")
	shareSeal(t, one, two, three)
	one.start()
	two.start(one)
	three.start(one)
	formed(t, 3, one, two, three)
	one.settled()
	ca := trustNewCA(t, one.api, "management")

	outcast := newCertifiedMouse(t, one.api, two.dtls(), ca, "outcast")
	owner, others := outcast.owner(one, two, three)
	revokeCertificate(t, others[0].api, outcast.pair)
	outcast.wantSessionEnded(others[1].dtls())
	outcast.wantRefused(owner.dtls(), "certificate_revoked")

	meter := newCertifiedMouse(t, one.api, three.dtls(), ca, "meter")
	owner, others = meter.owner(one, two, three)
	owner.kill()
	meter.server = others[0].dtls()
	meter.rebind()
	check(t, apptest.Eventually(meter.update)) // 5.03 during the election
	meter.goesOnAt(others[1].dtls(), others[0].api)

	// The session that another node has taken over still has its proof.
	revokeCertificate(t, others[0].api, meter.pair)
	meter.wantSessionEnded(others[1].dtls())
}

func TestRevokedDeviceShowsAsRefused(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := newMate(t, "alone")
	n.startWith()
	n.serves()
	ca := trustNewCA(t, n.api, "management")
	speaks, shakes := newCertifiedMouse(t, n.api, n.dtls(), ca, "speaks"), newCertifiedMouse(t, n.api, n.dtls(), ca, "shakes")
	newCertifiedMouse(t, n.api, n.dtls(), ca, "meter")
	wantRevoked := func(filter string) {
		t.Helper()
		check(t, apptest.Eventually(func() error {
			if list := sendJSON(t, n.api, http.StatusOK, "GET", platform.DevicesPath+"?q="+filter, nil); bytes.Count(list, []byte(`"refused":"revoked"`)) != 2 {
				return fmt.Errorf("%q finds %s", filter, list)
			}
			return nil
		}))
	}
	revokeCertificate(t, n.api, speaks.pair)
	revokeCertificate(t, n.api, shakes.pair)
	wantRevoked("")
	speaks.wantSessionEnded(n.dtls())
	shakes.wantRefused(n.dtls(), "certificate_revoked")
	wantRevoked("refused:revoked")
}

// TestCertificatesSurvive takes all that concerns certificates through a restore, and then through a
// rotation of the seal key.
func TestCertificatesSurvive(t *testing.T) {
	suite.Integration(t)
	if testing.Short() {
		t.Skip("four starts of a process")
	}
	t.Parallel()
	keys, backups := keyFile(t, 1), t.TempDir()
	n := newMate(t, "lost", "--seal-key-file", keys)
	n.startWith()
	n.serves()
	ca := trustNewCA(t, n.api, "management")
	meter, outcast := newCertifiedMouse(t, n.api, n.dtls(), ca, "meter"), newCertifiedMouse(t, n.api, n.dtls(), ca, "outcast")
	written := ca.Issue("written-0")
	sendJSON(t, n.api, http.StatusCreated, "POST", registrations,
		map[string]string{"endpointId": "written-0", "securityMode": "X509", "x509ClientCertificate": written.PEM(), "x509ClientPrivateKey": written.KeyPEM()})
	revokeCertificate(t, n.api, outcast.pair)
	sendJSON(t, n.api, http.StatusCreated, "POST", pki.OwnCAPath, nil)
	all := func() (state []byte) {
		for _, path := range []string{pki.Path("management"), pki.RevocationsPath, pki.ServerCertificatesPath} {
			state = append(state, bytes.ReplaceAll(sendJSON(t, n.api, http.StatusOK, "GET", path, nil), []byte(n.api.Base), nil)...)
		}
		return state
	}
	before := all()
	wantTheSame := func(after string) {
		t.Helper()
		if now := all(); !bytes.Equal(now, before) {
			t.Errorf("after %s:\n%s\nbefore:\n%s", after, now, before)
		}
		meter.goesOnAt(n.dtls(), n.api)
		check(t, meter.connect(n.dtls()))
		check(t, meter.register())
		outcast.wantRefused(n.dtls(), "certificate_revoked")
	}
	n.tell("backup", backups)
	n.kill()

	n = newMate(t, "restored", "--seal-key-file", keys)
	n.tell("restore", backups, "--data", n.data, "--seal-key-file", keys)
	n.startWith()
	n.serves()
	outcast.wantSessionEnded(n.dtls())
	wantTheSame("the restore")

	restartWith := func(ring string) {
		n.kill()
		check(t, os.WriteFile(keys, []byte(ring), 0o600))
		n.startWith("--public-host", "127.0.0.1")
		n.serves()
	}
	n.bootstraps = n.address(0) // a single node has no gossip
	restartWith(keyOf(2) + "\n" + keyOf(1))
	n.says("the old key may be removed")
	restartWith(keyOf(2))
	wantTheSame("the rotation")
	// These two sign with the keys of the tenant's CA and of the cluster's.
	sendJSON(t, n.api, http.StatusCreated, "POST", pki.OwnCAPath+"/renew", nil)
	sendJSON(t, n.api, http.StatusCreated, "POST", pki.ServerCertificatesPath, pki.NewServerCertificate{Name: "plant", Server: pki.LwM2MServer, Hosts: []string{"plant.example.com"}})
	// The bootstrap server signs with its key, and writes the only one that the LwM2M server takes from this device.
	herded(t, fleetUnder(t, n.api, ca, "written-", "coaps://"+n.bootstraps)).await(t, "written-0: registered at")
}

func TestARemovedTenantLeavesNoCertificates(t *testing.T) {
	t.Parallel()
	c := settings(t.TempDir())
	c.Shards = 1
	n := start(t, c, app.Options{})
	definitions := func() (keys []string) {
		check(t, n.EachRecord(wire.ClassDefinition, func(key, _ []byte) {
			if bytes.Contains(key, []byte("acme")) {
				keys = append(keys, string(key))
			}
		}))
		return keys
	}
	acme := n.api.As("acme/"+boss, apptest.AdminPassword)
	sendJSON(t, n.api, http.StatusCreated, "POST", "/tenant/tenants", map[string]string{"id": "acme"})
	ca := trustNewCA(t, acme, "acme")
	sendJSON(t, n.api, http.StatusOK, "POST", pki.Path("acme")+"-pop/"+pki.Fingerprint(ca.Certificate)+"/confirmed", nil)
	sendJSON(t, acme, http.StatusOK, "PUT", pki.Path("acme")+"/"+pki.Fingerprint(ca.Certificate), pki.Change{AutoRegistration: new(true)})
	sendJSON(t, acme, http.StatusCreated, "POST", pki.OwnCAPath, nil)
	revokeCertificate(t, acme, ca.Issue("another"))
	meter := newCertifiedMouse(t, acme, n.CoAPS()[0], ca, "meter")
	if got := definitions(); len(got) < 4 {
		t.Fatalf("want two CAs, a key and a revocation, not %q", got)
	}

	sendJSON(t, acme, http.StatusNoContent, "DELETE", registrations+"/meter", nil)
	check(t, apptest.Eventually(func() error { // the device goes in the background
		_, err := n.api.Expect(http.StatusNoContent, "DELETE", "/tenant/tenants/acme", "")
		return err
	}))
	if got := definitions(); !slices.Equal(got, []string{"management\x00removed tenant\x00acme"}) {
		t.Errorf("the removed tenant has left %q, want only the record of its removal", got)
	}
	sendJSON(t, n.api, http.StatusCreated, "POST", "/tenant/tenants", map[string]string{"id": "acme"})
	if err := meter.connect(n.CoAPS()[0]); !errors.Is(err, secure.ErrRefused) {
		t.Errorf("under the CA of the removed tenant: %v", err)
	}
	if list := sendJSON(t, acme, http.StatusOK, "GET", pki.Path("acme"), nil); bytes.Contains(list, []byte("fingerprint")) {
		t.Errorf("the new tenant of that name trusts %s", list)
	}
	// The proof is gone too, so another tenant needs none.
	sendJSON(t, n.api, http.StatusCreated, "POST", pki.Path("management"), map[string]string{"certInPemFormat": ca.PEM(), "status": pki.Enabled})
	newCertifiedMouse(t, n.api, n.CoAPS()[0], ca, "meter")
}

// fleetUnder is one simulated device with a certificate from the factory, which knows only the bootstrap server's.
func fleetUnder(t *testing.T, api *apptest.API, ca *pkitest.Pair, prefix, uri string) simulated.FleetOptions {
	t.Helper()
	anchors := must[[]*x509.Certificate](t)(pemfile.Certificates(sendJSON(t, api, http.StatusOK, "GET", pki.ServerCertificatesPath+"/bootstrap/files/certificate.pem", nil)))
	o := simulated.FleetOptions{Prefix: prefix, Security: &simulated.Security{Certificates: &secure.Certificates{
		Authority: &secure.Authority{Certificate: ca.Certificate, Key: ca.Key}, Trust: secure.Trust{Anchors: anchors},
	}}}
	o.Bootstrap = uri
	return o
}

// TestSimulatedDevicesWithCertificates: they bootstrap, and accept the server by what was written.
func TestSimulatedDevicesWithCertificates(t *testing.T) {
	if testing.Short() {
		t.Skip("a device waits a second after its bootstrap")
	}
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	uri, ca := "coaps://"+n.BootstrapCoAPS()[0].String(), trustNewCA(t, n.api, "management")
	written := ca.Issue("written-0")
	byPSK := bootstrapped(t, n.api, "written-", uri, fmt.Sprintf(
		`"securityMode":"X509","x509ClientCertificate":%q,"x509ClientPrivateKey":%q,"x509CertificateUsage":"DOMAIN_ISSUER_CERTIFICATE"`, written.PEM(), written.KeyPEM()))

	sendJSON(t, n.api, http.StatusCreated, "POST", registrations, map[string]string{"endpointId": "factory-0", "securityMode": "X509"})
	o := fleetUnder(t, n.api, ca, "factory-", uri)
	herded(t, o).await(t, "factory-0: registered at")
	byPSK.await(t, "written-0: registered at")

	o.Bootstrap, o.Address = "", n.CoAPS()[0].String() // whose certificate the factory has not given to it
	o.Grace = time.Millisecond
	herded(t, o).await(t, "cannot verify the server's certificate")
}

package app_test

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
)

// resumingAlways gives a node a DTLS listener at which every session can be resumed.
func resumingAlways(c config.Config) config.Config {
	c.CoAPS, c.Resumption.Mode = []string{"127.0.0.1:0"}, config.ResumeAlways
	return c
}

func (n node) resumptions(t *testing.T, result string) float64 {
	return n.counter(t, fmt.Sprintf("dormouse_dtls_resumptions_total{result=%q}", result))
}

func TestResumptionAfterARestart(t *testing.T) {
	t.Parallel()
	c := resumingAlways(settings(t.TempDir()))
	n := start(t, c, app.Options{})
	certificate := addCertified(t, n.api, trustNewCA(t, n.api, "management"), "certified")
	devices := []*resumer{
		newResumer(t, n.api, n.CoAPS()[0], "keyed", nil), newResumer(t, n.api, n.CoAPS()[0], "certified", certificate),
	}
	check(t, n.Stop())
	n = start(t, c, app.Options{})
	for _, r := range devices {
		r.wakeAt(n.CoAPS()[0])
	}
	if !pollFor(func() bool { return n.resumptions(t, "resumed") == 2 }) {
		t.Errorf("the node counts %v resumptions", n.resumptions(t, "resumed"))
	}
}

func TestSendBehindTheFinishedIsStoredOnce(t *testing.T) {
	t.Parallel()
	n := start(t, resumingAlways(settings(t.TempDir())), app.Options{})
	define(t, n.api)
	caller{t, n.api}.do("PUT", api.ProtocolsPath+"/3303/resources/5700", `{"measurement":{"type":"c8y_Temperature","series":"c8y_Temperature.T"}}`)
	r := newResumer(t, n.api, n.CoAPS()[0], "meter", nil)
	sendRecord := func(value int) []byte {
		m := r.newPOST(coap.NonConfirmable, "dp")
		m.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatSenMLJSON))
		m.Payload = fmt.Appendf(nil, `[{"n":"/3303/0/5700","v":%d}]`, value)
		return r.sealMessage(m)
	}

	lastFlight := must[[]byte](t)(r.beginResuming(n.CoAPS()[0]))
	r.write(append(lastFlight, sendRecord(1)...))
	r.update()
	awaitMeasured(t, n.api, 1)

	// The Finished is lost, and the network duplicates the Send. The device repeats its flight when the server does.
	lastFlight = must[[]byte](t)(r.beginResuming(n.CoAPS()[0]))
	send := sendRecord(2)
	r.write(send)
	r.write(send)
	if !pollFor(func() bool { return r.open(r.receive(), dtlsrec.TypeHandshake) != nil }) {
		t.Fatal("the server has not repeated its flight")
	}
	awaitMeasured(t, n.api, 1) // the client has not proven itself yet
	r.write(lastFlight)
	awaitMeasured(t, n.api, 1, 2)
	r.write(send)
	r.update()
	awaitMeasured(t, n.api, 1, 2)
}

func TestReplayedResumptionLeavesTheSessionAlone(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := resumingAlways(settings(t.TempDir()))
	c.CoAPS = standing(t)[:1]
	n := start(t, c, app.Options{})
	r := newResumer(t, n.api, n.CoAPS()[0], "meter", nil)
	flights := r.flights
	r.wakeAt(n.CoAPS()[0])
	flights = append(flights, r.flights...)
	replay := func() {
		for _, datagram := range flights { // from the device's current address
			r.write(datagram)
			r.update()
		}
		id := must[platform.ManagedObject](t)(n.api.DeviceAt(r.location, r.name)).ID
		read := must[platform.Operation](t)(n.api.Submit(id, "read /3/0/0", ""))
		r.serveRead()
		if op := must[platform.Operation](t)(n.api.Ended(read.ID)); op.Status != platform.Successful {
			t.Errorf("the Read after the replay: %s %s", op.Status, op.Failure)
		}
	}
	replay()
	check(t, n.Stop())
	n = start(t, c, app.Options{}) // which does not remember the handshakes
	replay()
	if got := n.resumptions(t, "resumed"); got != 0 {
		t.Errorf("the replay has resumed %v sessions", got)
	}
	r.wakeAt(n.CoAPS()[0])
}

func TestWhatEndsResumption(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, resumingAlways(settings(t.TempDir())), app.Options{})
	server, admin := n.CoAPS()[0], caller{t, n.api}
	ca := trustNewCA(t, n.api, "management")
	admin.do("POST", "/tenant/tenants", `{"id":"acme"}`)
	bystander := newResumer(t, n.api, server, "bystander", nil)

	r := newResumer(t, n.api, server, "key-removed", nil)
	check(t, n.api.Revoke(r.name))
	r.wantDeclined(server)
	givenKey(t, n.api, r.name)
	r.wantDeclined(server)

	r = newResumer(t, n.api, server, "revoked", addCertified(t, n.api, ca, "revoked"))
	revokeCertificate(t, n.api, r.certificate)
	r.wantDeclined(server)

	r = newResumer(t, n.api, server, "suspended", nil)
	for _, isSuspended := range []bool{true, false} {
		sendJSON(t, n.api, http.StatusOK, "PUT", platform.DeviceAddress(r.name, "suspension"), map[string]bool{"suspended": isSuspended})
		r.wantDeclined(server)
	}

	r = newResumer(t, n.api, server, "moved", nil)
	admin.do("POST", platform.DeviceAddress(r.name, "move"), `{"tenant":"acme"}`)
	r.wantDeclined(server)

	r = newResumer(t, n.api.As("acme/"+boss, apptest.AdminPassword), server, "of-a-suspended-tenant", nil)
	admin.do("PUT", "/tenant/tenants/acme", `{"status":"SUSPENDED"}`)
	r.awaitDeclined(n) // the node learns of a tenant's status a moment later

	bystander.wakeAt(server)
}

// awaitDeclined resumes the session again and again, until the server declines.
func (r *resumer) awaitDeclined(n node) {
	r.t.Helper()
	check(r.t, apptest.Eventually(func() error {
		err := r.resume(n.CoAPS()[0])
		if errors.Is(err, errDeclined) {
			return nil
		}
		return errors.Join(err, fmt.Errorf("the server does not decline the session of %s", r.name))
	}))
}

func TestOldSessionIsNotResumed(t *testing.T) {
	t.Parallel()
	c := resumingAlways(settings(t.TempDir()))
	c.Resumption.MaxAge = time.Second
	n := start(t, c, app.Options{})
	givenKey(t, n.api, "meter")
	r := &resumer{t: t, name: "meter"}
	r.handshakeInFull(n.CoAPS()[0])
	r.awaitDeclined(n)
	if n.resumptions(t, "expired") == 0 {
		t.Error("the node counts no expired session")
	}
}

func TestSessionOfAnExpiredCertificateIsNotResumed(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, resumingAlways(settings(t.TempDir())), app.Options{})
	ca := trustNewCA(t, n.api, "management")
	r := &resumer{t: t, name: "meter", certificate: addCertified(t, n.api, ca, "meter")}
	check(t, apptest.Eventually(func() error { // on a slow machine, a certificate may expire during the handshake
		r.certificate = ca.Issue(r.name, func(c *x509.Certificate) { c.NotAfter = time.Now().Add(3 * time.Second) })
		return r.tryHandshakeInFull(n.CoAPS()[0])
	}))
	r.awaitDeclined(n)
	if time.Now().Before(r.certificate.NotAfter) {
		t.Error("the server has declined the session while its certificate was valid")
	}
}

func TestRestoreEndsResumption(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	keys, backups := keyFile(t, 1), t.TempDir()
	flags := []string{"--seal-key-file", keys, "--dtls-resume", "always"}
	n := newMate(t, "lost", flags...)
	n.startWith()
	n.serves()
	r := newResumer(t, n.api, n.dtls(), "meter", nil)
	n.tell("backup", backups)
	n.kill()

	n = newMate(t, "restored", flags...)
	n.tell("restore", backups, "--data", n.data, "--seal-key-file", keys)
	n.startWith()
	n.serves()
	r.wantDeclined(n.dtls())
	r.handshakeInFull(n.dtls())
	r.wakeAt(n.dtls())
}

func TestAHandshakeWhileResumptionIsOffEndsTheOlderSession(t *testing.T) {
	t.Parallel()
	on := resumingAlways(settings(t.TempDir()))
	off := on
	off.Resumption.Mode = config.ResumeOff
	n := start(t, on, app.Options{})
	r := newResumer(t, n.api, n.CoAPS()[0], "meter", nil)
	older := r.session
	check(t, n.Stop())

	n = start(t, off, app.Options{})
	r.handshakeInFull(n.CoAPS()[0])
	check(t, n.Stop())

	r.session = older
	r.wantDeclined(start(t, on, app.Options{}).CoAPS()[0])
}

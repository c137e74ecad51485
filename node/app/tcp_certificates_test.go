package app_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/app"
	"dormouse/node/service/pki"
)

func TestADisconnectedTLSDeviceStillCountsForItsCA(t *testing.T) {
	t.Parallel()
	n := start(t, withTCP(settings(t.TempDir())), app.Options{})
	countDevices := func() (devices int64) {
		var usage pki.Usage
		check(t, json.Unmarshal(sendJSON(t, n.api, http.StatusOK, "GET", pki.UsagePath("management"), nil), &usage))
		for _, c := range usage.Certificates {
			devices += c.Devices
		}
		return devices
	}

	conn := n.meterDialer(t, "TLS")()
	d := device(t, newTCPAdapter(t, conn).address, "meter")
	session := pki.SessionPath(n.object(t, d).ID.String())
	check(t, conn.Close())
	hasEnded := func() bool {
		return strings.Contains(string(sendJSON(t, n.api, http.StatusOK, "GET", session, nil)), pki.NoKeyPair)
	}
	if !pollFor(hasEnded) {
		t.Fatal("the session has not ended with its connection")
	}
	if got := countDevices(); got != 1 {
		t.Errorf("the CA has %d devices after the disconnection, want 1", got)
	}

	suspension := platform.DeviceAddress("meter", "suspension")
	sendJSON(t, n.api, http.StatusOK, "PUT", suspension, map[string]bool{"suspended": true})
	if !pollFor(func() bool { return countDevices() == 0 }) {
		t.Error("the suspended device is still counted")
	}
	sendJSON(t, n.api, http.StatusOK, "PUT", suspension, map[string]bool{"suspended": false})
	if !pollFor(func() bool { return countDevices() == 1 }) {
		t.Error("the resumed device is not counted again")
	}
}

func TestDoctorWarnsAboutShortRSAKeys(t *testing.T) {
	t.Parallel()
	n := start(t, withTCP(settings(t.TempDir())), app.Options{})
	ca := trustNewCA(t, n.api, "management")
	template := addCertified(t, n.api, ca, "meter").Certificate
	for i, key := range []crypto.Signer{
		must[*rsa.PrivateKey](t)(rsa.GenerateKey(rand.Reader, 1024)),
		must[*rsa.PrivateKey](t)(rsa.GenerateKey(rand.Reader, 2048)),
		must[*ecdsa.PrivateKey](t)(ecdsa.GenerateKey(elliptic.P384(), rand.Reader)),
	} {
		der := must[[]byte](t)(x509.CreateCertificate(rand.Reader, template, ca.Certificate, key.Public(), ca.Key))
		conn := must[*tls.Conn](t)(tls.Dial("tcp", n.CoAPOverTLS()[0].String(), &tls.Config{
			Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}, InsecureSkipVerify: true,
		}))
		device(t, newTCPAdapter(t, conn).address, "meter")
		check(t, conn.Close())
		diagnosis := string(sendJSON(t, n.api, http.StatusOK, "GET", "/cluster/doctor", nil))
		if warns := strings.Contains(diagnosis, "fewer than 2048 bits: meter"); warns != (i == 0) {
			t.Errorf("after key %d, the diagnosis is %s", i, diagnosis)
		}
	}
}

package interop

import (
	"encoding/hex"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
	"dormouse/node/service/pki/pkitest"
)

// meter is a device of that name with its credentials, as arguments for the command-line clients of two libraries.
type meter struct {
	t               *testing.T
	node            node
	openssl, gnutls []string
	messageID       uint16 // of its last request
}

func meterWithKey(t *testing.T, n node) *meter {
	t.Helper()
	if err := n.Provision("meter", "meter", []byte(key)); err != nil {
		t.Fatal(err)
	}
	secret := hex.EncodeToString([]byte(key))
	return &meter{
		t: t, node: n,
		openssl: []string{"-cipher", "PSK-AES128-GCM-SHA256", "-psk", secret, "-psk_identity", "meter"},
		gnutls:  []string{"--priority", "NORMAL:-KX-ALL:+PSK", "--pskkey", secret, "--pskusername", "meter"},
	}
}

func meterWithCertificate(t *testing.T, n node) *meter {
	t.Helper()
	device, file := addCertifiedMeter(t, n), libcoap{t: t}.file
	certificate, privateKey, ours := file(device.PEM()), file(device.KeyPEM()), file(serversCA(t, n))
	return &meter{
		t: t, node: n,
		openssl: []string{"-cert", certificate, "-key", privateKey, "-CAfile", ours, "-verify_return_error"},
		gnutls:  []string{"--x509certfile", certificate, "--x509keyfile", privateKey, "--x509cafile", ours},
	}
}

// addCertifiedMeter adds the device "meter", and returns its certificate, whose CA the tenant trusts.
func addCertifiedMeter(t *testing.T, n node) *pkitest.Pair {
	t.Helper()
	maker := pkitest.NewCA("maker", nil)
	trustCA(t, n.API, maker)
	post(t, n.API, platform.RegistrationsPath, map[string]string{"endpointId": "meter", "securityMode": "X509"})
	return maker.Issue("meter")
}

// withEachCredential runs a test with a pre-shared key and with a certificate, each on a node of its own.
func withEachCredential(t *testing.T, mode config.ResumeMode, test func(t *testing.T, m *meter)) {
	for name, add := range map[string]func(*testing.T, node) *meter{"psk": meterWithKey, "x509": meterWithCertificate} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, add(t, start(t, func(c *config.Config) { c.Resumption.Mode = mode })))
		})
	}
}

// exchange is a request, with the code of the response that it must get.
type exchange struct {
	request coap.Message
	want    coap.Code
}

func registerMeter() exchange {
	m := coap.Message{Code: coap.POST, Token: []byte("token"), Payload: []byte("</3/0>")}
	m.AddPath("rd")
	m.AddUint(coap.OptContentFormat, 40)
	m.AddString(coap.OptUriQuery, "ep=meter")
	m.AddString(coap.OptUriQuery, "lwm2m=1.1")
	return exchange{m, coap.Created}
}

// sendBatteryLevel is a Send, which the server accepts only from a device that is still registered.
func sendBatteryLevel() exchange {
	m := coap.Message{Code: coap.POST, Token: []byte("token"), Payload: []byte(`[{"n":"/3/0/9","v":80}]`)}
	m.AddPath("dp")
	m.AddUint(coap.OptContentFormat, 110)
	return exchange{m, coap.Changed}
}

// overDTLS runs a client that connects from a new port and makes the exchange. It returns what the client has printed.
func (m *meter) overDTLS(program string, arguments []string, e exchange) string {
	m.t.Helper()
	m.messageID++
	e.request.MessageID = m.messageID
	response := coap.Message{Type: coap.Acknowledgement, Code: e.want, MessageID: m.messageID, Token: e.request.Token}
	request, _ := e.request.Append(nil)
	want, _ := response.Append(nil)
	printed := converse(m.t, program, arguments, request, string(want))
	if !strings.Contains(printed, string(want)) {
		m.t.Fatalf("no %s in %q", e.want, printed)
	}
	return printed
}

// opensslSession is the result of one connection of OpenSSL.
type opensslSession struct {
	file      string // holds the session after a full handshake
	isResumed bool
	printed   string
}

// connectOpenSSL makes an exchange with OpenSSL, which offers the session in a file unless offered is "".
func (m *meter) connectOpenSSL(offered string, e exchange) opensslSession {
	m.t.Helper()
	file := filepath.Join(m.t.TempDir(), "session")
	arguments := []string{
		"s_client", "-dtls1_2", "-ign_eof", "-connect", m.node.coaps.String(), "-servername", "127.0.0.1", "-sess_out", file,
	}
	if offered != "" {
		arguments = append(arguments, "-sess_in", offered)
	}
	printed := m.overDTLS(tool(m.t, "openssl", "openssl"), append(arguments, m.openssl...), e)
	return opensslSession{file, strings.Contains(printed, "\nReused, "), printed}
}

// wantResumptions waits until the node has counted that many attempts to resume a session with the result.
func (n node) wantResumptions(t *testing.T, result string, want float64) {
	t.Helper()
	name := fmt.Sprintf("dormouse_dtls_resumptions_total{result=%q}", result)
	err := apptest.Eventually(func() error {
		metrics, err := n.Metrics()
		if err == nil && metrics[name] != want {
			err = fmt.Errorf("%s is %v, want %v", name, metrics[name], want)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

// By default, the server stores the first session of a device that has no Connection ID.
func TestOpenSSLResumesItsFirstSession(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	withEachCredential(t, config.Default().Resumption.Mode, func(t *testing.T, m *meter) {
		first := m.connectOpenSSL("", registerMeter())
		for range 2 {
			if s := m.connectOpenSSL(first.file, sendBatteryLevel()); !s.isResumed {
				t.Fatalf("the session was not resumed:\n%s", s.printed)
			}
		}
		m.node.wantResumptions(t, "unknown", 0)
		m.node.wantResumptions(t, "resumed", 2)
	})
}

func TestOpenSSLGetsNoSessionIDWhenResumptionIsOff(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := meterWithKey(t, start(t, func(c *config.Config) { c.Resumption.Mode = config.ResumeOff }))
	if s := m.connectOpenSSL("", registerMeter()); !strings.Contains(s.printed, "Session-ID: \n") {
		t.Errorf("the server issued a session ID:\n%s", s.printed)
	}
}

// With --resume, gnutls-cli makes a full handshake, closes the session with close_notify, and connects again.
func TestGnuTLSResumes(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	program := tool(t, "gnutls-cli", "gnutls-bin")
	withEachCredential(t, config.ResumeAlways, func(t *testing.T, m *meter) {
		arguments := append([]string{"--udp", "--resume", "--port", fmt.Sprint(m.node.coaps.Port()), "127.0.0.1"}, m.gnutls...)
		if printed := m.overDTLS(program, arguments, registerMeter()); !strings.Contains(printed, "This is a resumed session") {
			t.Errorf("the session was not resumed:\n%s", printed)
		}
		m.node.wantResumptions(t, "resumed", 1)
	})
}

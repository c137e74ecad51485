package interop

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pion/dtls/v2"

	"dormouse/codec/platform"
	"dormouse/internal/util/cputime"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
	"dormouse/node/service/pki/pkitest"
)

const (
	benchDevices    = 256 // of each kind
	benchAtOnce     = 32
	benchHandshakes = 2048 // of each kind in a turn
	// clientsVariable makes the benchmark's process the clients of another one.
	clientsVariable = "HANDSHAKE_CLIENTS"
)

// benchClients is what the process of the clients gets to know.
type benchClients struct {
	Address      string
	Certificates []string // each with its key, as PEM; none: the clients have pre-shared keys
}

// BenchmarkHandshakes measures the CPU time of a whole node for a handshake, with look-up and
// commit: with a pre-shared key and with a certificate, in turns. The clients run in another
// process. It fails above 1 ms, or above 5 times the cost with a pre-shared key.
func BenchmarkHandshakes(b *testing.B) {
	if os.Getenv(clientsVariable) != "" {
		runBenchClients(b)
		return
	}
	c := config.Default()
	c.Data, c.HTTP, c.CoAP, c.CoAPS = b.TempDir(), "127.0.0.1:0", nil, []string{"127.0.0.1:0"}
	c.BootstrapCoAP, c.BootstrapCoAPS, c.AdminPassword = nil, nil, apptest.AdminPassword
	c.LowSpace, c.FullSpace, c.HandshakeRate = 2, 1, 1_000_000
	a, err := app.New(c, app.Options{})
	if err != nil {
		b.Fatal(err)
	}
	defer a.Stop()
	if err := a.Start(); err != nil {
		b.Fatal(err)
	}
	api, maker := apptest.NewAPI(a.HTTP().String()), pkitest.NewCA("maker", nil)
	defer api.Close()
	trustCA(b, api, maker)
	withKeys := benchClients{Address: a.CoAPS()[0].String()}
	withCertificates := withKeys
	for i := range benchDevices {
		if err := api.Provision(fmt.Sprint("psk-", i), fmt.Sprint("psk-", i), []byte(key)); err != nil {
			b.Fatal(err)
		}
		device := maker.Issue(fmt.Sprint("x509-", i))
		post(b, api, platform.RegistrationsPath, map[string]string{"endpointId": device.Subject.CommonName, "securityMode": "X509"})
		withCertificates.Certificates = append(withCertificates.Certificates, device.PEM()+device.KeyPEM())
	}
	var psk, certificate time.Duration
	for b.Loop() {
		psk += withKeys.measure(b)
		certificate += withCertificates.measure(b)
	}
	each, ratio := certificate/time.Duration(b.N), float64(certificate)/float64(psk)
	b.ReportMetric(float64(psk.Microseconds())/float64(b.N), "psk-cpu-µs")
	b.ReportMetric(float64(each.Microseconds()), "certificate-cpu-µs")
	b.ReportMetric(ratio, "times")
	if each > time.Millisecond || ratio > 5 {
		b.Errorf("a handshake with a certificate takes %v, %.1f times one with a pre-shared key", each, ratio)
	}
}

// measure runs the clients, and returns this process's CPU time for one handshake.
func (c benchClients) measure(b *testing.B) time.Duration {
	input, _ := json.Marshal(c)
	cmd := exec.Command(os.Args[0], "-test.run=^$", "-test.bench=^BenchmarkHandshakes$", "-test.benchtime=1x")
	cmd.Env, cmd.Stdin = append(os.Environ(), clientsVariable+"=yes"), strings.NewReader(string(input))
	before := cputime.Used()
	if out, err := cmd.CombinedOutput(); err != nil {
		b.Fatalf("the clients: %v\n%s", err, out)
	}
	return (cputime.Used() - before) / benchHandshakes
}

func runBenchClients(b *testing.B) {
	var c benchClients
	if err := json.NewDecoder(os.Stdin).Decode(&c); err != nil {
		b.Fatal(err)
	}
	var clients sync.WaitGroup
	for first := range benchAtOnce {
		clients.Go(func() {
			for i := first; i < benchHandshakes; i += benchAtOnce {
				if err := c.connect(i % benchDevices); err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	clients.Wait()
}

// connect makes a handshake, and leaves without close_notify, which would cost the node a commit.
func (c benchClients) connect(device int) error {
	options := &dtls.Config{ConnectionIDGenerator: dtls.OnlySendCIDGenerator(), InsecureSkipVerify: true}
	if c.Certificates == nil {
		options.PSK = func([]byte) ([]byte, error) { return []byte(key), nil }
		options.PSKIdentityHint, options.CipherSuites = fmt.Append(nil, "psk-", device), []dtls.CipherSuiteID{dtls.TLS_PSK_WITH_AES_128_CCM_8}
	} else {
		own, err := tls.X509KeyPair([]byte(c.Certificates[device]), []byte(c.Certificates[device]))
		if err != nil {
			return err
		}
		options.Certificates, options.CipherSuites = []tls.Certificate{own}, []dtls.CipherSuiteID{dtls.TLS_ECDHE_ECDSA_WITH_AES_128_CCM_8}
	}
	node, err := net.ResolveUDPAddr("udp4", c.Address)
	if err != nil {
		return err
	}
	socket, err := net.ListenUDP("udp4", &net.UDPAddr{IP: node.IP})
	if err != nil {
		return err
	}
	conn, err := dtls.Client(socket, node, options)
	if socket.Close(); err == nil {
		conn.Close()
	}
	return err
}

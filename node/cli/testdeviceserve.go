package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/internal/util/pemfile"
	"dormouse/node/service/pki"
)

// TemporaryNode is a node that runs inside the process of a command, and whose data ends with it.
type TemporaryNode interface {
	// DialAPI opens a connection to the node's HTTP API, which has no socket.
	DialAPI(context.Context) (net.Conn, error)
	// AdminPassword returns the password of DefaultUser.
	AdminPassword() string
	// ServeDevices begins to read the datagrams of devices, which have waited in the socket until then. It returns
	// the address of that socket.
	ServeDevices() (netip.AddrPort, error)
	Stop() error
}

// StartTemporaryNode starts a node whose only socket is the UDP address for devices, with DTLS if secure is true. The
// program sets this variable, because a front end cannot import the wiring of a node.
var StartTemporaryNode = func(address string, secure bool) (TemporaryNode, error) {
	return nil, errors.New("this program does not contain a server")
}

// testServer implements the flag --serve of `dormouse test-device`, and the flags that depend on it.
type testServer struct {
	on                               bool
	listen, identity                 string
	caFile, certificateFile, keyFile string

	presharedKey string // in hexadecimal
}

// serveFlags are the flags that configure the temporary server.
var serveFlags = []string{"listen", "psk", "ca", "server-certificate", "server-key"}

func (s *testServer) flags(f *flagSet) {
	f.BoolVar(&s.on, "serve", false, "start a temporary server for the device instead of using a running node. Without --psk or --ca, "+
		"the device connects with unencrypted CoAP")
	f.StringVar(&s.listen, "listen", "", "with --serve, the UDP `ADDRESS` at which the device reaches the server, such as 127.0.0.1:5684. "+
		"The default is :5784 with DTLS, and :5783 without")
	f.StringVar(&s.identity, "psk", "", "with --serve, the PSK `IDENTITY` that the device uses in DTLS. "+
		"The key is read from standard input, in hexadecimal")
	f.StringVar(&s.caFile, "ca", "", "with --serve, the `FILE` with the CA that has issued the device's certificate, "+
		"or with the device's own certificate if that is self-signed")
	f.StringVar(&s.certificateFile, "server-certificate", "", "with --ca, the `FILE` with the certificate that the server presents, and its issuers. "+
		"The default is a new certificate, which a device accepts only if it does not verify the server")
	f.StringVar(&s.keyFile, "server-key", "", "the `FILE` with the private key for --server-certificate; not needed if the key is in the certificate file")
}

// checkFlags returns a usage error if the flags contradict each other.
func (s *testServer) checkFlags(inv *invocation, bootstraps bool) error {
	for _, name := range serveFlags {
		if !s.on && inv.flags.Changed(name) {
			return wrong("--%s requires --serve", name)
		}
	}
	// An unset variable in a script must not turn off the encryption or the report.
	for _, name := range slices.Concat(serveFlags, []string{"junit", "pcap"}) {
		if inv.flags.Changed(name) && inv.flags.Lookup(name).Value.String() == "" {
			return wrong("--%s must not be empty", name)
		}
	}
	_, _, malformed := net.SplitHostPort(s.listen)
	switch {
	case !s.on:
		return nil
	case inv.apiURL != "" || inv.login != "":
		return wrong("--serve cannot be combined with --api or --user, because it starts a server of its own")
	case bootstraps:
		return wrong("--serve cannot be combined with --bootstrap, because the temporary server is not a bootstrap server")
	case s.identity != "" && s.caFile != "":
		return wrong("--psk cannot be combined with --ca, because a device uses either a pre-shared key or a certificate")
	case s.certificateFile != "" && s.caFile == "":
		return wrong("--server-certificate requires --ca")
	case s.keyFile != "" && s.certificateFile == "":
		return wrong("--server-key requires --server-certificate")
	case s.listen != "" && malformed != nil:
		return wrong("--listen must have the form HOST:PORT or :PORT, such as 127.0.0.1:5784")
	}
	return nil
}

// readPresharedKey reads the key for --psk from standard input, if that flag was given.
func (s *testServer) readPresharedKey(inv *invocation) error {
	if s.identity == "" {
		return nil
	}
	line, err := inv.secret("Pre-shared key in hex digits")
	if err != nil {
		return err
	}
	s.presharedKey = strings.TrimSpace(line)
	if s.presharedKey == "" {
		return wrong("standard input does not contain the key for --psk: pass the key in hexadecimal, as in < key.hex")
	}
	_, err = keyOf(s.presharedKey)
	return err
}

// start starts the temporary server, adds the device to it, and connects the invocation to its API. The server
// reads no datagram before it knows the device, because some devices give up after one rejection.
func (s *testServer) start(inv *invocation) (stop func() error, err error) {
	isSecure := s.identity != "" || s.caFile != ""
	scheme, address := "coap", ":5783"
	if isSecure {
		scheme, address = "coaps", ":5784"
	}
	node, err := StartTemporaryNode(cmp.Or(s.listen, address), isSecure)
	if err != nil {
		return nil, fmt.Errorf("cannot start the temporary server: %w", err)
	}
	listening, err := s.prepare(inv, node)
	if err != nil {
		return nil, errors.Join(err, node.Stop())
	}
	_ = inv.say("The temporary server listens on %s://%s.", scheme, listening)
	return node.Stop, nil
}

func (s *testServer) prepare(inv *invocation, node TemporaryNode) (_ netip.AddrPort, err error) {
	system := inv.System
	system.Getenv = func(name string) string { return map[string]string{PasswordVariable: node.AdminPassword()}[name] }
	inv.api, err = system.newAPI("", "")
	if err != nil {
		return netip.AddrPort{}, err
	}
	inv.api.http.Transport = &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return node.DialAPI(ctx) }}
	inv.api.confirmed = inv.confirmed
	for _, step := range []func(*invocation) error{s.trustCA, s.addServerCertificate, s.addDevice} {
		err := step(inv)
		if err != nil {
			return netip.AddrPort{}, err
		}
	}
	return node.ServeDevices()
}

func (s *testServer) trustCA(inv *invocation) error {
	if s.caFile == "" {
		return nil
	}
	file, err := inv.read(s.caFile)
	if err != nil {
		return err
	}
	certificates, err := pemfile.Certificates(file)
	if err == nil {
		trust := certificatesCommand{invocation: inv}
		_, _, err = trust.addMissing(certificates, pki.Change{})
	}
	if err != nil {
		return fmt.Errorf("--ca %s: %w", shown(s.caFile), err)
	}
	return nil
}

func (s *testServer) addServerCertificate(inv *invocation) (err error) {
	if s.certificateFile == "" {
		return nil
	}
	wanted := pki.NewServerCertificate{Name: "test", Server: pki.ServerOf(false), Default: true}
	wanted.Certificate, err = inv.readPEMFile(s.certificateFile)
	if err != nil {
		return err
	}
	wanted.PrivateKey, err = inv.readPEMFile(s.keyFile)
	if err != nil {
		return err
	}
	err = inv.ask(http.MethodPost, pki.ServerCertificatesPath, wanted, nil)
	if err != nil {
		return fmt.Errorf("--server-certificate %s: %w", shown(s.certificateFile), err)
	}
	return nil
}

// addDevice adds the device. The server records the messages of a device that is added in this way from the first one on.
func (s *testServer) addDevice(inv *invocation) error {
	device := struct {
		Endpoint string                 `json:"endpointId"`
		Mode     provision.SecurityMode `json:"securityMode"`
		Identity string                 `json:"lwm2mPskId,omitempty"`
		Key      string                 `json:"lwm2mPskKey,omitempty"`
	}{inv.arguments[0], provision.NoSec, s.identity, s.presharedKey}
	switch {
	case s.identity != "":
		device.Mode = provision.PSK
	case s.caFile != "":
		device.Mode = provision.X509
	}
	return inv.ask(http.MethodPost, platform.RegistrationsPath, device, nil)
}

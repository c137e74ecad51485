package dtls

import (
	"context"
	"crypto/ecdsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
)

// pemFiles are the paths of what a client needs.
type pemFiles struct{ root, intermediate, chain, key, publicKey, keyPair string }

func savePEM(t *testing.T, device *tls.Certificate) pemFiles {
	dir := t.TempDir()
	encode := func(label string, all ...[]byte) (text []byte) {
		for _, der := range all {
			text = append(text, pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der})...)
		}
		return text
	}
	save := func(name string, text []byte) string {
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(dir, name)
	}
	key := encode("PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(device.PrivateKey)))
	public := encode("PUBLIC KEY", device.Leaf.RawSubjectPublicKeyInfo)
	return pemFiles{
		root: save("root.pem", encode("CERTIFICATE", pki().root.Leaf.Raw)), intermediate: save("ca.pem", encode("CERTIFICATE", pki().intermediate.Leaf.Raw)),
		chain: save("chain.pem", encode("CERTIFICATE", device.Certificate...)), key: save("key.pem", key), publicKey: save("public.pem", public),
		keyPair: save("pair.pem", slices.Concat(public, encode("EC PRIVATE KEY", must(x509.MarshalECPrivateKey(device.PrivateKey.(*ecdsa.PrivateKey)))))),
	}
}

// wantSession checks what a client has printed, and the one session that it has made.
func wantSession(t *testing.T, n *network, out string, want ...string) Established {
	t.Helper()
	n.front.Close()
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.done) != 1 || slices.ContainsFunc(want, func(w string) bool { return !strings.Contains(out, w) }) {
		t.Fatalf("want %q; done %+v, failed %+v, refused %v\n%s", want, n.done, n.failed, n.refused, out)
	}
	return n.sessions[n.done[0].Path].Established
}

func opensslArguments(f pemFiles, address string, more ...string) []string {
	return append([]string{
		"-connect", address, "-cert", f.chain, "-cert_chain", f.intermediate, "-key", f.key, "-CAfile", f.root,
		"-verify_return_error", "-verify_hostname", "localhost",
	}, more...)
}

func TestOpenSSLWithCertificates(t *testing.T) {
	suite.Integration(t)
	files := savePEM(t, pki().device)
	for name, c := range map[string]struct {
		arguments []string
		suite     dtlsrec.Suite
		limit     int
	}{
		"CCM_8":        {[]string{"-cipher", "ECDHE-ECDSA-AES128-CCM8:@SECLEVEL=0"}, dtlsrec.ECDSACCM8, 0},
		"CCM":          {[]string{"-cipher", "ECDHE-ECDSA-AES128-CCM"}, dtlsrec.ECDSACCM, 0},
		"CBC":          {[]string{"-cipher", "ECDHE-ECDSA-AES128-SHA256"}, dtlsrec.ECDSACBCSHA256, 0},
		"defaults":     {nil, dtlsrec.ECDSAGCM, 0},
		"with PSK too": {[]string{"-psk", hex.EncodeToString(testKey), "-psk_identity", "device-1"}, dtlsrec.GCM, 0},
		"MTU":          {[]string{"-mtu", "256"}, dtlsrec.ECDSAGCM, 0},
		"fragments":    {[]string{"-maxfraglen", "512"}, dtlsrec.ECDSAGCM, 512},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n, address := listen(t, withCertificates)
			out := sClient(t, "GOOD MORNING", opensslArguments(files, address.String(), c.arguments...)...)
			if s := wantSession(t, n, out, "GOOD MORNING", "Verification: OK"); s.Secrets.Suite != c.suite || s.RecordLimit != c.limit {
				t.Errorf("established %+v", s)
			}
		})
	}
}

func TestOpenSSLIsRefused(t *testing.T) {
	suite.Integration(t)
	foreign := savePEM(t, issue("device-1", newKey(), 0, issue("foreign", newKey(), x509.KeyUsageCertSign, nil)))
	for want, c := range map[Failure]struct {
		arguments []string
		says      string
	}{
		NoCertificate: {nil, "alert handshake failure"},
		UnknownCA:     {[]string{"-cert", foreign.chain, "-key", foreign.key}, "alert unknown ca"},
		OursRefused:   {[]string{"-verify_return_error"}, "certificate verify failed"},
	} {
		t.Run(want.String(), func(t *testing.T) {
			t.Parallel()
			failed := make(chan Failed, 1)
			_, address := listen(t, func(n *network, o *Options) {
				withCertificates(n, o)
				o.Events.HandshakeFailed = func(f Failed) { failed <- f }
			})
			if out := sClient(t, c.says, append(c.arguments, "-connect", address.String())...); !strings.Contains(out, c.says) {
				t.Fatal(out)
			}
			if f := <-failed; f.Kind != want {
				t.Errorf("failed %+v", f)
			}
		})
	}
}

func gnutlsCLI(t *testing.T, port uint16, arguments ...string) string {
	t.Helper()
	return runClient(t, tool(t, "gnutls-cli", "gnutls-bin"), "GOOD MORNING", append(arguments, "--udp", "--port", strconv.Itoa(int(port)), "127.0.0.1")...)
}

func TestGnuTLSWithCertificatesAndRawKeys(t *testing.T) {
	suite.Integration(t)
	f := savePEM(t, pki().device)
	chain := []string{"--x509certfile", f.chain, "--x509keyfile", f.key}
	raw := []string{"--rawpkfile", f.publicKey, "--rawpkkeyfile", f.key}
	const (
		ownRaw    = ":-CTYPE-CLI-ALL:+CTYPE-CLI-RAWPK"
		serverRaw = ":-CTYPE-SRV-ALL:+CTYPE-SRV-RAWPK"
		only      = ":-CIPHER-ALL:+"
	)
	for name, c := range map[string]struct {
		arguments []string
		priority  string
		suite     dtlsrec.Suite
		limit     int
	}{
		"defaults":                     {chain, "", dtlsrec.ECDSAGCM, 0},
		"CCM_8":                        {chain, only + "AES-128-CCM-8", dtlsrec.ECDSACCM8, 0},
		"CCM":                          {chain, only + "AES-128-CCM", dtlsrec.ECDSACCM, 0},
		"CBC":                          {chain, only + "AES-128-CBC:+SHA256", dtlsrec.ECDSACBCSHA256, 0},
		"MTU":                          {append(chain[:4:4], "--mtu", "256"), "", dtlsrec.ECDSAGCM, 0},
		"record size":                  {append(chain[:4:4], "--recordsize", "512"), "", dtlsrec.ECDSAGCM, 512},
		"raw keys, CCM_8":              {raw, ownRaw + serverRaw + only + "AES-128-CCM-8", dtlsrec.ECDSACCM8, 0},
		"raw keys, CBC":                {raw, ownRaw + serverRaw + only + "AES-128-CBC:+SHA256", dtlsrec.ECDSACBCSHA256, 0},
		"raw keys, as the manual says": {raw, ":-CTYPE-ALL:+CTYPE-RAWPK", dtlsrec.ECDSAGCM, 0},
		"all types":                    {chain, ":+CTYPE-ALL", dtlsrec.ECDSAGCM, 0},
		"its raw key, our certificate": {raw, ownRaw, dtlsrec.ECDSAGCM, 0},
		"its certificate, our raw key": {chain, serverRaw, dtlsrec.ECDSAGCM, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n, address := listen(t, withCertificates)
			arguments, says := append(slices.Clone(c.arguments), "--priority", "NORMAL"+c.priority, "--x509cafile", f.root), "The certificate is trusted"
			if strings.Contains(c.priority, serverRaw) || strings.HasSuffix(c.priority, "CTYPE-RAWPK") {
				arguments, says = append(arguments, "--no-ca-verification"), "Raw Public Key"
			}
			s := wantSession(t, n, gnutlsCLI(t, address.Port(), arguments...), "GOOD MORNING", says)
			if s.Secrets.Suite != c.suite || s.RecordLimit != c.limit || (s.Endpoint == "raw") != (c.arguments[0] == raw[0]) {
				t.Errorf("established %+v", s)
			}
		})
	}
}

// The path drops what is too large, so our flight must be repeated twice: up to 9 s.
func TestClientsOnAPathWithAnMTUOf256(t *testing.T) {
	suite.Integration(t)
	if testing.Short() {
		t.Skip("waits for the timers of other programs")
	}
	f := savePEM(t, pki().device)
	narrow := func(n *network, o *Options) {
		withCertificates(n, o)
		o.Send = func(path wire.ReturnPath, d []byte) {
			if len(d) <= 256-28 {
				n.send(path, d)
			}
		}
	}
	t.Run("openssl", func(t *testing.T) {
		t.Parallel()
		n, address := listen(t, narrow)
		wantSession(t, n, sClient(t, "GOOD MORNING", opensslArguments(f, address.String(), "-mtu", "256")...), "GOOD MORNING")
	})
	t.Run("gnutls", func(t *testing.T) {
		t.Parallel()
		n, address := listen(t, narrow)
		wantSession(t, n, gnutlsCLI(t, address.Port(), "--x509certfile", f.chain, "--x509keyfile", f.key, "--x509cafile", f.root, "--mtu", "256"), "GOOD MORNING")
	})
}

func TestLibcoapWithCertificatesAndRawKeys(t *testing.T) {
	suite.Integration(t)
	f := savePEM(t, pki().device)
	direct := savePEM(t, issue("device-1", newKey(), 0, pki().root)) // over OpenSSL, libcoap sends no chain
	for name, arguments := range map[string][]string{
		"coap-client-openssl": {"-c", direct.chain, "-j", direct.key, "-C", f.root},
		"coap-client-gnutls":  {"-c", f.chain, "-j", f.key, "-C", f.root},
		"coap-client-gnutls ": {"-M", f.keyPair},
	} {
		t.Run(name+arguments[0], func(t *testing.T) {
			t.Parallel()
			program := tool(t, strings.TrimSpace(name), "libcoap3-bin")
			n, address := listen(t, func(n *network, o *Options) { withCertificates(n, o); n.answer = coapAnswer })
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			defer cancel()
			out, _ := exec.CommandContext(ctx, program, append(arguments, "-B", "20", "coaps://"+address.String()+"/x")...).CombinedOutput()
			if s := wantSession(t, n, string(out), "good night"); !s.Secrets.Suite.ECDSA() || (s.Endpoint == "raw") != (arguments[0] == "-M") {
				t.Errorf("established %+v", s)
			}
		})
	}
}

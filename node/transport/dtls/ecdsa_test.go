package dtls

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"

	"github.com/pion/dtls/v2"
)

// certificateConfig is a client that checks our chain and name.
func certificateConfig(suites ...dtls.CipherSuiteID) *dtls.Config {
	return &dtls.Config{Certificates: []tls.Certificate{*pki().device}, RootCAs: pki().roots, ServerName: "localhost", CipherSuites: suites}
}

// pion has no 0xC023: OpenSSL and GnuTLS try that.
func TestCertificatesWithEverySuiteAndExtension(t *testing.T) {
	for _, suite := range []dtlsrec.Suite{dtlsrec.ECDSACCM8, dtlsrec.ECDSACCM, dtlsrec.ECDSAGCM} {
		for _, extended := range []bool{false, true} {
			var asked string
			inBubble(t, func(n *network, o *Options) {
				withCertificates(n, o)
				o.Certificate = func(_ wire.ReturnPath, name string) (*tls.Certificate, error) { asked = name; return pki().server, nil }
			}, func(t *testing.T, n *network) {
				c := certificateConfig(dtls.CipherSuiteID(suite))
				if c.ExtendedMasterSecret = dtls.DisableExtendedMasterSecret; extended {
					c.ExtendedMasterSecret, c.ConnectionIDGenerator = dtls.RequireExtendedMasterSecret, dtls.RandomCIDGenerator(3)
				}
				conn, err := n.settled(pathOf(1), c, time.Minute)
				if err != nil {
					t.Fatalf("%v: %v, failed %+v", suite, err, n.failed)
				}
				defer conn.Close()
				s := n.sessions[pathOf(1)]
				if err := n.echo(conn, "good morning"); err != nil || asked != "localhost" || s.Secrets.Suite != suite || s.HasCID != extended ||
					s.Identity != nil || s.Endpoint != "device-1" || s.Serial != 9 || string(s.Proof) != "chain" {
					t.Errorf("%v, asked for %q, established %+v", err, asked, s.Established)
				}
			})
		}
	}
}

func changeBody(kind dtlsrec.HandshakeType, change func([]byte) []byte) func(*script) {
	return func(s *script) {
		s.change = func(k dtlsrec.HandshakeType, body []byte) []byte {
			if k == kind {
				return change(body)
			}
			return body
		}
	}
}

func flipLastBit(b []byte) []byte { b[len(b)-1] ^= 1; return b }
func appendByte(b []byte) []byte  { return append(b, 0) }

// None of these clients is even shown to Authenticate.
func TestClientsWithoutProof(t *testing.T) {
	p := pki()
	rsaKey, p384 := must(rsa.GenerateKey(rand.Reader, 1024)), must(ecdsa.GenerateKey(elliptic.P384(), rand.Reader))
	using := func(key crypto.Signer, usage x509.KeyUsage) func(*script) {
		c := issue("device-1", key, usage, p.intermediate)
		return func(s *script) {
			if s.signer, s.certificate = key, chainBody(c.Certificate...); s.extensions != nil {
				s.certificate = appendVector([]byte{0}, c.Leaf.RawSubjectPublicKeyInfo)
			}
		}
	}
	for name, c := range map[string]struct {
		change func(*script)
		kind   Failure
		alert  dtlsrec.AlertDescription
		chain  bool // it is about chains alone
	}{
		"no Certificate":    {func(s *script) { s.order = slices.Concat(s.order[1:2], s.order[3:]) }, NoCertificate, 40, false},
		"empty chain":       {func(s *script) { s.certificate, s.order = chainBody(), slices.Concat(s.order[:2], s.order[3:]) }, NoCertificate, 40, false},
		"empty, but signed": {func(s *script) { s.certificate = chainBody() }, NoCertificate, 40, false},
		"no DER":            {func(s *script) { s.certificate = chainBody([]byte("device-1")) }, BadCertificate, 42, false},
		"bytes behind it":   {changeBody(dtlsrec.Certificate, appendByte), BadCertificate, 42, false},
		"key off the curve": {func(s *script) {
			key := p.device.Leaf.RawSubjectPublicKeyInfo
			s.certificate = bytes.Replace(s.certificate, key, flipLastBit(bytes.Clone(key)), 1)
		}, BadCertificate, 42, false},
		"too long":          {func(s *script) { s.certificate = make([]byte, maxCertificate+1) }, BadCertificate, 42, false},
		"too many":          {func(s *script) { s.certificate = chainBody(slices.Repeat(p.device.Certificate[:1], maxChain+1)...) }, BadCertificate, 42, true},
		"RSA":               {using(rsaKey, 0), BadCertificate, 42, false},
		"P-384":             {using(p384, 0), BadCertificate, 42, false},
		"not for signing":   {using(newKey(), x509.KeyUsageKeyAgreement), BadCertificate, 42, true},
		"another's key":     {func(s *script) { s.signer = newKey() }, WrongSignature, 51, false},
		"the CA's key":      {func(s *script) { s.signer = p.intermediate.PrivateKey.(crypto.Signer) }, WrongSignature, 51, false},
		"changed signature": {changeBody(dtlsrec.CertificateVerify, flipLastBit), WrongSignature, 51, false},
		"empty signature":   {changeBody(dtlsrec.CertificateVerify, func([]byte) []byte { return []byte{4, 3, 0, 0} }), WrongSignature, 51, false},
		"another hash":      {changeBody(dtlsrec.CertificateVerify, func(b []byte) []byte { b[0] = 2; return b }), WrongSignature, 51, false},
		"off the curve":     {changeBody(dtlsrec.ClientKeyExchange, flipLastBit), Broken, 40, false},
		"infinity":          {changeBody(dtlsrec.ClientKeyExchange, func([]byte) []byte { return []byte{1, 0} }), Broken, 40, false},
		"behind the point":  {changeBody(dtlsrec.ClientKeyExchange, appendByte), Broken, 40, false},
		"wrong Finished":    {changeBody(dtlsrec.Finished, flipLastBit), Broken, 40, false},
		"long Finished":     {changeBody(dtlsrec.Finished, appendByte), Broken, 40, false},
	} {
		for _, kind := range scriptKinds[1:] {
			if c.chain && kind == "raw key" {
				continue
			}
			t.Run(kind+", "+name, func(t *testing.T) {
				calls := 0
				inBubble(t, countingAuthenticate(&calls), func(t *testing.T, n *network) {
					s := newScript(t, n, kind)
					c.change(s)
					if s.wantRefusal(s.run(), c.kind, c.alert); calls != 0 {
						t.Error("Authenticate was called")
					}
				})
			})
		}
	}
}

func TestClientSignsWithEachHashThatWeList(t *testing.T) {
	for code, h := range map[byte]crypto.Hash{2: crypto.SHA1, 4: crypto.SHA256, 5: crypto.SHA384, 6: crypto.SHA512} {
		inBubble(t, withCertificates, func(t *testing.T, n *network) {
			s := newScript(t, n, "certificate")
			changeBody(dtlsrec.CertificateVerify, func([]byte) []byte {
				digest := h.New()
				digest.Write(s.transcript)
				return appendVector([]byte{code, 3}, must(s.signer.Sign(rand.Reader, digest.Sum(nil), h)))
			})(s)
			if s.finished(s.run()) == (h == crypto.SHA1) {
				t.Errorf("%v: failed %+v", h, n.failed)
			}
		})
	}
}

func TestCompressedRawKeyIsReadInItsStoredForm(t *testing.T) {
	whole := pki().device.Leaf.RawSubjectPublicKeyInfo
	short := slices.Concat([]byte{0x30, 0x39}, whole[2:23], []byte{3, 0x22, 0, 2 | whole[90]&1}, whole[27:59])
	if c, _, err := parseCertificate(appendVector([]byte{0}, short), typeRawKey); err != nil || !bytes.Equal(c.RawKey, whole) {
		t.Errorf("%x, %v", c.RawKey, err)
	}
}

// A refusal counts against the prefix. Our own fault does not, and tells the client to try again.
func TestVerdictsOfAuthenticate(t *testing.T) {
	for _, v := range []verdict{
		{ErrUnknownCA, UnknownCA, 48}, {ErrExpired, Expired, 45}, {ErrRevoked, Revoked, 44}, {ErrOtherName, OtherName, 49},
		{ErrBadCertificate, BadCertificate, 42}, {ErrUnknownKey, UnknownKey, 46}, {errors.New("no disk"), Internal, 80},
	} {
		inBubble(t, func(n *network, o *Options) {
			withCertificates(n, o)
			o.Authenticate = func(wire.ReturnPath, Client) (Credential, error) {
				return Credential{Endpoint: "known"}, fmt.Errorf("because: %w", v.err)
			}
		}, func(t *testing.T, n *network) {
			s := newScript(t, n, "certificate")
			s.wantRefusal(s.run(), v.kind, v.alert)
			counted := len(n.front.admission.prefixes) > 0
			if f := n.failed[0]; f.Subject != "CN=device-1" || f.Endpoint != "known" || !errors.Is(f.Err, v.err) || counted != (v.kind != Internal) {
				t.Errorf("failed %+v, counted: %v", f, counted)
			}
		})
	}
}

func TestClientRefusesOurCertificate(t *testing.T) {
	inBubble(t, withCertificates, func(t *testing.T, n *network) {
		c := certificateConfig()
		c.ServerName = "elsewhere"
		if _, err := n.settled(pathOf(1), c, time.Minute); err == nil || len(n.failed) != 1 || n.failed[0].Kind != OursRefused {
			t.Errorf("%v, failed %+v", err, n.failed)
		}
	})
}

func TestWhenOnlyPSKIsOnOffer(t *testing.T) {
	for name, c := range map[string]struct {
		change     func(*Options)
		extensions []byte
	}{
		"no Authenticate": {change: func(o *Options) { o.Authenticate = nil }},
		"no certificate": {change: func(o *Options) {
			o.Certificate = func(wire.ReturnPath, string) (*tls.Certificate, error) { return nil, nil }
		}},
		"P-384 alone":       {extensions: []byte{0, extGroups, 0, 4, 0, 2, 0, 24}},
		"RSA alone":         {extensions: []byte{0, extSignatures, 0, 4, 0, 2, 4, 1}},
		"compressed points": {extensions: []byte{0, extPointFormats, 0, 2, 1, 1}},
		"OpenPGP":           {extensions: []byte{0, extClientType, 0, 2, 1, 1}},
		"malformed":         {extensions: []byte{0, extGroups, 0, 1, 9}},
	} {
		inBubble(t, func(n *network, o *Options) {
			if withCertificates(n, o); c.change != nil {
				c.change(o)
			}
		}, func(t *testing.T, n *network) {
			s := newScript(t, n, "certificate")
			s.extensions = c.extensions
			if answers := s.greet(); len(answers) != 1 || !bytes.HasSuffix(answers[0], []byte{2, 40}) || n.refused[NoSuite] != 1 || len(n.failed) != 0 {
				t.Errorf("%s: answers % x, refused %v, failed %+v", name, answers, n.refused, n.failed)
			}
			s = newScript(t, n, "psk")
			if s.path, s.extensions = pathOf(2), c.extensions; !s.finished(s.run()) {
				t.Errorf("%s: no session with a pre-shared key: %+v", name, n.failed)
			}
		})
	}
}

func TestOurCertificateIsNotUsable(t *testing.T) {
	p384 := issue("localhost", must(ecdsa.GenerateKey(elliptic.P384(), rand.Reader)), 0, pki().root)
	for own, err := range map[*tls.Certificate]error{nil: errors.New("no disk"), p384: nil, {}: nil} {
		inBubble(t, func(n *network, o *Options) {
			withCertificates(n, o)
			o.Certificate = func(wire.ReturnPath, string) (*tls.Certificate, error) { return own, err }
		}, func(t *testing.T, n *network) {
			s := newScript(t, n, "certificate")
			s.wantRefusal(s.greet(), Internal, dtlsrec.InternalError)
		})
	}
}

func TestHelloWithBothKindsGetsPSK(t *testing.T) {
	inBubble(t, withCertificates, func(t *testing.T, n *network) {
		s := newScript(t, n, "psk")
		s.extensions = rawKeys
		changeBody(dtlsrec.ClientHello, func(b []byte) []byte {
			return bytes.Replace(b, []byte{0, 2, 0xc0, 0xa8}, []byte{0, 4, 0xc0, 0xae, 0xc0, 0xa8}, 1)
		})(s)
		if !s.finished(s.run()) || !bytes.HasSuffix(s.server[0], []byte{0xc0, 0xa8, 0, 0, 4, 0, extExtendedMaster, 0, 0}) {
			t.Errorf("the server said % x; failed %+v", s.server, n.failed)
		}
	})
}

// Before the cookie nobody gets more than he sent. After it, each repeat is in smaller
// datagrams, with the same messages, which name no CA.
func TestSizesOfOurFlight(t *testing.T) {
	for _, c := range []struct {
		extensions []byte
		longest    []int
	}{
		{nil, []int{1105, 385, 205, 205}},
		{[]byte{0, extFragmentLength, 0, 1, 1}, []int{385, 385, 205}},
		{[]byte{0, extRecordSizeLimit, 0, 2, 0, 64}, []int{205, 205}},
	} {
		inBubble(t, withCertificates, func(t *testing.T, n *network) {
			s := newScript(t, n, "certificate")
			s.extensions = c.extensions
			flight := s.greet()
			if cookie := n.sent(s.path)[0]; len(cookie) > len(s.hello) {
				t.Errorf("%d bytes answer a hello of %d", len(cookie), len(s.hello))
			}
			first := messagesOf(t, flight)
			for i, longest := range c.longest {
				got := len(slices.MaxFunc(flight, func(a, b []byte) int { return len(a) - len(b) }))
				if got > longest || got < longest/2 || !slices.EqualFunc(messagesOf(t, flight), first, bytes.Equal) {
					t.Errorf("% x: flight %d has other messages, or a datagram of %d bytes", c.extensions, i, got)
				}
				flight = s.repeatHello()
			}
			if request := first[3][dtlsrec.HandshakeHeaderLen:]; !bytes.Equal(request, []byte{1, 64, 0, 20, 4, 3, 5, 3, 6, 3, 4, 1, 5, 1, 6, 1, 8, 4, 8, 5, 8, 6, 8, 7, 0, 0}) {
				t.Errorf("CertificateRequest % x", request)
			}
			for range maxHelloFlights {
				s.repeatHello()
			}
			if len(s.repeatHello()) != 0 || !s.finished(s.send(s.answer(flight)...)) {
				t.Errorf("the hello is answered without end, or the handshake has failed: %+v", n.failed)
			}
		})
	}
}

// IPv6 and UDP take 48 bytes of the MTU. Both sides also lose each tenth datagram.
func TestPathWithAnMTUOf256(t *testing.T) {
	inBubble(t, func(n *network, o *Options) {
		withCertificates(n, o)
		loss := dropping(1, 10)
		n.lose = func(toClient bool, d []byte) bool { return toClient && len(d) > 256-48 || loss(toClient, d) }
	}, func(t *testing.T, n *network) {
		c := certificateConfig()
		c.MTU = 150
		conn, err := n.settled(pathOf(1), c, time.Minute)
		if err != nil {
			t.Fatalf("%v, failed %+v", err, n.failed)
		}
		conn.Close()
	})
}

// Such handshakes count as five, and the queue goes on while their certificates are looked up.
func TestStormWithCertificates(t *testing.T) {
	inBubble(t, func(n *network, o *Options) {
		withCertificates(n, o)
		o.Rate, o.QueueBytes = 100, 1<<20
		o.Certificate = func(wire.ReturnPath, string) (*tls.Certificate, error) {
			<-time.After(5 * time.Second)
			return nil, nil
		}
	}, func(t *testing.T, n *network) {
		for i := range 100 {
			s := newScript(t, n, "certificate")
			s.path = pathOf(i)
			s.greet()
		}
		first := n.front.HalfOpen()
		<-time.After(time.Second)
		if begun, want := n.front.HalfOpen()-first, 2*100/ecdsaCost; begun < want-1 || begun > want+1 {
			t.Errorf("%d have begun in a second, want %d", begun, want)
		}
	})
}

// Whatever a client sends as its Certificate, an accepted one has a key of P-256 and one form.
func FuzzCertificate(f *testing.F) {
	f.Add(chainBody(pki().device.Certificate...), byte(typeX509))
	f.Add(appendVector([]byte{0}, pki().device.Leaf.RawSubjectPublicKeyInfo), byte(typeRawKey))
	f.Add([]byte{0, 0, 2, 0, 0}, byte(typeX509))
	f.Fuzz(func(t *testing.T, body []byte, certificateType byte) {
		c, key, err := parseCertificate(body, certificateType)
		if err == nil && (key.Curve != elliptic.P256() || (c.Chain == nil) == (c.RawKey == nil)) || len(c.subject()) > maxSubject {
			t.Errorf("%+v, %+v", c, key)
		}
	})
}

// Nothing is a signature by chance, and only an uncompressed point is a key exchange.
func FuzzKeyExchangeAndSignature(f *testing.F) {
	key := newKey()
	f.Add(append([]byte{65}, must(key.PublicKey.Bytes())...))
	f.Add([]byte{4, 3, 0, 8, 0x30, 6, 2, 1, 0, 2, 1, 0})
	f.Fuzz(func(t *testing.T, body []byte) {
		if secret, err := sharedSecret(body, must(key.Bytes())); err == nil && (len(secret) != 32 || len(body) != 66 || body[1] != 4) {
			t.Errorf("secret % x", secret)
		}
		if isSigned(body, &key.PublicKey, make([]byte, 32), func() []byte { return nil }) {
			t.Error("it is taken as a signature")
		}
	})
}

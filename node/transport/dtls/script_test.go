package dtls

import (
	"bytes"
	"crypto"
	"crypto/ecdh"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"testing"

	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"

	"github.com/pion/dtls/v2/pkg/crypto/prf"
	"github.com/pion/dtls/v2/pkg/protocol/handshake"
)

// changeCipherSpec stands for that record in a list of messages.
const changeCipherSpec dtlsrec.HandshakeType = 255

var (
	pskOrder   = []dtlsrec.HandshakeType{dtlsrec.ClientKeyExchange, changeCipherSpec, dtlsrec.Finished}
	ecdsaOrder = []dtlsrec.HandshakeType{dtlsrec.Certificate, dtlsrec.ClientKeyExchange, dtlsrec.CertificateVerify, changeCipherSpec, dtlsrec.Finished}
	rawKeys    = []byte{0, extClientType, 0, 2, 1, typeRawKey, 0, extServerType, 0, 2, 1, typeRawKey}
)

// script is a client in a bubble that sends what a test tells it to. Its signature and its
// Finished always fit the messages that it has made.
type script struct {
	t    *testing.T
	n    *network
	path wire.ReturnPath

	suite       dtlsrec.Suite
	extensions  []byte
	order       []dtlsrec.HandshakeType
	psk         []byte
	certificate []byte // the body
	signer      crypto.Signer
	fragment    int                                        // bytes of a message in one record; 0: all
	change      func(dtlsrec.HandshakeType, []byte) []byte // of a body, before it is hashed; may be nil

	sequence   uint16
	records    [2]uint64 // the next number in each epoch
	hello      []byte    // the newest body
	read       int       // datagrams of the server
	server     [][]byte  // its messages from the ServerHello on
	transcript []byte
	master     []byte
	cipher     *dtlsrec.Cipher
	keyBlock   []byte
	cid        []byte // what its encrypted records carry
}

// newScript makes a client of the kind "psk", "certificate" or "raw key".
func newScript(t *testing.T, n *network, kind string) *script {
	device := pki().device
	s := &script{t: t, n: n, path: pathOf(1), suite: dtlsrec.ECDSACCM8, order: ecdsaOrder, signer: device.PrivateKey.(crypto.Signer)}
	switch kind {
	case "psk":
		s.suite, s.order, s.psk = dtlsrec.CCM8, pskOrder, testKey
	case "raw key":
		s.extensions, s.certificate = rawKeys, appendVector([]byte{0}, device.Leaf.RawSubjectPublicKeyInfo)
	default:
		s.certificate = chainBody(device.Certificate...)
	}
	return s
}

var scriptKinds = []string{"psk", "certificate", "raw key"}

func chainBody(chain ...[]byte) []byte {
	return must((&handshake.MessageCertificate{Certificate: chain}).Marshal())
}

// send sends each record in a datagram of its own, and returns the answers.
func (s *script) send(records ...[]byte) [][]byte {
	for _, record := range records {
		s.n.receive(s.path, record)
		s.n.quiet()
	}
	answers := s.n.sent(s.path)[s.read:]
	s.read += len(answers)
	return answers
}

// repeatHello sends the newest hello under a new record number.
func (s *script) repeatHello() [][]byte {
	s.records[0]++
	return s.send(helloRecord(s.records[0]-1, s.sequence, s.hello))
}

func (s *script) setHello(cookie []byte) {
	ours := binary.BigEndian.AppendUint16([]byte{0, 2}, uint16(s.suite))
	s.hello = bytes.Replace(helloBody(1, cookie, s.extensions...), []byte{0, 8, 0xc0, 0xa8, 0x00, 0xae, 0x00, 0xa8, 0xc0, 0xa4}, ours, 1)
	if s.change != nil {
		s.hello = s.change(dtlsrec.ClientHello, s.hello)
	}
}

// followCookie makes the hello that answers a HelloVerifyRequest, which must have the number of the last hello.
func (s *script) followCookie(answers [][]byte) {
	s.t.Helper()
	m := messagesOf(s.t, answers)
	if len(m) != 1 || m[0][0] != byte(dtlsrec.HelloVerifyRequest) || binary.BigEndian.Uint16(m[0][4:]) != s.sequence {
		s.t.Fatalf("no HelloVerifyRequest with the number %d: % x", s.sequence, answers)
	}
	s.sequence++
	s.setHello(cookieOf(m[0][dtlsrec.HandshakeHeaderLen:]))
}

// greet makes the exchange of the cookie, and returns the answer to the second hello.
func (s *script) greet() [][]byte {
	s.t.Helper()
	s.setHello(nil)
	s.followCookie(s.repeatHello())
	return s.repeatHello()
}

// messagesOf joins the fragments in datagrams, which come in order.
func messagesOf(t testing.TB, datagrams [][]byte) (messages [][]byte) {
	var body []byte
	for _, record := range recordsOf(t, datagrams...) {
		m, fragment, _, err := dtlsrec.ParseHandshake(record[dtlsrec.HeaderLen:])
		if err != nil || m.Offset != len(body) {
			t.Fatalf("not the next fragment: % x", record)
		}
		if body = append(body, fragment...); len(body) == m.Length {
			messages, body = append(messages, message(m.Type, m.Sequence, body)), nil
		}
	}
	return messages
}

func recordsOf(t testing.TB, datagrams ...[]byte) (records [][]byte) {
	for _, d := range datagrams {
		for len(d) > 0 {
			_, _, rest, err := dtlsrec.ParseHeader(d, 8)
			if err != nil {
				t.Fatalf("% x: %v", d, err)
			}
			records, d = append(records, d[:len(d)-len(rest)]), rest
		}
	}
	return records
}

// answer returns the records that answer the server's flight.
func (s *script) answer(flight [][]byte) (records [][]byte) {
	s.server = messagesOf(s.t, flight)
	s.transcript = append(message(dtlsrec.ClientHello, s.sequence, s.hello), slices.Concat(s.server...)...)
	keyExchange, premaster := appendVector(nil, []byte("device-1")), prf.PSKPreMasterSecret(s.psk)
	if s.suite.ECDSA() {
		own := must(ecdh.P256().GenerateKey(rand.Reader))
		keyExchange = append([]byte{65}, own.PublicKey().Bytes()...)
		premaster = must(own.ECDH(must(ecdh.P256().NewPublicKey(s.server[2][dtlsrec.HandshakeHeaderLen+4:][:65]))))
	}
	s.deriveKeys(premaster) // for a Finished that comes too early
	for _, kind := range s.order {
		var body []byte
		switch digest := sha256.Sum256(s.transcript); kind {
		case changeCipherSpec:
			records = append(records, s.record(dtlsrec.TypeChangeCipherSpec, 0, []byte{1}))
			continue
		case dtlsrec.Certificate:
			body = s.certificate
		case dtlsrec.ClientKeyExchange:
			body = keyExchange
		case dtlsrec.CertificateVerify:
			body = appendVector([]byte{4, 3}, must(s.signer.Sign(rand.Reader, digest[:], crypto.SHA256)))
		case dtlsrec.Finished:
			body = must(prf.VerifyDataClient(s.master, s.transcript, sha256.New))
		}
		records = append(records, s.addMessage(kind, bytes.Clone(body))...)
		if kind == dtlsrec.ClientKeyExchange {
			s.deriveKeys(premaster)
		}
	}
	return records
}

func (s *script) deriveKeys(premaster []byte) {
	digest := sha256.Sum256(s.transcript)
	s.master = must(prf.ExtendedMasterSecret(premaster, digest[:], sha256.New))
	s.expandMaster()
}

// expandMaster derives the record keys from the master secret and the random values of both hellos.
func (s *script) expandMaster() {
	secrets := dtlsrec.Secrets{Suite: s.suite, Master: s.master, ClientRandom: [32]byte(s.hello[2:]), ServerRandom: [32]byte(s.server[0][dtlsrec.HandshakeHeaderLen+2:])}
	s.cipher, s.keyBlock = must(dtlsrec.NewCipher(secrets, false)), must(secrets.Derive()).KeyBlock
}

// addMessage numbers and hashes a message, and returns its records.
func (s *script) addMessage(kind dtlsrec.HandshakeType, body []byte) (records [][]byte) {
	if s.change != nil {
		body = s.change(kind, body)
	}
	s.sequence++
	s.transcript = append(s.transcript, message(kind, s.sequence, body)...)
	epoch, size := uint16(0), len(body)
	if kind == dtlsrec.Finished {
		epoch = 1
	}
	if s.fragment > 0 {
		size = s.fragment
	}
	for at := 0; at < len(body); at += size {
		overlap := min(at, 1)
		fragment := body[at-overlap : min(at+size, len(body))]
		m := dtlsrec.Handshake{Type: kind, Length: len(body), Sequence: s.sequence, Offset: at - overlap, Fragment: len(fragment)}
		records = append(records, s.record(dtlsrec.TypeHandshake, epoch, append(m.Append(nil), fragment...)))
	}
	return records
}

func (s *script) record(t dtlsrec.ContentType, epoch uint16, content []byte) []byte {
	s.records[epoch]++
	if epoch == 0 {
		return plain(t, s.records[0]-1, content)
	}
	return s.cipher.Seal(nil, t, 1, s.records[1]-1, s.cid, content)
}

// run makes the whole handshake, and returns the server's last answers.
func (s *script) run() [][]byte {
	s.t.Helper()
	return s.send(s.answer(s.greet())...)
}

// finished reports that the answers begin with the server's right Finished, and that one session is stored.
func (s *script) finished(answers [][]byte) bool {
	if len(answers) == 0 || !isFinal(answers[0]) {
		return false
	}
	h, fragment, _, _ := dtlsrec.ParseHeader(recordsOf(s.t, answers[0])[1], 8)
	got, _, err := s.cipher.Open(nil, h, fragment)
	sequence := binary.BigEndian.Uint16(s.server[len(s.server)-1][4:]) + 1
	want := message(dtlsrec.Finished, sequence, must(prf.VerifyDataServer(s.master, s.transcript, sha256.New)))
	return err == nil && bytes.Equal(got, want) && s.n.sessions[s.path] != nil
}

// wantRefusal checks that the answers are one fatal alert, and that the handshake has failed so.
func (s *script) wantRefusal(answers [][]byte, kind Failure, alert dtlsrec.AlertDescription) {
	s.t.Helper()
	if len(answers) != 1 || answers[0][0] != byte(dtlsrec.TypeAlert) || !bytes.HasSuffix(answers[0], []byte{2, byte(alert)}) {
		s.t.Errorf("answers % x, want %v", answers, alert)
	}
	if n := s.n; len(n.sessions) != 0 || len(n.failed) != 1 || n.failed[0].Kind != kind {
		s.t.Fatalf("%d sessions, failed %+v, want %v", len(n.sessions), n.failed, kind)
	}
}

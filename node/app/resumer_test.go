package app_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/pion/dtls/v2"

	"dormouse/codec/coap"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/lwm2m"
	"dormouse/node/app/apptest"
	"dormouse/node/service/pki/pkitest"
)

// resumer is a device without a Connection ID that resumes its DTLS session. pion makes its full handshakes. The
// abbreviated handshake is written out here, so that tests can lose and replay its datagrams.
type resumer struct {
	t           *testing.T
	name        string
	certificate *pkitest.Pair // nil for a device that uses mouseKey
	session     dtls.Session
	location    string

	conn      *net.UDPConn
	cipher    *dtlsrec.Cipher
	sequence  uint64   // of the next record in epoch 1
	messageID uint16   // of the last request
	flights   [][]byte // the datagrams of the last abbreviated handshake
}

var errDeclined = errors.New("the server has declined to resume the session")

// newResumer returns a device that has made a full handshake, has resumed its session once, and has registered. A
// device with a certificate must have been added before.
func newResumer(t *testing.T, api *apptest.API, server netip.AddrPort, name string, certificate *pkitest.Pair) *resumer {
	t.Helper()
	if certificate == nil {
		givenKey(t, api, name)
	}
	r := &resumer{t: t, name: name, certificate: certificate}
	r.handshakeInFull(server)
	check(t, r.resume(server))
	r.register()
	return r
}

// Set, Get and Del implement dtls.SessionStore. pion only stores a session, and never offers one.
func (r *resumer) Set(_ []byte, s dtls.Session) error { r.session = s; return nil }
func (r *resumer) Get([]byte) (dtls.Session, error)   { return dtls.Session{}, nil }
func (r *resumer) Del([]byte) error                   { return nil }

func (r *resumer) suite() dtlsrec.Suite {
	if r.certificate != nil {
		return dtlsrec.ECDSACCM8
	}
	return dtlsrec.CCM8
}

func (r *resumer) handshakeInFull(server netip.AddrPort) {
	r.t.Helper()
	check(r.t, r.tryHandshakeInFull(server))
}

func (r *resumer) tryHandshakeInFull(server netip.AddrPort) error {
	c := &dtls.Config{CipherSuites: []dtls.CipherSuiteID{dtls.CipherSuiteID(r.suite())}, SessionStore: r}
	if p := r.certificate; p != nil {
		c.Certificates, c.InsecureSkipVerify = []tls.Certificate{{Certificate: [][]byte{p.Raw}, PrivateKey: p.Key}}, true
	} else {
		c.PSK, c.PSKIdentityHint = func([]byte) ([]byte, error) { return mouseKey, nil }, []byte(r.name)
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	socket := must[net.PacketConn](r.t)(net.ListenPacket("udp", "127.0.0.1:0"))
	conn, err := dtls.ClientWithContext(ctx, socket, net.UDPAddrFromAddrPort(server), c)
	_ = socket.Close() // first, so that no close_notify is sent
	if err == nil {
		_ = conn.Close()
	}
	return err
}

func handshakeMessage(kind dtlsrec.HandshakeType, sequence uint16, body []byte) []byte {
	return append(dtlsrec.Handshake{Type: kind, Length: len(body), Sequence: sequence, Fragment: len(body)}.Append(nil), body...)
}

func plainRecord(kind dtlsrec.ContentType, sequence uint64, content []byte) []byte {
	return append(dtlsrec.Header{Type: kind, Sequence: sequence, Length: len(content)}.Append(nil), content...)
}

func (r *resumer) clientHello(sequence uint16, random [32]byte, cookie []byte) []byte {
	extensions := []byte{
		0, 23, 0, 0, // extended master secret
		0, 10, 0, 4, 0, 2, 0, 23, // supported groups: P-256
		0, 13, 0, 4, 0, 2, 4, 3, // signature algorithms: ECDSA with SHA-256
	}
	return handshakeMessage(dtlsrec.ClientHello, sequence, slices.Concat(
		[]byte{0xfe, 0xfd}, random[:], []byte{byte(len(r.session.ID))}, r.session.ID, []byte{byte(len(cookie))}, cookie,
		binary.BigEndian.AppendUint16([]byte{0, 2}, uint16(r.suite())), []byte{1, 0, 0, byte(len(extensions))}, extensions,
	))
}

// receive returns the next datagram, or nil if none arrives within a second.
func (r *resumer) receive() []byte {
	buffer := make([]byte, 2048)
	check(r.t, r.conn.SetReadDeadline(time.Now().Add(time.Second)))
	n, err := r.conn.Read(buffer)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil
	}
	check(r.t, err)
	return buffer[:n]
}

func (r *resumer) write(datagram []byte) { must[int](r.t)(r.conn.Write(datagram)) }

// sendHello repeats a ClientHello until the server responds with the wanted message. It returns that message, and the
// records behind it.
func (r *resumer) sendHello(hello []byte, want dtlsrec.HandshakeType) (message, rest []byte, err error) {
	for range 60 {
		record := plainRecord(dtlsrec.TypeHandshake, uint64(len(r.flights)), hello)
		r.flights = append(r.flights, record)
		r.write(record)
		h, message, rest, err := dtlsrec.ParseHeader(r.receive(), 0)
		switch {
		case err != nil:
		case h.Type == dtlsrec.TypeAlert:
			return nil, nil, fmt.Errorf("the server has sent the alert %x", message)
		case h.Type == dtlsrec.TypeHandshake && message[0] == byte(want):
			return message, rest, nil
		}
	}
	return nil, nil, errors.New("the server does not respond to a ClientHello")
}

// beginResuming makes an abbreviated handshake from a new port, except that it returns its last flight instead of
// sending it. The error is errDeclined if the server begins a full handshake.
func (r *resumer) beginResuming(server netip.AddrPort) (lastFlight []byte, err error) {
	conn := must[*net.UDPConn](r.t)(net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(server)))
	r.t.Cleanup(func() { _ = conn.Close() })
	r.conn, r.flights, r.sequence = conn, nil, 0
	secrets := dtlsrec.Secrets{Suite: r.suite(), Master: r.session.Secret}
	rand.Read(secrets.ClientRandom[:])
	const afterVersion = dtlsrec.HandshakeHeaderLen + 2
	request, _, err := r.sendHello(r.clientHello(0, secrets.ClientRandom, nil), dtlsrec.HelloVerifyRequest)
	if err != nil {
		return nil, err
	}
	hello := r.clientHello(1, secrets.ClientRandom, request[afterVersion+1:])
	serverHello, rest, err := r.sendHello(hello, dtlsrec.ServerHello)
	if err != nil {
		return nil, err
	}
	if !bytes.HasPrefix(serverHello[afterVersion+32+1:], r.session.ID) {
		return nil, errDeclined
	}
	copy(secrets.ServerRandom[:], serverHello[afterVersion:])
	r.cipher = must[*dtlsrec.Cipher](r.t)(dtlsrec.NewCipher(secrets, false))

	finished := func(label string, transcript ...[]byte) []byte {
		hash := sha256.Sum256(slices.Concat(transcript...))
		return handshakeMessage(dtlsrec.Finished, 2, dtlsrec.NewPRF(r.session.Secret).Expand(12, label, hash[:]))
	}
	theirs := r.open(rest, dtlsrec.TypeHandshake)
	if !bytes.Equal(theirs, finished("server finished", hello, serverHello)) {
		return nil, fmt.Errorf("the server's Finished is wrong: %x", theirs)
	}
	lastFlight = append(plainRecord(dtlsrec.TypeChangeCipherSpec, uint64(len(r.flights)), []byte{1}),
		r.seal(dtlsrec.TypeHandshake, finished("client finished", hello, serverHello, theirs))...)
	r.flights = append(r.flights, lastFlight)
	return lastFlight, nil
}

func (r *resumer) resume(server netip.AddrPort) error {
	lastFlight, err := r.beginResuming(server)
	if err == nil {
		r.write(lastFlight)
	}
	return err
}

// wakeAt resumes the session, and sends an Update in it.
func (r *resumer) wakeAt(server netip.AddrPort) {
	r.t.Helper()
	check(r.t, r.resume(server))
	r.update()
}

func (r *resumer) wantDeclined(server netip.AddrPort) {
	r.t.Helper()
	if _, err := r.beginResuming(server); !errors.Is(err, errDeclined) {
		r.t.Errorf("%s offers its session and gets the error %v, want a full handshake", r.name, err)
	}
}

func (r *resumer) seal(kind dtlsrec.ContentType, content []byte) []byte {
	r.sequence++
	return r.cipher.Seal(nil, kind, 1, r.sequence-1, nil, content)
}

// open returns the content of the first encrypted record of a kind in a datagram, or nil.
func (r *resumer) open(datagram []byte, kind dtlsrec.ContentType) []byte {
	for {
		h, fragment, rest, err := dtlsrec.ParseHeader(datagram, 0)
		if err != nil {
			return nil
		}
		if h.Epoch == 1 && h.Type == kind {
			content, _, _ := r.cipher.Open(nil, h, fragment)
			return content
		}
		datagram = rest
	}
}

func (r *resumer) sealMessage(m *coap.Message) []byte {
	return r.seal(dtlsrec.TypeApplicationData, must[[]byte](r.t)(m.Append(nil)))
}

func (r *resumer) newPOST(kind coap.Type, path string, queries ...string) *coap.Message {
	r.messageID++
	m := &coap.Message{Type: kind, Code: coap.POST, MessageID: r.messageID, Token: []byte{byte(r.messageID)}}
	m.AddPath(path)
	for _, q := range queries {
		m.AddString(coap.OptUriQuery, q)
	}
	return m
}

// await returns the first message that is wanted. If request is not nil, it is sent and repeated meanwhile.
func (r *resumer) await(request *coap.Message, isWanted func(*coap.Message) bool) *coap.Message {
	r.t.Helper()
	for range 60 {
		if request != nil {
			r.write(r.sealMessage(request))
		}
		for datagram := r.receive(); datagram != nil; datagram = r.receive() {
			m := new(coap.Message)
			if coap.Parse(r.open(datagram, dtlsrec.TypeApplicationData), m) == nil && isWanted(m) {
				return m
			}
		}
	}
	r.t.Fatalf("%s has not received the message that it waits for", r.name)
	return nil
}

func (r *resumer) ask(request *coap.Message, want coap.Code) *coap.Message {
	r.t.Helper()
	response := r.await(request, func(m *coap.Message) bool { return m.Type == coap.Acknowledgement && m.MessageID == request.MessageID })
	if response.Code != want {
		r.t.Fatalf("/%s of %s has the response %s %s", request.Path(), r.name, response.Code, response.Payload)
	}
	return response
}

func (r *resumer) register() {
	r.t.Helper()
	m := r.newPOST(coap.Confirmable, "rd", "ep="+r.name, "lt=6000", "lwm2m=1.1")
	m.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatLink))
	m.Payload = []byte(apptest.Objects)
	r.location = r.ask(m, coap.Created).LocationPath()
}

func (r *resumer) update() {
	r.t.Helper()
	r.ask(r.newPOST(coap.Confirmable, r.location), coap.Changed)
}

// serveRead waits for a Read of the manufacturer, and responds to it.
func (r *resumer) serveRead() {
	r.t.Helper()
	read := r.await(nil, func(m *coap.Message) bool { return m.Code == coap.GET && m.Path() == "3/0/0" })
	response := &coap.Message{Type: coap.Acknowledgement, Code: coap.Content, MessageID: read.MessageID, Token: read.Token}
	response.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatText))
	response.Payload = []byte("Apodemus")
	r.write(r.sealMessage(response))
}

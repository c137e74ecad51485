package secure

import (
	"bytes"
	"crypto/ecdh"
	"crypto/sha256"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"dormouse/codec/dtlsrec"

	"github.com/pion/dtls/v2/pkg/crypto/prf"
	"github.com/pion/dtls/v2/pkg/protocol"
	"github.com/pion/dtls/v2/pkg/protocol/extension"
	"github.com/pion/dtls/v2/pkg/protocol/handshake"
)

// Initiator is the client's side of a handshake as a state machine. It takes
// about 1 kB and no goroutine, so a load test can have 100 000 under way;
// Handshake takes 60 kB. Messages and key derivation are pion's.
//
// The caller sends Flight, and repeats it while nothing comes. Messages that
// come out of order are dropped, and the server repeats them. So are fragments.
// With a certificate it takes about 6 kB.
type Initiator struct {
	options Options
	state   exported

	transcript []byte // the messages that Finished covers (RFC 6347 section 4.2.6)
	clear      []byte // our last messages of epoch 0
	finished   []byte
	link       *Link // nil before ServerHelloDone

	partial   []byte            // the fragments so far of the server's next message
	server    *x509.Certificate // once it is checked
	serverKey *ecdh.PublicKey   // once its signature is checked
	asked     bool              // for a certificate

	sessionID []byte // from the ServerHello
	resumed   bool   // the handshake is an abbreviated one; see resume.go

	sent, expected uint16 // message_seq, ours and the server's
	records        uint64 // sent in epoch 0
	extendedMaster bool   // RFC 7627
}

// NewInitiator begins a handshake. The random must differ in each. It asks for
// no Connection ID towards the client, whatever Options.CIDLength says.
func NewInitiator(o Options, random [32]byte) (*Initiator, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	i := &Initiator{options: o, state: exported{IsClient: true, LocalRandom: random}}
	return i, i.sendHello(nil)
}

// Flight appends the datagram to send, under new record numbers each time.
func (i *Initiator) Flight(dst []byte) []byte {
	dst = i.appendRecord(dst, dtlsrec.TypeHandshake, i.clear)
	if i.link == nil || i.resumed {
		return dst
	}
	defer i.link.Sleep()
	dst = i.appendRecord(dst, dtlsrec.TypeChangeCipherSpec, []byte{1})
	return i.link.seal(dst, dtlsrec.TypeHandshake, i.finished)
}

func (i *Initiator) appendRecord(dst []byte, t dtlsrec.ContentType, content []byte) []byte {
	dst = dtlsrec.Header{Type: t, Sequence: i.records, Length: len(content)}.Append(dst)
	i.records++
	return append(dst, content...)
}

// Handle takes a datagram of the server. It returns the session at the end of
// the handshake, or reports that there is a new Flight. An error is final.
// If the session was resumed, the caller must send its LastFlight.
func (i *Initiator) Handle(datagram []byte) (session *Link, newFlight bool, err error) {
	before := i.sent
	for len(datagram) > 0 && session == nil {
		h, fragment, rest, malformed := dtlsrec.ParseHeader(datagram, 0)
		if malformed != nil {
			break
		}
		switch {
		case h.Epoch > 0 && i.link != nil:
			session, err = i.takeSealed(h, fragment, datagram[:len(datagram)-len(rest)])
		case h.Epoch == 0 && h.Type == dtlsrec.TypeAlert:
			err = refusal(fragment)
		case h.Epoch == 0 && h.Type == dtlsrec.TypeHandshake:
			err = i.takeMessages(fragment)
		}
		datagram = rest
		if err != nil {
			break
		}
	}
	return session, i.sent != before, err
}

func refusal(alert []byte) error {
	if a, err := dtlsrec.ParseAlert(alert); err == nil && a.Ends() {
		return fmt.Errorf("%w: %v", ErrRefused, a.Description)
	}
	return nil
}

// takeMessages handles the handshake messages of one record of epoch 0.
func (i *Initiator) takeMessages(record []byte) (err error) {
	for len(record) > 0 && i.link == nil {
		h, body, rest, malformed := dtlsrec.ParseHandshake(record)
		if malformed != nil {
			return nil
		}
		switch {
		case h.Type == dtlsrec.HelloVerifyRequest:
			err = i.takeCookie(body)
		case h.Sequence == i.expected:
			err = i.takeFragment(h, body)
		}
		record = rest
		if err != nil {
			return err
		}
	}
	return nil
}

// takeFragment adds what a fragment has beyond those before it, and handles the message once it is whole.
func (i *Initiator) takeFragment(h dtlsrec.Handshake, fragment []byte) error {
	if known := len(i.partial) - h.Offset; known >= 0 && known < len(fragment) {
		i.partial = append(i.partial, fragment[known:]...)
	}
	if len(i.partial) < h.Length {
		return nil
	}
	body := i.partial
	i.partial = nil
	h.Offset = 0
	h.Fragment = h.Length
	i.expected++
	i.transcript = append(h.Append(i.transcript), body...)
	return i.takeMessage(h.Type, body)
}

// takeCookie answers the first cookie. If that expires, the handshake times out.
func (i *Initiator) takeCookie(body []byte) error {
	if i.expected > 0 {
		return nil
	}
	var m handshake.MessageHelloVerifyRequest
	if err := m.Unmarshal(body); err != nil {
		return fmt.Errorf("secure: cannot read HelloVerifyRequest: %w", err)
	}
	i.expected = 1
	return i.sendHello(m.Cookie)
}

func (i *Initiator) takeMessage(t dtlsrec.HandshakeType, body []byte) error {
	if i.options.KeyPair != nil && t != dtlsrec.ServerHello {
		return i.takeECDHEMessage(t, body)
	}
	switch t {
	case dtlsrec.ServerHello:
		return i.takeHello(body)
	case dtlsrec.ServerKeyExchange: // an identity hint
		return nil
	case dtlsrec.ServerHelloDone:
		return i.sendIdentity()
	}
	return fmt.Errorf("secure: unexpected message type %d in a PSK handshake", t)
}

func (i *Initiator) sendHello(cookie []byte) error {
	m := handshake.MessageClientHello{
		Version: protocol.Version1_2, SessionID: i.options.Resume.sessionID(),
		Cookie: cookie, CompressionMethods: []*protocol.CompressionMethod{{}},
		Extensions: []extension.Extension{&extension.RenegotiationInfo{}, &extension.UseExtendedMasterSecret{Supported: true}},
	}
	m.Random.UnmarshalFixed(i.state.LocalRandom)
	for _, s := range i.options.Suites {
		m.CipherSuiteIDs = append(m.CipherSuiteIDs, uint16(s))
	}
	if i.options.KeyPair != nil {
		m.Extensions = append(m.Extensions, i.options.Trust.helloExtensions()...)
	}
	if !i.options.NoCID {
		m.Extensions = append(m.Extensions, &extension.ConnectionID{})
	}
	body, err := m.Marshal()
	i.transcript = nil
	i.clear = i.write(dtlsrec.ClientHello, body)
	return err
}

func (i *Initiator) takeHello(body []byte) error {
	var m handshake.MessageServerHello
	if err := m.Unmarshal(body); err != nil {
		return fmt.Errorf("secure: cannot read ServerHello: %w", err)
	}
	if suite := dtlsrec.Suite(*m.CipherSuiteID); !slices.Contains(i.options.Suites, suite) {
		return fmt.Errorf("secure: the server chose %v, which was not offered", suite)
	}
	i.state.RemoteRandom = m.Random.MarshalFixed()
	i.state.CipherSuiteID = *m.CipherSuiteID
	for _, e := range m.Extensions {
		switch e := e.(type) {
		case *extension.UseExtendedMasterSecret:
			i.extendedMaster = true
		case *extension.ConnectionID:
			i.state.RemoteConnectionID = bytes.Clone(e.CID)
		}
	}
	return i.takeSessionID(m.SessionID)
}

// sendIdentity derives the keys and makes the last flight (RFC 4279 section 2).
func (i *Initiator) sendIdentity() (err error) {
	identity := binary.BigEndian.AppendUint16(nil, uint16(len(i.options.Identity)))
	i.clear = i.write(dtlsrec.ClientKeyExchange, append(identity, i.options.Identity...))
	if i.state.MasterSecret, err = i.masterSecret(prf.PSKPreMasterSecret(i.options.Key)); err != nil {
		return err
	}
	return i.sendFinished()
}

func (i *Initiator) sendFinished() error {
	proof, err := prf.VerifyDataClient(i.state.MasterSecret, i.transcript, sha256.New)
	if err != nil {
		return err
	}
	i.finished = i.write(dtlsrec.Finished, proof)
	i.link, err = newLink(i.state, nil, i.options.Memory)
	return err
}

func (i *Initiator) masterSecret(premaster []byte) ([]byte, error) {
	if i.extendedMaster {
		sessionHash := sha256.Sum256(i.transcript)
		return prf.ExtendedMasterSecret(premaster, sessionHash[:], sha256.New)
	}
	return prf.MasterSecret(premaster, i.state.LocalRandom[:], i.state.RemoteRandom[:], sha256.New)
}

// takeSealed checks the server's Finished. It ignores records of older sessions.
func (i *Initiator) takeSealed(h dtlsrec.Header, fragment, record []byte) (*Link, error) {
	plaintext, t, err := i.link.open(h, fragment, record)
	switch {
	case err != nil || t == dtlsrec.TypeApplicationData:
		return nil, nil
	case t == dtlsrec.TypeAlert:
		return nil, refusal(plaintext)
	}
	_, proof, _, malformed := dtlsrec.ParseHandshake(plaintext)
	want, err := prf.VerifyDataServer(i.state.MasterSecret, i.transcript, sha256.New)
	if malformed != nil || err != nil || !bytes.Equal(proof, want) {
		return nil, errors.New("secure: the server's Finished message does not match the handshake")
	}
	if i.resumed {
		if err := i.finishResumption(plaintext); err != nil {
			return nil, err
		}
	}
	return i.link, nil
}

// write adds a message of ours to the transcript, and returns it.
func (i *Initiator) write(t dtlsrec.HandshakeType, body []byte) []byte {
	at := len(i.transcript)
	h := dtlsrec.Handshake{Type: t, Length: len(body), Fragment: len(body), Sequence: i.sent}
	i.sent++
	i.transcript = append(h.Append(i.transcript), body...)
	return i.transcript[at:]
}

package dtlsfront

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"

	"dormouse/codec/dtlsrec"

	"github.com/pion/dtls/v2/pkg/crypto/prf"
)

// The messages of a handshake with a pre-shared key (RFC 4279 section 2), and what is
// computed from them. Nothing here has state.

var (
	errWrongKey      = errors.New("dtlsfront: the client's Finished cannot be opened")
	errWrongFinished = errors.New("dtlsfront: the client saw other messages")
	errNoIdentity    = errors.New("dtlsfront: the ClientKeyExchange is malformed")
)

// Each side numbers its messages. Number 0 belongs to the exchange of the cookie.
const (
	serverHelloSequence = 1
	helloDoneSequence   = 2
	clientKeySequence   = 2
	finishedSequence    = 3
)

// message is a handshake message in one piece, which is the form that both sides hash.
func message(t dtlsrec.HandshakeType, sequence uint16, body []byte) []byte {
	h := dtlsrec.Handshake{Type: t, Length: len(body), Sequence: sequence, Fragment: len(body)}
	return append(h.Append(make([]byte, 0, dtlsrec.HandshakeHeaderLen+len(body))), body...)
}

var serverHelloDone = message(dtlsrec.ServerHelloDone, helloDoneSequence, nil)

// hellos are what both sides have said before the key comes in.
type hellos struct {
	client *clientHello
	random [32]byte // ours
	cid    []byte   // ours; nil: none is agreed on
}

// serverHello has no extension that the client did not offer (RFC 5246 section 7.4.1.4),
// and no session ID, because nothing is resumed.
func (h *hellos) serverHello() []byte {
	body := binary.BigEndian.AppendUint16(make([]byte, 0, 64), version12)
	body = append(append(body, h.random[:]...), 0)
	body = append(binary.BigEndian.AppendUint16(body, uint16(h.client.suite)), 0) // no compression

	var extensions []byte
	if h.client.renegotiation {
		extensions = appendExtension(extensions, extRenegotiation, 0)
	}
	if h.client.extendedMaster {
		extensions = appendExtension(extensions, extExtendedMaster)
	}
	if h.cid != nil {
		extensions = appendExtension(extensions, extConnectionID, append([]byte{byte(len(h.cid))}, h.cid...)...)
	}
	return message(dtlsrec.ServerHello, serverHelloSequence, appendVector(body, extensions))
}

func appendExtension(dst []byte, kind uint16, content ...byte) []byte {
	return appendVector(binary.BigEndian.AppendUint16(dst, kind), content)
}

func appendVector(dst, content []byte) []byte {
	return append(binary.BigEndian.AppendUint16(dst, uint16(len(content))), content...)
}

// flight answers the ClientHello. Its records are not numbered yet.
func (h *hellos) flight() []byte {
	return append(plain(dtlsrec.TypeHandshake, 0, h.serverHello()), plain(dtlsrec.TypeHandshake, 0, serverHelloDone)...)
}

// peerCID is what our records carry. The client's wish counts only if we answered it (RFC
// 9146 section 3).
func (h *hellos) peerCID() []byte {
	if h.cid == nil {
		return nil
	}
	return h.client.cid
}

// identityOf reads a whole ClientKeyExchange.
func identityOf(keyExchange []byte) ([]byte, error) {
	r := reader{rest: keyExchange[dtlsrec.HandshakeHeaderLen:]}
	identity := r.vector(2)
	if r.bad {
		return nil, errNoIdentity
	}
	return identity, nil
}

// agreement is what a client has proven by its Finished.
type agreement struct {
	secrets  dtlsrec.Secrets // derived
	cipher   *dtlsrec.Cipher
	received uint64 // number of the record of its Finished
	finished []byte // ours: record 0 of epoch 1
}

// agree checks the record with the client's Finished against the key and all messages
// before it. Whoever changed one of them on its way is noticed here.
func (h *hellos) agree(psk, keyExchange, record []byte) (*agreement, error) {
	transcript := slices.Concat(h.client.message, h.serverHello(), serverHelloDone, keyExchange)
	master := h.masterSecret(psk, transcript)
	secrets, err := dtlsrec.Secrets{Suite: h.client.suite, Master: master, ClientRandom: h.client.random, ServerRandom: h.random}.Derive()
	if err != nil {
		return nil, err
	}
	cipher, err := dtlsrec.NewCipher(secrets, true)
	if err != nil {
		return nil, err
	}
	header, fragment, _, err := dtlsrec.ParseHeader(record, len(h.cid))
	if err != nil {
		return nil, err
	}
	theirs, contentType, err := cipher.Open(nil, header, fragment)
	if err != nil {
		return nil, errWrongKey
	}
	proofs := dtlsrec.NewPRF(master)
	if contentType != dtlsrec.TypeHandshake || !hmac.Equal(theirs, finishedMessage(proofs, "client finished", transcript)) {
		return nil, errWrongFinished
	}
	ours := finishedMessage(proofs, "server finished", append(transcript, theirs...))
	return &agreement{secrets, cipher, header.Sequence, cipher.Seal(nil, dtlsrec.TypeHandshake, 1, 0, h.peerCID(), ours)}, nil
}

// Bytes of the master secret, and of a Finished (RFC 5246 section 7.4.9).
const masterLen, verifyLen = 48, 12

func finishedMessage(master dtlsrec.PRF, label string, transcript []byte) []byte {
	sum := sha256.Sum256(transcript)
	return message(dtlsrec.Finished, finishedSequence, master.Expand(verifyLen, label, sum[:]))
}

// masterSecret is that of RFC 7627 section 4, or else of RFC 5246 section 8.1.
func (h *hellos) masterSecret(psk, transcript []byte) []byte {
	premaster := dtlsrec.NewPRF(prf.PSKPreMasterSecret(psk))
	if !h.client.extendedMaster {
		return premaster.Expand(masterLen, "master secret", h.client.random[:], h.random[:])
	}
	sum := sha256.Sum256(transcript)
	return premaster.Expand(masterLen, "extended master secret", sum[:])
}

// flight is the last one. Its ChangeCipherSpec is not numbered yet.
func (a *agreement) flight() []byte {
	return append(plain(dtlsrec.TypeChangeCipherSpec, 0, []byte{1}), a.finished...)
}

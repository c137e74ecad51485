package dtlsfront

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"dormouse/codec/dtlsrec"
)

const (
	// maxKeyExchange is for identities of up to 1 kB; 128 bytes must be possible
	// (RFC 4279 section 5.3).
	maxKeyExchange = 2 + 1024
	// maxCertificate is for the client's whole chain, in bytes.
	maxCertificate = 8192
	// maxCertificateVerify has room for a signature of RSA, so that such a client learns why it is refused.
	maxCertificateVerify = 4 + 1024

	// A Finished has at most verifyLen fragments. CBC may pad each by 256 bytes.
	maxSealedRecords = verifyLen
	maxSealedRecord  = 512
)

var errTooLong = errors.New("dtlsfront: a message of the client is too long")

// expected is a message that a client must send before its ChangeCipherSpec.
type expected struct {
	kind    dtlsrec.HandshakeType
	longest int
	tooLong error
}

// The order of the client's messages with a pre-shared key (RFC 4279 section 2), and with a
// certificate or raw key (RFC 8422 section 2). None of them is optional.
var (
	pskMessages   = []expected{{dtlsrec.ClientKeyExchange, maxKeyExchange, errTooLong}}
	ecdsaMessages = []expected{
		{dtlsrec.Certificate, maxCertificate, fmt.Errorf("%w: the chain is longer than %d bytes", ErrBadCertificate, maxCertificate)},
		{dtlsrec.ClientKeyExchange, maxKeyExchange, errTooLong},
		{dtlsrec.CertificateVerify, maxCertificateVerify, errTooLong},
	}
)

// clientFlight collects what a client answers to our hello, in whatever order it comes.
type clientFlight struct {
	expected []expected
	first    uint16   // the number of the first message
	messages [][]byte // one for each expected; nil until it is whole, and then it stays
	partials []partial
	begun    bool     // a fragment has come: the client has our whole flight
	changed  bool     // the ChangeCipherSpec has come
	sealed   [][]byte // the newest records of epoch 1 that nobody has tried to open
}

func newClientFlight(h *hellos) *clientFlight {
	c := &clientFlight{expected: pskMessages, first: h.client.sequence + 1}
	if h.suite.ECDSA() {
		c.expected = ecdsaMessages
	}
	c.messages, c.partials = make([][]byte, len(c.expected)), make([]partial, len(c.expected))
	return c
}

// addRecord takes the fragments that a record of epoch 0 has. It passes over those of
// messages that are not expected under their number. An error ends the handshake.
func (c *clientFlight) addRecord(record []byte) error {
	for len(record) > 0 {
		m, fragment, rest, malformed := dtlsrec.ParseHandshake(record)
		if malformed != nil {
			break
		}
		record = rest
		i := int(m.Sequence - c.first)
		if i >= len(c.expected) || c.messages[i] != nil {
			continue
		}
		switch e := c.expected[i]; {
		case e.kind == dtlsrec.Certificate && isNoCertificate(m):
			return errNoCertificate
		case m.Type != e.kind:
		case m.Length > e.longest:
			return e.tooLong
		default:
			c.begun = true
			c.messages[i] = c.partials[i].add(m, fragment)
		}
	}
	return nil
}

// isNoCertificate reports that the message in the place of the Certificate is an empty one, or
// the one behind it. Such a client will send no CertificateVerify to wait for.
func isNoCertificate(m dtlsrec.Handshake) bool {
	return m.Type == dtlsrec.ClientKeyExchange || m.Type == dtlsrec.Certificate && m.Length <= 3
}

// addSealed keeps a record of epoch 1 until there are keys to open it.
func (c *clientFlight) addSealed(record []byte) {
	if len(record) > maxSealedRecord {
		return
	}
	if len(c.sealed) == maxSealedRecords {
		c.sealed = slices.Delete(c.sealed, 0, 1)
	}
	c.sealed = append(c.sealed, bytes.Clone(record))
}

// ready reports that all has come that is sent in the clear, and something sealed.
func (c *clientFlight) ready() bool {
	return c.changed && len(c.sealed) > 0 && !slices.ContainsFunc(c.messages, func(m []byte) bool { return m == nil })
}

// body is that of the expected message of a kind, which is whole.
func (c *clientFlight) body(kind dtlsrec.HandshakeType) []byte {
	i := slices.IndexFunc(c.expected, func(e expected) bool { return e.kind == kind })
	return c.messages[i][dtlsrec.HandshakeHeaderLen:]
}

// finishedSequence is the number of the client's Finished.
func (c *clientFlight) finishedSequence() uint16 { return c.first + uint16(len(c.expected)) }

package dtls

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"dormouse/codec/dtlsrec"
)

const (
	// maxKeyExchange is the maximum length of a ClientKeyExchange body, in bytes. It allows PSK
	// identities of up to 1 kB; RFC 4279 section 5.3 requires support for 128 bytes.
	maxKeyExchange = 2 + 1024
	// maxCertificate is the maximum size of the client's whole certificate chain, in bytes.
	maxCertificate = 8192
	// maxCertificateVerify is the maximum length of a CertificateVerify body, in bytes. It is large
	// enough for an RSA signature, so that a client with an RSA key learns why it is rejected.
	maxCertificateVerify = 4 + 1024

	// These constants limit how many encrypted records are buffered for the client's Finished message, and
	// how large each may be. They allow for the worst case: one record for each of the message's verifyLen
	// bytes, each with 256 bytes of CBC padding.
	maxSealedRecords = verifyLen
	maxSealedRecord  = 512
)

var errTooLong = errors.New("a handshake message from the client is too long")

// expected describes a handshake message that a client must send before its ChangeCipherSpec: the
// message type, its maximum length, and the error for a longer message.
type expected struct {
	kind    dtlsrec.HandshakeType
	longest int
	tooLong error
}

// These lists give the order of the client's messages with a pre-shared key (RFC 4279 section 2), and
// with a certificate or raw public key (RFC 8422 section 2). All listed messages are mandatory.
var (
	pskMessages   = []expected{{dtlsrec.ClientKeyExchange, maxKeyExchange, errTooLong}}
	ecdsaMessages = []expected{
		{dtlsrec.Certificate, maxCertificate, fmt.Errorf("%w: the certificate chain is longer than %d bytes", ErrBadCertificate, maxCertificate)},
		{dtlsrec.ClientKeyExchange, maxKeyExchange, errTooLong},
		{dtlsrec.CertificateVerify, maxCertificateVerify, errTooLong},
	}
)

// clientFlight collects the handshake messages that a client sends in response to the server's hello
// flight. The messages and their fragments may arrive in any order.
type clientFlight struct {
	expected []expected
	first    uint16   // the sequence number of the first message
	messages [][]byte // one for each expected message; nil until complete, then unchanged
	partials []partial
	begun    bool     // a fragment has arrived, so the client has the server's whole flight
	changed  bool     // the ChangeCipherSpec has arrived
	sealed   [][]byte // the newest encrypted (epoch 1) records, not yet tried for decryption
}

func newClientFlight(h *hellos) *clientFlight {
	c := &clientFlight{expected: pskMessages, first: h.client.sequence + 1}
	if h.suite.ECDSA() {
		c.expected = ecdsaMessages
	}
	c.messages = make([][]byte, len(c.expected))
	c.partials = make([]partial, len(c.expected))
	return c
}

// addRecord adds the handshake fragments in an unencrypted (epoch 0) record to the flight. It ignores
// fragments whose message type is not expected at their sequence number. An error means that the
// handshake must be aborted.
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

// isNoCertificate reports whether the message that arrived in the position of the Certificate shows
// that the client has no certificate. That is the case for an empty Certificate or a ClientKeyExchange.
// Such a client will not send a CertificateVerify, so the server must not wait for one.
func isNoCertificate(m dtlsrec.Handshake) bool {
	return m.Type == dtlsrec.ClientKeyExchange || m.Type == dtlsrec.Certificate && m.Length <= 3
}

// addSealed buffers an encrypted (epoch 1) record until the keys to decrypt it are available. It
// ignores oversized records, and drops the oldest record if the buffer is full.
func (c *clientFlight) addSealed(record []byte) {
	if len(record) > maxSealedRecord {
		return
	}
	if len(c.sealed) == maxSealedRecords {
		c.sealed = slices.Delete(c.sealed, 0, 1)
	}
	c.sealed = append(c.sealed, bytes.Clone(record))
}

// ready reports whether the client's flight can be verified: all unencrypted messages, the
// ChangeCipherSpec and at least one encrypted record have arrived.
func (c *clientFlight) ready() bool {
	return c.changed && len(c.sealed) > 0 && !slices.ContainsFunc(c.messages, func(m []byte) bool { return m == nil })
}

// body returns the body of the client's message of the given type, without the handshake header. The
// message must be an expected one and must be complete.
func (c *clientFlight) body(kind dtlsrec.HandshakeType) []byte {
	i := slices.IndexFunc(c.expected, func(e expected) bool { return e.kind == kind })
	return c.messages[i][dtlsrec.HandshakeHeaderLen:]
}

// finishedSequence returns the handshake sequence number that the client's Finished message must have.
func (c *clientFlight) finishedSequence() uint16 { return c.first + uint16(len(c.expected)) }

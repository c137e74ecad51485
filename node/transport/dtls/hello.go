package dtls

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"

	"dormouse/codec/dtlsrec"
)

const version12 = 0xfefd

var errNoHello = errors.New("the message is not a valid ClientHello")

// clientHello is what a client asks for (RFC 5246 section 7.4.1.2, RFC 6347
// section 4.2.1):
//
//	version(2) random(32) session_id<0..32> cookie<0..255> cipher_suites<2..>
//	compression_methods<1..> extensions<0..>
//
// All slices alias the datagram.
type clientHello struct {
	record   uint64 // sequence number of its record
	sequence uint16 // of the message: how many HelloVerifyRequests the client has followed
	message  []byte // with its header: what the client hashes

	isFragmented bool // it has come in several records

	version uint16
	random  [32]byte
	cookie  []byte

	sessionID []byte // of the session that the client wants to resume; empty for none
	suites    []byte // all that it offers; after clone, only if there is a sessionID

	// beforeCookie and afterCookie are what a client must not change when it
	// repeats its hello with the cookie: version to session ID, and cipher
	// suites to compression methods.
	beforeCookie, afterCookie []byte

	suite          dtlsrec.Suite // the first with a pre-shared key that is ours too; 0: none
	uncompressed   bool
	extendedMaster bool   // RFC 7627
	renegotiation  bool   // RFC 5746, by extension or by cipher suite
	renegotiates   bool   // its extension names a handshake before this one
	hasCID         bool   // RFC 9146
	cid            []byte // what our records shall carry, perhaps nothing
	ecdsa          ecdsaOffer
	limit          limitOffer
}

const (
	extExtendedMaster = 23
	extConnectionID   = 54
	extRenegotiation  = 0xff01
	suiteRenegotiate  = 0x00ff // TLS_EMPTY_RENEGOTIATION_INFO_SCSV
)

// parseHello reads the ClientHello of a record, of which it must be the whole.
func parseHello(h dtlsrec.Header, fragment []byte) (c clientHello, err error) {
	m, body, rest, err := dtlsrec.ParseHandshake(fragment)
	if err != nil || m.Type != dtlsrec.ClientHello || len(rest) != 0 || !m.Whole() {
		return c, errNoHello
	}
	c = clientHello{record: h.Sequence, sequence: m.Sequence, message: fragment}
	r := reader{rest: body}
	c.version = uint16(r.uint(2))
	copy(c.random[:], r.take(32))
	c.sessionID = r.vector(1)
	c.beforeCookie = body[:len(body)-len(r.rest)]
	c.cookie = r.vector(1)
	after := r.rest
	suites, methods := r.vector(2), r.vector(1)
	c.afterCookie = after[:len(after)-len(r.rest)]
	if r.bad || len(suites) < 2 || len(suites)%2 != 0 {
		return c, errNoHello
	}
	c.uncompressed = bytes.IndexByte(methods, 0) >= 0
	c.suites = suites
	c.chooseSuite(suites)
	if len(r.rest) > 0 && !c.parseExtensions(&r) {
		return c, errNoHello
	}
	return c, nil
}

// offers12 reports that the client's highest version is DTLS 1.2 or a later one. Later ones
// have lower numbers.
func (c *clientHello) offers12() bool { return c.version>>8 == version12>>8 && c.version <= version12 }

// agreedSuite is 0 if there is none. It is chosen before the device is known, so a client
// that offers both kinds gets a pre-shared key: it would not offer that without having one.
func (c *clientHello) agreedSuite() dtlsrec.Suite {
	if c.suite != 0 || c.ecdsa.unusable {
		return c.suite
	}
	return c.ecdsa.suite
}

// chooseSuite takes the client's first of each kind.
func (c *clientHello) chooseSuite(suites []byte) {
	for ; len(suites) > 0; suites = suites[2:] {
		id := binary.BigEndian.Uint16(suites)
		if id == suiteRenegotiate {
			c.renegotiation = true
		}
		switch s := dtlsrec.Suite(id); {
		case s.ECDSA():
			c.ecdsa.suite = cmp.Or(c.ecdsa.suite, s)
		case s.Known():
			c.suite = cmp.Or(c.suite, s)
		}
	}
}

// parseExtensions reads those that matter here. A second one of a kind is an
// error (RFC 5246 section 7.4.1.4).
func (c *clientHello) parseExtensions(r *reader) bool {
	all := reader{rest: r.vector(2)}
	if r.bad || len(r.rest) != 0 {
		return false
	}
	var seenRenegotiation bool
	for len(all.rest) > 0 && !all.bad {
		kind, e := all.uint(2), reader{rest: all.vector(2)}
		switch kind {
		case extExtendedMaster:
			e.bad = e.bad || c.extendedMaster
			c.extendedMaster = true
		case extConnectionID:
			e.bad = e.bad || c.hasCID
			c.hasCID, c.cid = true, e.vector(1)
		case extRenegotiation:
			e.bad = e.bad || seenRenegotiation
			c.renegotiation, c.renegotiates, seenRenegotiation = true, len(e.vector(1)) != 0, true
		default:
			c.ecdsa.parseExtension(kind, e)
			c.limit.parseExtension(kind, e)
			continue
		}
		if e.bad || len(e.rest) != 0 {
			return false
		}
	}
	return !all.bad
}

// reader cuts fields off a message. After the first that is not there all are
// empty and bad is true.
type reader struct {
	rest []byte
	bad  bool
}

func (r *reader) take(n int) []byte {
	if r.bad || n > len(r.rest) {
		r.bad = true
		return nil
	}
	field := r.rest[:n:n]
	r.rest = r.rest[n:]
	return field
}

func (r *reader) uint(size int) (v int) {
	for _, b := range r.take(size) {
		v = v<<8 | int(b)
	}
	return v
}

// vector is a field behind its length, which has size bytes.
func (r *reader) vector(size int) []byte { return r.take(r.uint(size)) }

// clone is c without the datagram, and without what is needed no more.
func (c *clientHello) clone() *clientHello {
	own := *c
	own.message, own.cid = bytes.Clone(c.message), bytes.Clone(c.cid)
	own.cookie, own.beforeCookie, own.afterCookie, own.sessionID, own.suites = nil, nil, nil, nil, nil
	if len(c.sessionID) > 0 {
		own.sessionID, own.suites = bytes.Clone(c.sessionID), bytes.Clone(c.suites)
	}
	return &own
}

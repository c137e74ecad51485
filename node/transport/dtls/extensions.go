package dtls

import (
	"bytes"
	"encoding/binary"

	"dormouse/codec/dtlsrec"
)

const (
	extServerName      = 0  // RFC 6066 section 3
	extFragmentLength  = 1  // RFC 6066 section 4
	extGroups          = 10 // RFC 8422 section 5.1.1
	extPointFormats    = 11 // RFC 8422 section 5.1.2
	extSignatures      = 13 // RFC 5246 section 7.4.1.4.1
	extClientType      = 19 // RFC 7250 section 3
	extServerType      = 20 // RFC 7250 section 3
	extRecordSizeLimit = 28 // RFC 8449 section 4

	groupP256         = 23
	pointUncompressed = 0
	ecdsaSHA256       = 0x0403
	typeX509          = 0
	typeRawKey        = 2
	minRecordSize     = 64
)

// ecdsaOffer holds the parts of a ClientHello that concern a handshake with certificates or raw public
// keys.
type ecdsaOffer struct {
	suite      dtlsrec.Suite // the client's first suite that the server supports; 0 if there is none
	unusable   bool          // an extension is malformed, or excludes everything the server supports
	serverName string
	hasPoints  bool
	// client and server specify whether each side authenticates with a certificate or a raw public key.
	client, server certificateType
}

// certificateType is the result of parsing a client's certificate type extension (RFC 7250). value is
// the first type in the client's list that the server supports.
type certificateType struct {
	asked bool // the client has sent the extension
	raw   bool // the list includes raw public keys, at any position
	value byte
}

// parseExtension updates the offer from one ClientHello extension, and ignores extensions that do not
// concern ECDSA. An invalid extension only marks the offer as unusable, so the client can still use a
// pre-shared key.
func (o *ecdsaOffer) parseExtension(kind int, e reader) {
	usable := true
	switch kind {
	case extServerName:
		names := reader{rest: e.vector(2)}
		if hostName := names.uint(1) == 0; hostName {
			o.serverName = string(names.vector(2))
		}
		return
	case extGroups:
		usable = containsUint16(e.vector(2), groupP256)
	case extSignatures:
		usable = containsUint16(e.vector(2), ecdsaSHA256)
	case extPointFormats:
		o.hasPoints = true
		usable = bytes.IndexByte(e.vector(1), pointUncompressed) >= 0
	case extClientType:
		o.client, usable = chooseType(e.vector(1))
	case extServerType:
		o.server, usable = chooseType(e.vector(1))
	default:
		return
	}
	o.unusable = o.unusable || !usable || len(e.rest) != 0
}

func chooseType(list []byte) (t certificateType, found bool) {
	for _, value := range list {
		if value == typeX509 || value == typeRawKey {
			return certificateType{true, bytes.IndexByte(list, typeRawKey) >= 0, value}, true
		}
	}
	return t, false
}

// serverCertificateType returns the certificate type (X.509 or raw public key) with which the server authenticates itself.
// Normally the client's order of preference decides. However, a client that authenticates with a raw public
// key gets a raw public key whenever it accepts one, because such a client knows the server's key but no CA.
// This matters for libcoap's client, which lists X.509 first even then.
func (o *ecdsaOffer) serverCertificateType() byte {
	if o.client.value == typeRawKey && o.server.raw {
		return typeRawKey
	}
	return o.server.value
}

func containsUint16(list []byte, wanted uint16) bool {
	for ; len(list) >= 2; list = list[2:] {
		if binary.BigEndian.Uint16(list) == wanted {
			return true
		}
	}
	return false
}

// appendAnswers appends the ServerHello extensions that respond to the client's ECDSA offer. The server
// name extension gets no response, because pion's client cannot parse the empty extension of RFC 6066,
// and other clients do not require it.
func (o *ecdsaOffer) appendAnswers(dst []byte) []byte {
	if o.hasPoints {
		dst = appendExtension(dst, extPointFormats, 1, pointUncompressed)
	}
	if o.client.asked {
		dst = appendExtension(dst, extClientType, o.client.value)
	}
	if o.server.asked {
		dst = appendExtension(dst, extServerType, o.serverCertificateType())
	}
	return dst
}

// limitOffer holds the maximum record size that the client requested in its hello. Values that the RFCs
// do not allow are ignored.
type limitOffer struct {
	fragmentCode byte // the max_fragment_length code, 1 to 4; 0 if absent
	recordSize   int  // the record_size_limit in bytes; 0 if absent
}

func (o *limitOffer) parseExtension(kind int, e reader) {
	switch {
	case kind == extFragmentLength && len(e.rest) == 1 && e.rest[0] <= 4:
		o.fragmentCode = e.rest[0]
	case kind == extRecordSizeLimit && len(e.rest) == 2:
		if size := e.uint(2); size >= minRecordSize {
			o.recordSize = size
		}
	}
}

// limit returns the maximum number of plaintext bytes in a record, or 0 if only the standard DTLS limit
// applies. record_size_limit takes precedence over max_fragment_length (RFC 8449 section 5).
func (o limitOffer) limit() int {
	switch {
	case o.recordSize >= dtlsrec.MaxPlaintext:
		return 0
	case o.recordSize > 0:
		return o.recordSize
	case o.fragmentCode > 0:
		return 256 << o.fragmentCode
	}
	return 0
}

// appendAnswer appends the ServerHello extension that accepts the client's record size limit, if there
// is one. The server does not request a lower limit for the records that it receives.
func (o limitOffer) appendAnswer(dst []byte) []byte {
	switch {
	case o.limit() == 0:
		return dst
	case o.recordSize > 0:
		return appendExtension(dst, extRecordSizeLimit, dtlsrec.MaxPlaintext>>8, dtlsrec.MaxPlaintext&0xff)
	}
	return appendExtension(dst, extFragmentLength, o.fragmentCode)
}

func appendExtension(dst []byte, kind uint16, content ...byte) []byte {
	return appendVector(binary.BigEndian.AppendUint16(dst, kind), content)
}

func appendVector(dst, content []byte) []byte {
	return append(binary.BigEndian.AppendUint16(dst, uint16(len(content))), content...)
}

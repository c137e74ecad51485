package dtlsfront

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

// ecdsaOffer is what a hello says about a handshake with certificates or raw keys.
type ecdsaOffer struct {
	suite      dtlsrec.Suite // the first that is ours too; 0: none
	unusable   bool          // an extension is malformed, or excludes all that we can do
	serverName string
	hasPoints  bool
	// client and server say how each side proves itself.
	client, server certificateType
}

// certificateType is the first type of the client's list that we know.
type certificateType struct {
	asked bool // the client has sent the extension
	raw   bool // the list has raw keys, in whatever place
	value byte
}

// parseExtension reads an extension if it concerns the offer. A fault in it does not keep
// the client from using a pre-shared key.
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
		o.hasPoints, usable = true, bytes.IndexByte(e.vector(1), pointUncompressed) >= 0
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

// ourType answers a raw key with a raw key if the client takes one. Such a client knows our
// key and no CA, although libcoap's names certificates first.
func (o *ecdsaOffer) ourType() byte {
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

// appendAnswers appends our extensions. The server name gets none: pion's client cannot
// parse the empty one of RFC 6066, and other clients do not miss it.
func (o *ecdsaOffer) appendAnswers(dst []byte) []byte {
	if o.hasPoints {
		dst = appendExtension(dst, extPointFormats, 1, pointUncompressed)
	}
	if o.client.asked {
		dst = appendExtension(dst, extClientType, o.client.value)
	}
	if o.server.asked {
		dst = appendExtension(dst, extServerType, o.ourType())
	}
	return dst
}

// limitOffer is how long the client wants our records to be at most. Values that the RFCs
// do not allow are not agreed on.
type limitOffer struct {
	fragmentCode byte // of max_fragment_length, 1 to 4; 0: none
	recordSize   int  // of record_size_limit; 0: none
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

// limit returns the most plaintext in a record, or 0 if that of DTLS itself holds.
// record_size_limit goes before max_fragment_length (RFC 8449 section 5).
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

// appendAnswer agrees on the limit. We ask for none ourselves.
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

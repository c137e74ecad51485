package firmware

import (
	"encoding/base64"
	"encoding/binary"

	"dormouse/codec/ids"
)

// Token is the right to download the image of one job: the handle of the
// endpoint, by which any node finds the job, and 96 random bits.
type Token [16]byte

var tokenText = base64.RawURLEncoding.Strict()

// NewToken makes a token for an endpoint. random must be unpredictable.
func NewToken(e ids.Endpoint, random func() uint32) (t Token) {
	binary.BigEndian.PutUint32(t[:], e.Handle())
	for i := 4; i < len(t); i += 4 {
		binary.BigEndian.PutUint32(t[i:], random())
	}
	return t
}

// ParseToken reads what String wrote.
func ParseToken(s string) (t Token, ok bool) {
	if len(s) != tokenText.EncodedLen(len(t)) {
		return t, false
	}
	n, err := tokenText.Decode(t[:], []byte(s))
	return t, err == nil && n == len(t)
}

// String is 22 characters that need no escape in a URL.
func (t Token) String() string { return tokenText.EncodeToString(t[:]) }

// Handle is that of the endpoint.
func (t Token) Handle() uint32 { return binary.BigEndian.Uint32(t[:]) }

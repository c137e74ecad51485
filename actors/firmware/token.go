package firmware

import (
	"encoding/base64"
	"encoding/binary"

	"dormouse/codec/ids"
)

// Token is the secret that authorizes the download of one job's firmware image. Its first 32 bits identify the device,
// so that any node can find the job. The other 96 bits are random.
type Token [16]byte

var tokenText = base64.RawURLEncoding.Strict()

// NewToken returns a new download token for an endpoint. The values of random must be unpredictable.
func NewToken(e ids.Endpoint, random func() uint32) (t Token) {
	binary.BigEndian.PutUint32(t[:], e.Handle())
	for i := 4; i < len(t); i += 4 {
		binary.BigEndian.PutUint32(t[i:], random())
	}
	return t
}

// ParseToken decodes a token that Token.String encoded. ok is false if s is malformed.
func ParseToken(s string) (t Token, ok bool) {
	if len(s) != tokenText.EncodedLen(len(t)) {
		return t, false
	}
	n, err := tokenText.Decode(t[:], []byte(s))
	return t, err == nil && n == len(t)
}

// String returns the token as 22 characters that need no escaping in a URL.
func (t Token) String() string { return tokenText.EncodeToString(t[:]) }

// Handle returns the 32-bit short ID of the device to which the token was issued (see [ids.Endpoint.Handle]).
func (t Token) Handle() uint32 { return binary.BigEndian.Uint32(t[:]) }

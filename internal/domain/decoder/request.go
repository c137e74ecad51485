package decoder

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/jsontext"
	"dormouse/codec/lwm2m"
)

// Request asks a decoder service to decode one resource value of a device.
type Request struct {
	Device  ids.Object
	Path    lwm2m.Path
	Service string // the decoder's name
	Value   []byte
}

// Append appends the JSON body of the HTTP request to dst. The value is encoded in hexadecimal.
func (r *Request) Append(dst []byte) []byte {
	dst = jsontext.AppendString(append(dst, `{"args":{"resourcePath":`...), r.Path.String())
	dst = jsontext.AppendString(append(dst, `},"sourceDeviceId":`...), r.Device.String())
	dst = jsontext.AppendString(append(dst, `,"serviceKey":`...), r.Service)
	dst = hex.AppendEncode(append(dst, `,"value":"`...), r.Value)
	return append(dst, `","status":"IN_PROGRESS"}`...)
}

// The HTTP headers of a decoder request, as defined by the Standard Webhooks specification 1.0. The ID
// stays the same when a request is retried.
const (
	HeaderID        = "webhook-id"
	HeaderTime      = "webhook-timestamp" // Unix seconds
	HeaderSignature = "webhook-signature"
)

// secretPrefix marks a signing secret whose remaining characters are the base64-encoded key.
const secretPrefix = "whsec_"

// KeyOf returns the signing key for a secret. If the secret is "whsec_" followed by valid base64, the
// key is the decoded bytes. Otherwise the key is the secret's text.
func KeyOf(secret string) []byte {
	if encoded, ok := strings.CutPrefix(secret, secretPrefix); ok {
		if key, err := base64.StdEncoding.DecodeString(encoded); err == nil && len(key) > 0 {
			return key
		}
	}
	return []byte(secret)
}

// Sign returns the value for the HeaderSignature header: "v1," followed by the base64-encoded
// HMAC-SHA256 of the request's ID, time and body.
func Sign(key []byte, id string, at time.Time, body []byte) string {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(id + "." + strconv.FormatInt(at.Unix(), 10) + "."))
	mac.Write(body)
	return "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

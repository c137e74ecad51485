package platform

import (
	"cmp"
	"encoding/hex"
	"time"

	"dormouse/codec/query"
)

// Bounds of credentials, in bytes. Every client must manage identities of 128
// and keys of 64 (RFC 4279, section 5.3); ours are the larger bounds.
const (
	MaxIdentity = 512
	MaxKey      = 256
)

// Credentials are what is shown of an endpoint's pre-shared key: never the key.
type Credentials struct {
	Endpoint string    `json:"endpoint"` // name
	Identity string    `json:"identity"` // bytes that are no UTF-8 are shown as U+FFFD
	Updated  time.Time `json:"updated"`
}

// CredentialsPath is where the credentials of endpoints are found.
const CredentialsPath = "/service/lwm2m-agent/credentials"

// CredentialsAddress is where those of one endpoint are.
func CredentialsAddress(endpoint string) string {
	return CredentialsPath + "/" + segment(endpoint)
}

const (
	endpointName = "endpointId"
	identityName = "lwm2mPskId"
	keyName      = "lwm2mPskKey"
)

// CredentialsJSON is the form in which the API shows credentials. It never has the key.
type CredentialsJSON struct {
	Endpoint string    `json:"endpointId"`
	Identity string    `json:"lwm2mPskId"`
	Updated  Timestamp `json:"lastUpdated,omitzero"`
}

// JSON returns the credentials as the API shows them.
func (c *Credentials) JSON() CredentialsJSON {
	return CredentialsJSON{c.Endpoint, c.Identity, Timestamp{c.Updated}}
}

// NewCredentialsJSON is the request that sets a pre-shared key.
type NewCredentialsJSON struct {
	Endpoint string `json:"endpointId,omitempty"` // may be omitted if the URL has it
	Identity string `json:"lwm2mPskId,omitempty"` // may be omitted in a rotation
	Key      string `json:"lwm2mPskKey"`          // in hexadecimal
}

// NewCredentials are those that an endpoint is to have.
type NewCredentials struct {
	Endpoint string `json:"endpoint"` // as the parameter ep of a Register: 1 to query.MaxEndpoint bytes of UTF-8
	Identity string `json:"identity"` // 1 to MaxIdentity bytes of UTF-8
	Key      []byte `json:"key"`      // 1 to MaxKey bytes
}

// ParseNewCredentials reads the body of a POST, or that of a PUT to the address
// of an endpoint, which the body need not name again. Other members are passed
// over. Errors name the member that is wrong, and never quote the key.
func ParseNewCredentials(body []byte, endpoint string) (NewCredentials, error) {
	r := newReader(body)
	n := NewCredentials{Endpoint: r.text(endpointName), Identity: r.text(identityName)}
	key := r.text(keyName)
	switch {
	case r.err != nil:
		return NewCredentials{}, r.err
	case endpoint != "" && n.Endpoint == "":
		n.Endpoint = endpoint
	case endpoint != "" && n.Endpoint != endpoint:
		return NewCredentials{}, wrongShape("%s %q in the body does not match %q in the URL", Field(endpointName), n.Endpoint, endpoint)
	}
	var err error
	n.Key, err = ParseKey(key)
	if err := cmp.Or(bounded(endpointName, n.Endpoint, query.MaxEndpoint), bounded(identityName, n.Identity, MaxIdentity), err,
		r.fragments.Only(endpointName, identityName, keyName, "lastUpdated", "id", "self")); err != nil {
		return NewCredentials{}, err
	}
	return n, nil
}

func bounded(name, text string, most int) error {
	if text == "" || len(text) > most {
		m := Messagef("%s has %d bytes, but must have 1 to %d", Field(name), len(text), most)
		if text == "" {
			m.Code = EmptyField
		}
		return m.OfKind(ErrShape)
	}
	return nil
}

// ParseKey reads a pre-shared key of 1 to MaxKey bytes in hex digits of either
// case. ErrShape says what is wrong, and nothing of the key.
func ParseKey(digits string) ([]byte, error) {
	if len(digits) == 0 || len(digits) > 2*MaxKey || len(digits)%2 != 0 {
		return nil, wrongShape("%s has %d hex digits, "+
			"but must have an even number of digits from 2 to %d", Field(keyName), len(digits), 2*MaxKey)
	}
	key, err := hex.DecodeString(digits)
	if err != nil { // whose text quotes a digit
		return nil, wrongShape("%s must contain only hex digits", Field(keyName))
	}
	return key, nil
}

// Append appends the body of a POST.
func (n NewCredentials) Append(dst []byte) []byte {
	return append(dst, Encode(NewCredentialsJSON{n.Endpoint, n.Identity, hex.EncodeToString(n.Key)})...)
}

package secure

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/codec/dtlsrec"
)

// ErrOptions is returned by Handshake for options that make no session.
var ErrOptions = errors.New("secure: invalid DTLS options")

// Options of Handshake. Identity and Key are needed, or KeyPair and Trust.
type Options struct {
	Identity string // of the pre-shared key, 1 to 65535 bytes (RFC 4279 section 2)
	Key      []byte // the pre-shared key

	// KeyPair is used in place of a pre-shared key, and Suites then name the ciphers of the
	// ECDHE_ECDSA suites. CBCSHA256 needs an Initiator, because pion lacks that suite.
	KeyPair *KeyPair
	Trust   Trust

	// Suites are offered in this order; nil: CCM8, which LwM2M demands of all
	// (OMA Transport section 5.2.8). CBCSHA256 needs NoCID: pion computes its MAC
	// otherwise than RFC 9146 section 5.1.
	Suites []dtlsrec.Suite

	// NoCID: no Connection ID is offered, and the session hangs on the address.
	NoCID bool
	// CIDLength is that of the Connection ID that the server is to send to us,
	// 0 to 255 bytes; 0: none, as clients do that have one session (RFC 9146
	// section 3). It does not say what we send: the server does.
	CIDLength int

	// Resume is the session that an Initiator or HandshakeOrResume offers to resume. With nil or
	// the zero value, the handshake is a full one. Handshake ignores it.
	Resume *Resumable

	// Interval is after how long an unanswered flight is repeated; 0: 1 s (RFC
	// 6347 section 4.2.4.1).
	Interval time.Duration

	// Memory is how many records of the server are remembered for ReusedNonces;
	// 0: DefaultMemory. Each takes 16 bytes once it was received.
	Memory int
}

// DefaultMemory is four blocks of numbers that dormouse reserves at once.
const DefaultMemory = 256

func (o Options) withDefaults() (Options, error) {
	if o.Suites == nil {
		o.Suites = []dtlsrec.Suite{dtlsrec.CCM8}
	}
	o.Memory = cmp.Or(o.Memory, DefaultMemory)
	unknown := slices.ContainsFunc(o.Suites, func(s dtlsrec.Suite) bool { return !s.Known() })
	switch {
	case o.KeyPair != nil && len(o.Trust.Anchors) == 0:
		return o, fmt.Errorf("a trusted certificate is required to verify the server: %w", ErrOptions)
	case o.KeyPair == nil && (o.Identity == "" || len(o.Identity) > 1<<16-1 || len(o.Key) == 0):
		return o, fmt.Errorf("the PSK identity (%d bytes) must have 1 to 65535 bytes, "+
			"and the key (%d bytes) must not be empty: %w", len(o.Identity), len(o.Key), ErrOptions)
	case len(o.Suites) == 0 || unknown:
		return o, fmt.Errorf("the list of cipher suites %v is empty or contains an unknown suite: %w", o.Suites, ErrOptions)
	case !o.NoCID && slices.Contains(o.Suites, dtlsrec.CBCSHA256):
		return o, fmt.Errorf("the cipher suite %v cannot be used with a Connection ID: %w", dtlsrec.CBCSHA256, ErrOptions)
	case o.CIDLength < 0 || o.CIDLength > dtlsrec.MaxCID || o.NoCID && o.CIDLength > 0:
		return o, fmt.Errorf("a Connection ID length of %d bytes is out of range, "+
			"or Connection IDs are disabled: %w", o.CIDLength, ErrOptions)
	case o.Interval < 0 || o.Memory < 0:
		return o, fmt.Errorf("the retransmission interval (%v) and the nonce history size (%d) must "+
			"not be negative: %w", o.Interval, o.Memory, ErrOptions)
	}
	if o.KeyPair != nil {
		o.Suites = slices.Clone(o.Suites)
		for i, s := range o.Suites {
			o.Suites[i] = ECDSASuite(s)
		}
	}
	return o, nil
}

// SuiteNames are the cipher suites as flags and scenario files name them.
var SuiteNames = map[string]dtlsrec.Suite{
	"ccm8": dtlsrec.CCM8, "ccm": dtlsrec.CCM, "gcm": dtlsrec.GCM, "cbc": dtlsrec.CBCSHA256,
}

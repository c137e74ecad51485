package dtls

import (
	"errors"
	"fmt"

	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"

	"github.com/pion/dtls/v2/pkg/crypto/prf"
)

// This file implements the key exchange with a pre-shared key (RFC 4279 section 2).

var errNoIdentity = errors.New("the ClientKeyExchange is malformed")

// identityOf returns the PSK identity in a complete ClientKeyExchange message, or errNoIdentity if the
// message is malformed.
func identityOf(keyExchange []byte) ([]byte, error) {
	r := reader{rest: keyExchange[dtlsrec.HandshakeHeaderLen:]}
	identity := r.vector(2)
	if r.bad || len(r.rest) != 0 {
		return nil, errNoIdentity
	}
	return identity, nil
}

// pskCandidates returns the premaster secrets that a PSK client may be using, one for each pre-shared key of
// its identity. For an unknown identity it returns one secret made from a dummy key that no client has. The
// dummy key is computed for known identities too, so that timing does not reveal whether an identity exists.
func (f *Front) pskCandidates(r *running) (candidates []candidate, err error) {
	keys, err := f.o.Keys(r.path, r.identity)
	if err != nil {
		return nil, fmt.Errorf("%w: cannot look up the pre-shared key: %w", errInternal, err)
	}
	nobodys := f.secrets.nobodysKey(r.identity)
	for _, c := range keys {
		if key := c.Key; len(key) > 0 {
			c.Key = nil // the handshake does not need the key while it waits for its commit
			candidates = append(candidates, candidate{credential: c, premaster: prf.PSKPreMasterSecret(key)})
		}
	}
	unknown := candidates == nil
	if unknown {
		candidates = []candidate{{premaster: prf.PSKPreMasterSecret(nobodys)}}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	r.credential = candidates[0].credential
	r.unopened = errWrongKey
	if unknown {
		r.unopened = errUnknownIdentity
	}
	return candidates, nil
}

// keysOf adapts an Options.PSK function, which returns at most one credential, to the signature of
// Options.Keys.
func keysOf(psk func(wire.ReturnPath, []byte) (Credential, bool)) func(wire.ReturnPath, []byte) ([]Credential, error) {
	return func(path wire.ReturnPath, identity []byte) ([]Credential, error) {
		if c, known := psk(path, identity); known {
			return []Credential{c}, nil
		}
		return nil, nil
	}
}

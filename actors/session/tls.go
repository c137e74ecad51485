package session

import (
	"bytes"
	"fmt"
)

// A TLS session ends at the node that has the device's TCP connection. The endpoint needs only to know how the device
// has authenticated itself, so the Session for it has a Proof but no keys. It opens and seals no records.

// tlsVersion is the version of both stored parts of a TLS session.
const tlsVersion = 2

// NewTLS returns the session of a device that has authenticated itself over TLS. See Session.Proof.
func NewTLS(proof []byte) (*Session, error) {
	if len(proof) == 0 || len(proof) > MaxProof {
		return nil, fmt.Errorf("cannot start a TLS session with %d bytes of authentication data: %w", len(proof), ErrRecord)
	}
	return &Session{Proof: bytes.Clone(proof), isTLS: true}, nil
}

// IsTLS reports whether NewTLS has made the session.
func (s *Session) IsTLS() bool { return s.isTLS }

func (s *Session) appendTLSSecret(dst []byte) []byte {
	return append(append(dst, tlsVersion), s.Proof...)
}

// The state of a TLS session never changes, and is only a version.
const tlsState = tlsVersion << 4

func parseTLSState(b []byte) error {
	if len(b) != 1 || b[0] != tlsState {
		return ErrRecord
	}
	return nil
}

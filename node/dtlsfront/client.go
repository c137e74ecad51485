package dtlsfront

import (
	"crypto/x509"
	"errors"
)

// Client is a peer that has proven that it has the private key of a certificate or of a
// raw public key. Exactly one of the fields is set.
type Client struct {
	// Chain is as the client sent it, its own certificate first. Only that one's key was checked.
	Chain []*x509.Certificate
	// RawKey is a SubjectPublicKeyInfo in DER (RFC 7250).
	RawKey []byte
}

// Options.Authenticate refuses a client by an error that wraps one of these.
var (
	ErrUnknownCA      = errors.New("dtlsfront: no trusted CA has issued the certificate")
	ErrExpired        = errors.New("dtlsfront: the certificate has expired or is not valid yet")
	ErrRevoked        = errors.New("dtlsfront: the certificate is revoked")
	ErrOtherName      = errors.New("dtlsfront: the certificate names no device that may use it")
	ErrBadCertificate = errors.New("dtlsfront: the certificate cannot be used")
	ErrUnknownKey     = errors.New("dtlsfront: no device has the raw public key")
)

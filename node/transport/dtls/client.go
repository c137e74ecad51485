package dtls

import (
	"crypto/x509"
	"errors"
)

// Client identifies a DTLS peer that has proven possession of the private key of a certificate or a raw
// public key. Exactly one of the fields is set.
type Client struct {
	// Chain is the certificate chain as the client sent it, with the client's own certificate first.
	// Only the key of that first certificate has been checked.
	Chain []*x509.Certificate
	// RawKey is a SubjectPublicKeyInfo in DER (RFC 7250).
	RawKey []byte
}

// Options.Authenticate rejects a client by returning an error that wraps one of these errors.
var (
	ErrUnknownCA      = errors.New("the certificate was not issued by a trusted CA")
	ErrExpired        = errors.New("the certificate has expired or is not valid yet")
	ErrRevoked        = errors.New("the certificate is revoked")
	ErrOtherName      = errors.New("the name in the certificate does not match a device that may use it")
	ErrBadCertificate = errors.New("the certificate cannot be used")
	ErrUnknownKey     = errors.New("no device is configured with this raw public key")
)

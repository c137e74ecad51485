package dtlsfront

import (
	"crypto/x509"
	"errors"

	"dormouse/codec/dtlsrec"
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

// verdict is how a handshake ends because of an error.
type verdict struct {
	err   error
	kind  Failure
	alert dtlsrec.AlertDescription
}

// refusedClients are the verdicts on the errors of Options.Authenticate.
var refusedClients = []verdict{
	{ErrUnknownCA, UnknownCA, dtlsrec.UnknownCA},
	{ErrExpired, Expired, dtlsrec.CertificateExpired},
	{ErrRevoked, Revoked, dtlsrec.CertificateRevoked},
	{ErrOtherName, OtherName, dtlsrec.AccessDenied},
	{ErrBadCertificate, BadCertificate, dtlsrec.BadCertificate},
	{ErrUnknownKey, UnknownKey, dtlsrec.CertificateUnknown},
}

package dtls

import (
	"errors"
	"fmt"

	"dormouse/codec/dtlsrec"
)

var (
	errWrongKey        = errors.New("the client's Finished message cannot be decrypted")
	errUnknownIdentity = errors.New("no device has this PSK identity")
	errWrongFinished   = errors.New("the client's Finished message does not match the handshake messages")
	errNoCertificate   = errors.New("the client sent no certificate; it needs a certificate with an ECDSA P-256 key")
	errWrongSignature  = errors.New("the CertificateVerify was not signed with the client's key")
	errNoOffer         = errors.New("the server has no certificate")
	errInternal        = errors.New("internal error")
	errTryAgain        = errors.New("the session cannot be looked up now")
	errAlert           = errors.New("the client aborted the handshake")
	errOursRefused     = errors.New("the client does not accept the server's certificate or key")
)

// ErrEndedKey is the error of a WrongKey failure whose client has used a Credential with IsEnded.
var ErrEndedKey = errors.New("the client uses a key that has been ended")

// verdict maps a handshake error to the kind of failure that is reported and the alert that is sent to
// the client.
type verdict struct {
	err   error
	kind  Failure
	alert dtlsrec.AlertDescription // 0 if no alert is sent
}

// refusedClients gives the failure kind and the alert for each error that Options.Authenticate may
// return.
var refusedClients = []verdict{
	{ErrUnknownCA, UnknownCA, dtlsrec.UnknownCA},
	{ErrExpired, Expired, dtlsrec.CertificateExpired},
	{ErrRevoked, Revoked, dtlsrec.CertificateRevoked},
	{ErrOtherName, OtherName, dtlsrec.AccessDenied},
	{ErrBadCertificate, BadCertificate, dtlsrec.BadCertificate},
	{ErrUnknownKey, UnknownKey, dtlsrec.CertificateUnknown},
}

var verdicts = append([]verdict{
	{errInternal, Internal, dtlsrec.InternalError},
	{errTryAgain, Internal, 0}, // the client repeats its hello, which begins a new handshake
	{ErrEndedKey, WrongKey, dtlsrec.DecryptError},
	{errWrongKey, WrongKey, dtlsrec.DecryptError},
	{errUnknownIdentity, UnknownIdentity, dtlsrec.DecryptError},
	{errNoCertificate, NoCertificate, dtlsrec.HandshakeFailure},
	{errWrongSignature, WrongSignature, dtlsrec.DecryptError},
	{errAlert, PeerAlert, 0},
	{errOursRefused, OursRefused, 0},
}, refusedClients...)

// findVerdict returns the entry of list that says how to report the handshake error err and which alert to
// send; the first match wins. If no entry matches, found is false and the result reports a protocol violation
// by the client. An example is a Finished message with the wrong content: it could be decrypted, so the cause
// is not a wrong key.
func findVerdict(list []verdict, err error) (v verdict, found bool) {
	for _, v := range list {
		if errors.Is(err, v.err) {
			return v, true
		}
	}
	return verdict{err, Broken, dtlsrec.HandshakeFailure}, false
}

// countsAgainstPrefix reports whether the failure means that the client could not authenticate itself.
// Such failures are counted against the client's source address prefix.
func (f Failure) countsAgainstPrefix() bool {
	switch f {
	case WrongKey, UnknownIdentity, UnknownCA, Expired, Revoked, OtherName, BadCertificate, UnknownKey, NoCertificate, WrongSignature:
		return true
	}
	return false
}

// alertError returns the error for an alert with which a client aborted its handshake. In an ECDSA
// handshake, alerts about certificates produce errOursRefused, and all other alerts produce errAlert.
func alertError(d dtlsrec.AlertDescription, suite dtlsrec.Suite) error {
	aboutCertificate := d >= dtlsrec.BadCertificate && d <= dtlsrec.AccessDenied && d != dtlsrec.IllegalParameter
	if suite.ECDSA() && aboutCertificate {
		return fmt.Errorf("%w: %v", errOursRefused, d)
	}
	return fmt.Errorf("%w: %v", errAlert, d)
}

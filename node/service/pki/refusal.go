package pki

import (
	"crypto/x509/pkix"
	"errors"
	"fmt"

	"dormouse/actors/endpoint"
	"dormouse/node/transport/dtls"
	"dormouse/node/transport/refusals"
)

// Refusal is the error that Authenticate returns when it rejects a device.
type Refusal refusals.CertificateRejection

// RejectionOf returns the details of the Refusal that an error wraps, if there is one.
func RejectionOf(err error) (_ refusals.CertificateRejection, found bool) {
	r, found := errors.AsType[*Refusal](err)
	if !found {
		return refusals.CertificateRejection{}, false
	}
	return refusals.CertificateRejection(*r), true
}

// alerts maps the cause of a rejection to the dtlsfront error that selects the DTLS alert for the
// device. For other causes the device receives internal_error and tries again.
var alerts = map[refusals.Cause]error{
	refusals.UnknownCA: dtls.ErrUnknownCA, refusals.Expired: dtls.ErrExpired, refusals.NotYetValid: dtls.ErrExpired,
	refusals.Revoked: dtls.ErrRevoked, refusals.OtherName: dtls.ErrOtherName, refusals.WrongMode: dtls.ErrOtherName,
	refusals.OtherKey: dtls.ErrOtherName, refusals.BadCertificate: dtls.ErrBadCertificate, refusals.UnknownKey: dtls.ErrUnknownKey,
	refusals.UnprovenCA: dtls.ErrOtherName,
}

func (r *Refusal) Error() string { return r.Cause.String() + ": " + r.Detail }

// Unwrap returns the node/transport/dtls error that selects the DTLS alert for this rejection, or nil if the
// cause has no specific alert.
func (r *Refusal) Unwrap() error { return alerts[r.Cause] }

func refuse(cause refusals.Cause, detail string, args ...any) *Refusal {
	return &Refusal{Cause: cause, Detail: fmt.Sprintf(detail, args...)}
}

// DescribeSession adds certificate details to the record of a rejected device request. If the device's DTLS
// session was authenticated by a certificate, it returns a possibly more specific cause, the certificate's
// subject and an explanation. For other sessions, it returns the original cause and explanation, and an empty
// subject.
func DescribeSession(cause refusals.Cause, r *endpoint.Refused) (_ refusals.Cause, subject, detail string) {
	p, err := ParseProof([]byte(r.Proof))
	if err != nil || p.Kind == RawKey {
		return cause, "", r.Why
	}
	subject = pkix.Name{CommonName: r.Name}.String()
	switch cause {
	case refusals.ForeignName:
		if r.Asked == "" { // an Update or a De-register names a location, not an endpoint
			return cause, subject, r.Why
		}
		return refusals.OtherName, subject, fmt.Sprintf("The certificate's CN is %.100q, but the device uses the endpoint name %.100q (ep).", r.Name, r.Asked)
	case refusals.UnknownCA, refusals.Expired, refusals.Revoked:
		return cause, subject, "The device's session has been ended."
	}
	return cause, subject, r.Why
}

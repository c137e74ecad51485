package pki

import (
	"fmt"

	"dormouse/node/transport/dtls"
	"dormouse/node/transport/refusals"
)

// Refusal is the error that Authenticate returns when it rejects a device.
type Refusal struct {
	Cause    refusals.Cause
	Detail   string // a sentence with details about this device, or ""
	Subject  string // the subject of the device's certificate
	Endpoint string // the endpoint name under which the device tried to connect
	Known    bool   // some tenant has a device with that name
	Tenant   string // the stored name of the tenant that may see the rejection
}

// alerts maps the cause of a rejection to the dtlsfront error that selects the DTLS alert for the
// device. For other causes the device receives internal_error and tries again.
var alerts = map[refusals.Cause]error{
	refusals.UnknownCA: dtls.ErrUnknownCA, refusals.Expired: dtls.ErrExpired, refusals.NotYetValid: dtls.ErrExpired,
	refusals.Revoked: dtls.ErrRevoked, refusals.OtherName: dtls.ErrOtherName, refusals.WrongMode: dtls.ErrOtherName,
	refusals.OtherKey: dtls.ErrOtherName, refusals.BadCertificate: dtls.ErrBadCertificate, refusals.UnknownKey: dtls.ErrUnknownKey,
	refusals.UnprovenCA: dtls.ErrOtherName,
}

func (r *Refusal) Error() string { return "trust: " + r.Cause.String() + ": " + r.Detail }

// Unwrap returns the node/transport/dtls error that selects the DTLS alert for this rejection, or nil if the
// cause has no specific alert.
func (r *Refusal) Unwrap() error { return alerts[r.Cause] }

func refuse(cause refusals.Cause, detail string, args ...any) *Refusal {
	return &Refusal{Cause: cause, Detail: fmt.Sprintf(detail, args...)}
}

package trust

import (
	"fmt"

	"dormouse/node/dtlsfront"
	"dormouse/node/refusals"
)

// Refusal is the error of Authenticate for a device that does not get in.
type Refusal struct {
	Cause    refusals.Cause
	Detail   string // a sentence about this device, or ""
	Subject  string // of its certificate
	Endpoint string // the name that it has asked for
	Known    bool   // a tenant has that name
	Tenant   string // that may see the refusal, by the name that records have for it
}

// alerts choose what the device is told. For other causes it gets internal_error, and tries again.
var alerts = map[refusals.Cause]error{
	refusals.UnknownCA: dtlsfront.ErrUnknownCA, refusals.Expired: dtlsfront.ErrExpired, refusals.NotYetValid: dtlsfront.ErrExpired,
	refusals.Revoked: dtlsfront.ErrRevoked, refusals.OtherName: dtlsfront.ErrOtherName, refusals.WrongMode: dtlsfront.ErrOtherName,
	refusals.OtherKey: dtlsfront.ErrOtherName, refusals.BadCertificate: dtlsfront.ErrBadCertificate, refusals.UnknownKey: dtlsfront.ErrUnknownKey,
	refusals.UnprovenCA: dtlsfront.ErrOtherName,
}

func (r *Refusal) Error() string { return "trust: " + r.Cause.String() + ": " + r.Detail }

// Unwrap returns the error of node/dtlsfront that chooses the alert, or nil.
func (r *Refusal) Unwrap() error { return alerts[r.Cause] }

func refuse(cause refusals.Cause, detail string, args ...any) *Refusal {
	return &Refusal{Cause: cause, Detail: fmt.Sprintf(detail, args...)}
}

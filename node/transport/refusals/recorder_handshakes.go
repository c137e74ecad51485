package refusals

import (
	"context"
	"errors"
	"strings"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/transport/dtls"
)

// CertificateRejection describes why the certificate or raw public key of a device was not accepted.
type CertificateRejection struct {
	Cause    Cause
	Detail   string // a sentence with details about this device, or ""
	Subject  string // the subject of the device's certificate
	Endpoint string // the endpoint name under which the device tried to connect
	Known    bool   // some tenant has a device with that name
	Tenant   string // the stored name of the tenant that may see the rejection
}

// CertificateRejected records a device whose certificate or raw public key was not accepted.
func (rec *Recorder) CertificateRejected(path wire.ReturnPath, r CertificateRejection) {
	if r.Known {
		rec.o.Devices.Count(r.Tenant, rec.o.Key.Endpoint(r.Endpoint), r.Cause)
	}
	rec.o.Book.Note(r.Cause, func() Refused {
		d := Refused{Path: path, Endpoint: r.Endpoint, Subject: r.Subject, Tenant: r.Tenant, Why: r.Detail}
		if r.Known {
			d.Device = rec.o.Key.Endpoint(r.Endpoint).Object().String()
		}
		return d
	})
}

// HelloRejected records a ClientHello that was rejected before its handshake began.
func (rec *Recorder) HelloRejected(r dtls.Refused) {
	if cause, is := helloCauses[r.Kind]; is {
		rec.o.Book.Note(cause, func() Refused { return Refused{Path: r.Path} })
	}
}

// handshakeCauses maps each DTLS handshake failure that the device caused to the cause that is
// recorded. Other failures have no entry.
var handshakeCauses = map[dtls.Failure]Cause{
	dtls.WrongKey: WrongKey, dtls.UnknownIdentity: UnknownIdentity, dtls.TimedOut: Silent,
	dtls.PeerAlert: GaveUp, dtls.Broken: BrokenHandshake,
	dtls.NoCertificate: NoCertificate, dtls.WrongSignature: WrongSignature, dtls.OursRefused: OursRefused,
	dtls.BadCertificate: BadCertificate,
}

// helloCauses maps each reason for rejecting a ClientHello, before the handshake begins, to the cause
// that is recorded.
var helloCauses = map[dtls.Refusal]Cause{
	dtls.BadVersion: OldDTLS, dtls.NoSuite: NoSuite, dtls.HalfOpenFull: TooManyHandshakes,
	dtls.PrefixFull: TooManyHandshakes, dtls.TooManyFails: TooManyHandshakes,
	dtls.QueueFull: TooManyHandshakes,
}

// causeOf returns the cause to record for a failed DTLS handshake. The second result is false if the
// failure is not attributed to the device and should not be recorded.
func causeOf(f *dtls.Failed) (Cause, bool) {
	if f.Kind == dtls.NotCommitted {
		for err, cause := range map[error]Cause{
			endpoint.ErrSuspended: Suspended, endpoint.ErrCredentials: NoKey, endpoint.ErrFull: DiskFull, endpoint.ErrQuota: Quota,
		} {
			if errors.Is(f.Err, err) {
				return cause, true
			}
		}
	}
	if errors.Is(f.Err, dtls.ErrEndedKey) {
		return EndedKey, true
	}
	cause, is := handshakeCauses[f.Kind]
	return cause, is
}

// certificateFault returns a sentence that explains why a handshake could not use the device's
// certificate or raw public key. It returns "" for all other failures.
func certificateFault(f *dtls.Failed) string {
	if f.Kind != dtls.BadCertificate || f.Err == nil {
		return ""
	}
	return "The cause: " + strings.NewReplacer(dtls.ErrBadCertificate.Error()+": ", "", "x509: ", "").Replace(f.Err.Error())
}

// maxQueuedHandshakeFailures is the capacity of the queue in which failed handshakes of known devices wait to be
// recorded. Failures that do not fit are only counted.
const maxQueuedHandshakeFailures = 1024

// HandshakeFailed records a failed DTLS handshake. The failure of a known device is queued for
// Run, because the device's tenant must be read first, possibly from another node.
func (rec *Recorder) HandshakeFailed(f dtls.Failed) {
	if f.IsResumed { // anybody can offer a device's session ID, and the device itself will try a full handshake
		return
	}
	cause, is := causeOf(&f)
	r, noted := rec.o.RejectionOf(f.Err) // CertificateRejected has already recorded such a rejection
	switch {
	case noted && r.Known && isListed(r.Cause):
		f.Endpoint = r.Endpoint
	case !is, noted:
		return
	case f.Endpoint == "":
		rec.o.Book.Note(cause, func() Refused {
			return Refused{Path: f.Path, Identity: string(f.Identity), Subject: f.Subject, Why: certificateFault(&f)}
		})
		return
	}
	select {
	case rec.failures <- f:
	default:
		if !noted {
			rec.o.Book.Miss(cause)
			rec.o.Devices.Miss(rec.o.Key.Endpoint(f.Endpoint))
		}
	}
}

// Run processes the failed handshakes that HandshakeFailed has queued, until ctx is done. It
// looks up each device's tenant, records the rejection and marks the device as rejected.
func (rec *Recorder) Run(ctx context.Context) {
	for {
		select {
		case f := <-rec.failures:
			cause, _ := causeOf(&f)
			id := rec.o.Key.Endpoint(f.Endpoint)
			r, noted := rec.o.RejectionOf(f.Err)
			if noted {
				rec.markRefused(ctx, r.Tenant, id, r.Cause)
				continue
			}
			tenant, err := rec.o.Devices.TenantOf(id)
			if err != nil {
				rec.o.Book.Miss(cause)
				rec.o.Devices.Miss(id)
				rec.o.Logger.Debug("cannot determine the tenant of a rejected device", "endpoint", f.Endpoint, "error", err)
				continue
			}
			rec.o.Book.Note(cause, func() Refused {
				return Refused{Path: f.Path, Endpoint: f.Endpoint, Identity: string(f.Identity), Subject: f.Subject, Why: certificateFault(&f), Device: id.Object().String(), Tenant: tenant}
			})
			rec.o.Devices.Count(tenant, id, cause)
			rec.markRefused(ctx, tenant, id, cause)
		case <-ctx.Done():
			return
		}
	}
}

// markRefused notifies the leader of a device's shard of a rejection, so that device lists and the
// overview show the device as rejected. A failure is only logged.
func (rec *Recorder) markRefused(ctx context.Context, tenant string, id ids.Endpoint, cause Cause) {
	if !isListed(cause) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	err := rec.o.Devices.Mark(ctx, tenant, id, cause)
	if err != nil {
		rec.o.Logger.Debug("cannot report the rejection of a device to the leader of its shard", "device", id.Object(), "error", err)
	}
}

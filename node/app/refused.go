package app

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"time"

	"dormouse/actors/bootstrap"
	"dormouse/actors/endpoint"
	"dormouse/actors/intake"
	"dormouse/codec/coap"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/node/core/owner"
	"dormouse/node/core/services"
	"dormouse/node/service/pki"
	"dormouse/node/service/searchindex"
	"dormouse/node/transport/dtls"
	"dormouse/node/transport/refusals"
)

// refused records the devices whose connection attempts this node has rejected.
type refused struct {
	*refusals.Book
	failures chan dtls.Failed // failed handshakes of known devices that wait to be recorded
}

func newRefused(log *slog.Logger) refused {
	return refused{refusals.New(log), make(chan dtls.Failed, maxQueuedHandshakeFailures)}
}

// requestRefusalCauses translates the reason for which the LwM2M protocol logic rejected a device's request into the cause
// that is shown in the list of rejected devices.
var requestRefusalCauses = map[string]refusals.Cause{
	endpoint.WhyUnknown: refusals.UnknownEndpoint, endpoint.WhyNoCredentials: refusals.NoKey, endpoint.WhyNoName: refusals.NoName,
	endpoint.WhyForeign: refusals.ForeignName, endpoint.WhyForeignPlace: refusals.ForeignName,
	endpoint.WhyQuota: refusals.Quota, endpoint.WhyNoSpace: refusals.DiskFull,
	endpoint.WhyExpired: refusals.Expired, endpoint.WhyRevoked: refusals.Revoked, endpoint.WhyUntrusted: refusals.UnknownCA,
	bootstrap.WhyNoName: refusals.NoName, bootstrap.WhyPlain: refusals.BootstrapSecure, bootstrap.WhySealed: refusals.BootstrapPlain,
	bootstrap.WhyClosed: refusals.BootstrapClosed,
}

// forgetRefusal clears the record of a device's last rejected connection attempt when the device changes
// ownership. Otherwise, the next tenant to use the endpoint name would see its device as rejected. It is a
// services.Hook.
func (a *App) forgetRefusal(_ context.Context, _ owner.Here, c services.Change, commit func(services.Write) error) error {
	defer a.roster.ForgetRefusal(c.Object.Endpoint())
	return commit(nil)
}

// turned records that the LwM2M protocol logic has rejected a device's request. For a known device, it also
// marks the device as rejected in device lists.
func (a *App) turned(kind endpoint.NoticeKind, r *endpoint.Refused) {
	cause := requestRefusalCauses[r.Why]
	switch kind {
	case endpoint.PlainRefused:
		cause = refusals.PlainCoAP
	case endpoint.SuspendedRefused:
		cause = refusals.Suspended
	}
	cause, subject, why := describeCertificateRefusal(cause, r)
	if r.Known && a.canListCause(cause) {
		a.roster.Refuse(a.env.Key.Endpoint(r.Name), searchindex.Refusal{Cause: cause.String(), At: time.Now(), Tenant: r.Tenant})
	}
	a.refused.Note(cause, func() refusals.Refused {
		d := refusals.Refused{Path: r.Path, Endpoint: r.Name, Identity: r.Identity, Subject: subject, Tenant: r.Tenant, Why: why}
		if r.Known {
			d.Device = a.env.Key.Endpoint(r.Name).Object().String()
		}
		return d
	})
}

// astray records the rejection of a datagram that could not be matched to any device. The argument m is the
// datagram's CoAP message, or nil for a DTLS datagram.
func (a *App) astray(path wire.ReturnPath, m *coap.Message, fault intake.Fault) {
	if m != nil {
		a.guardAddress(path, m)
	}
	cause := refusals.Other
	switch {
	case fault == intake.NotCoAP:
		cause = refusals.DTLS
	case fault == intake.NotDTLS:
		cause = refusals.NoDTLS
	case fault == intake.NoEndpointName:
		cause = refusals.NoName
	case fault == intake.UnknownPath && pathStartsWith(m, "bs", "bspack"):
		cause = refusals.BootstrapHere
	case fault == intake.NoBootstrap && pathStartsWith(m, "rd"):
		cause = refusals.RegisterHere
	}
	a.refused.Note(cause, func() refusals.Refused {
		d := refusals.Refused{Path: path}
		if m != nil {
			d.Endpoint = endpoint.Named(m)
			d.Why = strings.ReplaceAll(fault.String(), "_", " ") + ", " + m.Code.String() + " /" + m.Path()
			if m.UsesOSCORE() {
				d.Why = endpoint.WhyOSCORE
			}
		}
		return d
	})
}

// pathStartsWith reports whether the first segment of a request's URI path is one of the given segments.
func pathStartsWith(m *coap.Message, segments ...string) bool {
	segment, _, _ := m.Segments()
	return slices.Contains(segments, string(segment))
}

// handshakeCauses maps each DTLS handshake failure that the device caused to the cause that is
// recorded. Other failures have no entry.
var handshakeCauses = map[dtls.Failure]refusals.Cause{
	dtls.WrongKey: refusals.WrongKey, dtls.UnknownIdentity: refusals.UnknownIdentity, dtls.TimedOut: refusals.Silent,
	dtls.PeerAlert: refusals.GaveUp, dtls.Broken: refusals.BrokenHandshake,
	dtls.NoCertificate: refusals.NoCertificate, dtls.WrongSignature: refusals.WrongSignature, dtls.OursRefused: refusals.OursRefused,
	dtls.BadCertificate: refusals.BadCertificate,
}

// helloCauses maps each reason for rejecting a ClientHello, before the handshake begins, to the cause
// that is recorded.
var helloCauses = map[dtls.Refusal]refusals.Cause{
	dtls.BadVersion: refusals.OldDTLS, dtls.NoSuite: refusals.NoSuite, dtls.HalfOpenFull: refusals.TooManyHandshakes,
	dtls.PrefixFull: refusals.TooManyHandshakes, dtls.TooManyFails: refusals.TooManyHandshakes,
	dtls.QueueFull: refusals.TooManyHandshakes,
}

// causeOf returns the cause to record for a failed DTLS handshake. The second result is false if the
// failure is not attributed to the device and should not be recorded.
func causeOf(f *dtls.Failed) (refusals.Cause, bool) {
	if f.Kind == dtls.NotCommitted {
		for err, cause := range map[error]refusals.Cause{
			endpoint.ErrSuspended: refusals.Suspended, endpoint.ErrCredentials: refusals.NoKey, endpoint.ErrFull: refusals.DiskFull, endpoint.ErrQuota: refusals.Quota,
		} {
			if errors.Is(f.Err, err) {
				return cause, true
			}
		}
	}
	if errors.Is(f.Err, dtls.ErrEndedKey) {
		return refusals.EndedKey, true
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

// failedHandshake records a failed DTLS handshake. The failure of a known device is queued for
// recordHandshakeFailures, because the device's tenant must be read first, possibly from another node.
func (a *App) failedHandshake(f dtls.Failed) {
	if f.IsResumed { // anybody can offer a device's session ID, and the device itself will try a full handshake
		return
	}
	cause, is := causeOf(&f)
	r, noted := errors.AsType[*pki.Refusal](f.Err) // authenticate has already recorded such a rejection
	switch {
	case noted && r.Known && a.canListCause(r.Cause):
		f.Endpoint = r.Endpoint
	case !is, noted:
		return
	case f.Endpoint == "":
		a.refused.Note(cause, func() refusals.Refused {
			return refusals.Refused{Path: f.Path, Identity: string(f.Identity), Subject: f.Subject, Why: certificateFault(&f)}
		})
		return
	}
	select {
	case a.refused.failures <- f:
	default:
		if !noted {
			a.refused.Miss(cause)
		}
	}
}

// recordHandshakeFailures processes the failed handshakes that failedHandshake has queued, until ctx is done. It
// looks up each device's tenant, records the rejection and marks the device as rejected.
func (a *App) recordHandshakeFailures(ctx context.Context) {
	for {
		select {
		case f := <-a.refused.failures:
			cause, _ := causeOf(&f)
			id := a.env.Key.Endpoint(f.Endpoint)
			if r, noted := errors.AsType[*pki.Refusal](f.Err); noted {
				a.markRefused(ctx, r.Tenant, id, r.Cause)
				continue
			}
			tenant, known, err := a.fleet.TenantOf(id)
			if err == nil && !known {
				tenant, err = a.credentials.TenantOf(id)
			}
			if err != nil {
				a.refused.Miss(cause)
				a.logger.Debug("cannot determine the tenant of a rejected device", "endpoint", f.Endpoint, "error", err)
				continue
			}
			a.refused.Note(cause, func() refusals.Refused {
				return refusals.Refused{Path: f.Path, Endpoint: f.Endpoint, Identity: string(f.Identity), Subject: f.Subject, Why: certificateFault(&f), Device: id.Object().String(), Tenant: tenant}
			})
			a.markRefused(ctx, tenant, id, cause)
		case <-ctx.Done():
			return
		}
	}
}

// canListCause reports whether device lists may show the given cause for a rejected device. That is allowed only
// if every node of the cluster runs a release whose search filters know this cause.
func (a *App) canListCause(cause refusals.Cause) bool {
	if cause == refusals.BootstrapClosed {
		return a.formats.Level() >= format.Eighth
	}
	return slices.Contains(search.AllCauses, cause.String())
}

// markRefused notifies the leader of a device's shard of a rejection, so that device lists and the
// overview show the device as rejected. A failure is only logged.
func (a *App) markRefused(ctx context.Context, tenant string, id ids.Endpoint, cause refusals.Cause) {
	if !a.canListCause(cause) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, refusalsCallTimeout)
	defer cancel()
	if err := a.fleet.In(tenant).NoteRefusal(ctx, id, cause.String()); err != nil {
		a.logger.Debug("cannot report the rejection of a device to the leader of its shard", "device", id.Object(), "error", err)
	}
}

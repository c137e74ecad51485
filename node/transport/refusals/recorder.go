package refusals

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"time"

	"dormouse/actors/bootstrap"
	"dormouse/actors/endpoint"
	"dormouse/actors/intake"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/node/transport/dtls"
)

// Devices is what a [Recorder] and a [Collector] need from the inventory. Tenants have their stored names.
type Devices interface {
	// TenantOf returns the tenant that has a device or its credentials. It may ask another node.
	TenantOf(id ids.Endpoint) (string, error)
	// OwnedSince returns the time since which a tenant has owned a device.
	OwnedSince(tenant string, id ids.Object) (since time.Time, found bool, err error)
	// MarkHere shows a device as rejected in device lists. This node leads the device's shard.
	MarkHere(tenant string, id ids.Endpoint, cause Cause)
	// Mark does the same at whichever node leads the device's shard.
	Mark(ctx context.Context, tenant string, id ids.Endpoint, cause Cause) error
	// Count counts a rejection in a device's timeline, and Miss notes that one could not be counted. They do not block.
	Count(tenant string, id ids.Endpoint, cause Cause)
	Miss(id ids.Endpoint)
}

// RecorderOptions are the dependencies of a [Recorder]. All are required.
type RecorderOptions struct {
	Book    *Book
	Devices Devices
	Key     ids.Key
	Logger  *slog.Logger

	// RejectionOf returns the details in an error that has rejected a device's certificate or raw public key.
	RejectionOf func(error) (r CertificateRejection, found bool)
	// DescribeSession adds what the certificate of a device's session tells about a rejected request.
	DescribeSession func(Cause, *endpoint.Refused) (_ Cause, subject, detail string)
}

// Recorder translates the rejections that the protocol layers report into causes, and writes them to a [Book]. It also
// marks known devices as rejected, so that device lists show them. It is safe for concurrent use.
type Recorder struct {
	o        RecorderOptions
	failures chan dtls.Failed // failed handshakes of known devices that wait to be recorded
}

// NewRecorder returns a Recorder. The caller must also start [Recorder.Run].
func NewRecorder(o RecorderOptions) *Recorder {
	return &Recorder{o: o, failures: make(chan dtls.Failed, maxQueuedHandshakeFailures)}
}

// requestRefusalCauses translates the reason for which the LwM2M protocol logic rejected a device's request into the cause
// that is shown in the list of rejected devices.
var requestRefusalCauses = map[string]Cause{
	endpoint.WhyUnknown: UnknownEndpoint, endpoint.WhyNoCredentials: NoKey, endpoint.WhyNoName: NoName,
	endpoint.WhyForeign: ForeignName, endpoint.WhyForeignPlace: ForeignName,
	endpoint.WhyQuota: Quota, endpoint.WhyNoSpace: DiskFull,
	endpoint.WhyExpired: Expired, endpoint.WhyRevoked: Revoked, endpoint.WhyUntrusted: UnknownCA,
	bootstrap.WhyNoName: NoName, bootstrap.WhyPlain: BootstrapSecure, bootstrap.WhySealed: BootstrapPlain,
	bootstrap.WhyClosed: BootstrapClosed,
}

// RequestRejected records that the LwM2M protocol logic has rejected a device's request. For a known device, it also
// marks the device as rejected in device lists.
func (rec *Recorder) RequestRejected(kind endpoint.NoticeKind, r *endpoint.Refused) {
	cause := requestRefusalCauses[r.Why]
	switch kind {
	case endpoint.PlainRefused:
		cause = PlainCoAP
	case endpoint.SuspendedRefused:
		cause = Suspended
	}
	cause, subject, why := rec.o.DescribeSession(cause, r)
	if r.Known {
		rec.o.Devices.Count(r.Tenant, rec.o.Key.Endpoint(r.Name), cause)
	}
	if r.Known && isListed(cause) {
		rec.o.Devices.MarkHere(r.Tenant, rec.o.Key.Endpoint(r.Name), cause)
	}
	rec.o.Book.Note(cause, func() Refused {
		d := Refused{Path: r.Path, Endpoint: r.Name, Identity: r.Identity, Subject: subject, Tenant: r.Tenant, Why: why}
		if r.Known {
			d.Device = rec.o.Key.Endpoint(r.Name).Object().String()
		}
		return d
	})
}

// Astray records the rejection of a datagram that could not be matched to any device. The argument m is the
// datagram's CoAP message, or nil for a DTLS datagram.
func (rec *Recorder) Astray(path wire.ReturnPath, m *coap.Message, fault intake.Fault) {
	cause := Other
	switch {
	case fault == intake.NotCoAP:
		cause = DTLS
	case fault == intake.NotDTLS:
		cause = NoDTLS
	case fault == intake.NoEndpointName:
		cause = NoName
	case fault == intake.UnknownPath && pathStartsWith(m, "bs", "bspack"):
		cause = BootstrapHere
	case fault == intake.NoBootstrap && pathStartsWith(m, "rd"):
		cause = RegisterHere
	}
	rec.o.Book.Note(cause, func() Refused {
		d := Refused{Path: path}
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

// isListed reports whether device lists show the given cause for a rejected device.
func isListed(cause Cause) bool { return slices.Contains(search.AllCauses, cause.String()) }

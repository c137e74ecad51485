package pki

import (
	"context"
	"errors"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/session"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/transport/coaptcp"
	"dormouse/node/transport/dtls"
	"dormouse/node/transport/refusals"
)

// The texts of these errors are sent to the client. They give no details, because the client is not authenticated; the
// list of rejected devices has those.
var (
	errCertificateRejected = &coaptcp.Rejection{Why: "the server does not accept the device's certificate", Alert: dtlsrec.BadCertificate}
	errTLSSuspended        = &coaptcp.Rejection{Why: "the device or its tenant is suspended", Alert: dtlsrec.AccessDenied}
	errTLSUnavailable      = &coaptcp.Rejection{Why: "the server cannot accept the device now; connect again later"}
)

// The pause before another attempt to authenticate a TLS client and commit its session doubles between these limits.
const (
	minEstablishPause = 50 * time.Millisecond
	maxEstablishPause = time.Second
)

// TLSClients admits the devices that connect with CoAP over TLS: it authenticates a client's certificate, and commits the
// session to the device. All fields are required.
type TLSClients struct {
	Authenticate func(wire.ReturnPath, dtls.Client) (dtls.Credential, error)
	// Post takes a session to the device with the given endpoint name, without blocking.
	Post func(name string, ev *endpoint.Establish)
	// Transient reports whether another attempt may succeed after an error.
	Transient func(error) bool
	// Failed records a client that was not admitted.
	Failed   func(dtls.Failed)
	WeakKeys *WeakKeys
}

// Establish implements coaptcp.Options.Establish. It applies the rules of DTLS to the client's certificate.
func (c TLSClients) Establish(ctx context.Context, h coaptcp.Handshake) (name string, err error) {
	var credential dtls.Credential
	kind := dtls.BadCertificate
	err = dtls.CheckChain(h.Chain)
	if err == nil {
		credential, err = c.authenticateAndCommit(ctx, h)
		pause := minEstablishPause
		for err != nil && c.Transient(err) && timing.Sleep(ctx, pause) {
			pause = min(2*pause, maxEstablishPause)
			credential, err = c.authenticateAndCommit(ctx, h)
		}
		kind = dtls.NotCommitted
	}
	if err == nil {
		c.WeakKeys.NoteHandshake(credential.Endpoint, h.Chain[0])
		return credential.Endpoint, nil
	}
	if errors.Is(err, endpoint.ErrOvertaken) { // the device is not at fault, and is connected
		return "", endpoint.ErrOvertaken
	}
	c.Failed(dtls.Failed{Path: h.Path, Kind: kind, Endpoint: credential.Endpoint, Err: err})
	if kind == dtls.BadCertificate {
		return "", errCertificateRejected
	}
	return "", rejectionFor(err)
}

// rejectionFor returns what a TLS client is told about an error of authenticateAndCommit.
func rejectionFor(err error) *coaptcp.Rejection {
	refusal, isRefused := errors.AsType[*Refusal](err)
	switch {
	case errors.Is(err, endpoint.ErrSuspended), isRefused && refusal.Cause == refusals.Suspended:
		return errTLSSuspended
	case isRefused && refusal.Cause != refusals.DiskFull:
		return errCertificateRejected
	}
	return errTLSUnavailable
}

func (c TLSClients) authenticateAndCommit(ctx context.Context, h coaptcp.Handshake) (dtls.Credential, error) {
	credential, err := c.Authenticate(h.Path, dtls.Client{Chain: h.Chain})
	if err != nil {
		return credential, err
	}
	s, err := session.NewTLS(credential.Proof)
	if err != nil {
		return credential, err
	}
	done := make(chan error, 1)
	c.Post(credential.Endpoint, &endpoint.Establish{
		Session: s, Path: h.Path, Serial: credential.Serial, Age: time.Since(h.Accepted), Traffic: h.Traffic,
		Reply: func(err error) { done <- err },
	})
	return credential, timing.Await(ctx, done)
}

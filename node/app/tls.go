package app

import (
	"context"
	"errors"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/session"
	"dormouse/codec/dtlsrec"
	"dormouse/internal/util/timing"
	"dormouse/node/service/pki"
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

// establishTLS implements coaptcp.Options.Establish. It applies the rules of DTLS to the client's certificate.
func (a *App) establishTLS(ctx context.Context, h coaptcp.Handshake) (name string, err error) {
	var credential dtls.Credential
	kind := dtls.BadCertificate
	err = dtls.CheckChain(h.Chain)
	if err == nil {
		credential, err = a.authenticateAndCommit(ctx, h)
		pause := minEstablishPause
		for err != nil && isTransient(err) && timing.Sleep(ctx, pause) {
			pause = min(2*pause, maxEstablishPause)
			credential, err = a.authenticateAndCommit(ctx, h)
		}
		kind = dtls.NotCommitted
	}
	if err == nil {
		a.weakKeys.NoteHandshake(credential.Endpoint, h.Chain[0])
		return credential.Endpoint, nil
	}
	if errors.Is(err, endpoint.ErrOvertaken) { // the device is not at fault, and is connected
		return "", endpoint.ErrOvertaken
	}
	a.rejections.HandshakeFailed(dtls.Failed{Path: h.Path, Kind: kind, Endpoint: credential.Endpoint, Err: err})
	if kind == dtls.BadCertificate {
		return "", errCertificateRejected
	}
	return "", rejectionFor(err)
}

// rejectionFor returns what a TLS client is told about an error of authenticateAndCommit.
func rejectionFor(err error) *coaptcp.Rejection {
	refusal, isRefused := errors.AsType[*pki.Refusal](err)
	switch {
	case errors.Is(err, endpoint.ErrSuspended), isRefused && refusal.Cause == refusals.Suspended:
		return errTLSSuspended
	case isRefused && refusal.Cause != refusals.DiskFull:
		return errCertificateRejected
	}
	return errTLSUnavailable
}

func (a *App) authenticateAndCommit(ctx context.Context, h coaptcp.Handshake) (dtls.Credential, error) {
	credential, err := a.authenticate(h.Path, dtls.Client{Chain: h.Chain})
	if err != nil {
		return credential, err
	}
	s, err := session.NewTLS(credential.Proof)
	if err != nil {
		return credential, err
	}
	done := make(chan error, 1)
	a.postEstablish(credential.Endpoint, &endpoint.Establish{
		Session: s, Path: h.Path, Serial: credential.Serial, Age: time.Since(h.Accepted), Traffic: h.Traffic,
		Reply: func(err error) { done <- err },
	})
	return credential, timing.Await(ctx, done)
}

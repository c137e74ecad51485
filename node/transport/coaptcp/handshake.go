package coaptcp

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"strings"
	"time"

	"dormouse/codec/wire"
	"dormouse/internal/domain/traffic"
)

// handshakeTimeout is the time for a TLS handshake, including its wait for the rate limit and the commit of its session.
const handshakeTimeout = time.Minute

// cipherSuites are those of TLS 1.2. Package crypto/tls has neither pre-shared keys nor CCM. LwM2M requires the last
// suite, which Go leaves out by default. The suites of TLS 1.3 cannot be configured.
var cipherSuites = []uint16{
	tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
	tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256,
}

// Handshake describes a TLS handshake in which the client has proven its key.
type Handshake struct {
	Path     wire.ReturnPath
	Chain    []*x509.Certificate
	Accepted time.Time // when the connection was accepted
	Traffic  traffic.Handshake
}

// authenticated is the result of Options.Establish. It is zero for a connection without TLS.
type authenticated struct {
	name      string
	rejection error
}

// handshake makes the TLS handshake, and then has the client's certificate checked. The check comes last because it may
// add a device, so the client must have proven its key. A Rejection that is sent as an alert is returned as err.
// The caller must send any other rejection as an Abort.
func (c *connection) handshake() (client authenticated, err error) {
	o := &c.server.o
	ctx, cancel := context.WithTimeout(c.ctx, handshakeTimeout)
	defer cancel()
	done := Handshake{Path: c.path, Accepted: c.accepted}
	socket := &lastFlightHolder{Conn: c.socket, counts: &done.Traffic.Counts}
	defer socket.flush()
	secured := tls.Server(socket, &tls.Config{
		MinVersion: tls.VersionTLS12, CipherSuites: cipherSuites, NextProtos: []string{"coap"},
		ClientAuth: tls.RequireAnyClientCert, VerifyConnection: socket.holdIfTLS12,
		// Every connection presents its certificate, so that a revoked one is noticed.
		SessionTicketsDisabled: true,
		// The rate limit applies from here on, so that clients that never send a hello do not use it up.
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			if err := o.AwaitTurn(hello.Context()); err != nil {
				return nil, err
			}
			return o.Certificate(c.path, hello.ServerName)
		},
	})
	if err := secured.HandshakeContext(ctx); err != nil {
		return client, err
	}
	socket.counts = nil
	c.stream = secured
	state := secured.ConnectionState()
	done.Chain = state.PeerCertificates
	done.Traffic.RecordOverhead = recordOverhead(&state)
	return c.establish(ctx, socket, done)
}

// recordOverhead returns the number of bytes that TLS adds to each message.
func recordOverhead(state *tls.ConnectionState) uint8 {
	const header, tag, contentType, nonce, iv, mac, averagePadding = 5, 16, 1, 8, 16, 32, 8
	switch {
	case state.Version >= tls.VersionTLS13:
		return header + contentType + tag
	case state.CipherSuite == tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256:
		return header + tag
	case state.CipherSuite == tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256:
		return header + iv + mac + averagePadding
	}
	return header + nonce + tag
}

// establish calls Options.Establish, and decides how and when the client learns of a Rejection.
func (c *connection) establish(
	ctx context.Context, socket *lastFlightHolder, h Handshake,
) (client authenticated, err error) {
	c.server.identified(c) // a device that waits for its shard's leader must not give way to a new connection
	socket.holdDuring(func() { client.name, client.rejection = c.server.o.Establish(ctx, h) })
	certificate := hashCertificate(h.Chain[0].Raw)
	if client.rejection == nil {
		c.server.penalties.noteSuccess(certificate)
		return client, nil
	}
	c.server.makeAnonymous(c)
	rejection, isRejected := errors.AsType[*Rejection](client.rejection)
	if !isRejected {
		return client, nil
	}
	c.server.rejected.Add(1)
	if rejection.Alert != 0 && socket.isHolding {
		socket.replaceWithAlert(rejection.Alert)
		return client, rejection
	}
	socket.flush()
	c.delayAbort(ctx, c.server.penalties.noteRejection(time.Now(), certificate))
	return client, nil
}

// delayAbort waits for the given time, or until the rejected client has closed the connection. It discards what the
// client sends.
func (c *connection) delayAbort(ctx context.Context, delay time.Duration) {
	if delay == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, delay)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = c.socket.SetReadDeadline(time.Now()) })
	defer stop()
	if _, err := io.CopyN(io.Discard, c.stream, maxDiscarded); err == nil {
		<-ctx.Done()
	}
}

// failHandshake notes the error of a TLS handshake as the connection's fault. The health checks of load balancers connect
// and close at once, which is no fault. A Rejection has already been reported by Options.Establish.
func (c *connection) failHandshake(err error) {
	if errors.Is(err, io.EOF) || errors.As(err, new(*Rejection)) || c.ctx.Err() != nil {
		return
	}
	why := strings.TrimPrefix(err.Error(), "tls: ")
	if errors.Is(err, context.DeadlineExceeded) {
		why = "the handshake was not completed within one minute"
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.fault = &Fault{Kind: BadHandshake, Why: why}
}

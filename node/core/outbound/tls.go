package outbound

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
)

// ErrCA and ErrKeyPair are the errors that NewTLS returns. They do not quote the input, because it may
// contain a private key.
var (
	ErrCA      = errors.New("no PEM-encoded certificate was found")
	ErrKeyPair = errors.New("a PEM-encoded certificate and its unencrypted PEM-encoded key are required")
)

// ErrHandshake is wrapped by the errors of DialTLS that occur in the TLS handshake, after the TCP
// connection has been established.
var ErrHandshake = errors.New("the TLS handshake failed")

// NewTLS returns the TLS client configuration for a server that a user has entered. All three arguments
// are optional, and are PEM text rather than file names. If ca is not empty, only its certificates are
// trusted instead of the system's CAs.
func NewTLS(ca, certificate, key string) (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if ca != "" {
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM([]byte(ca)) {
			return nil, ErrCA
		}
	}
	if certificate != "" || key != "" {
		pair, err := tls.X509KeyPair([]byte(certificate), []byte(key))
		if err != nil {
			return nil, ErrKeyPair
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

// DialTLS opens a TCP connection through the guard and, unless config is nil, performs a TLS handshake.
// The server's certificate must be valid for the host in address.
func (g *Guard) DialTLS(ctx context.Context, address string, config *tls.Config) (net.Conn, error) {
	conn, err := g.DialContext(ctx, "tcp", address)
	if err != nil || config == nil {
		return conn, err
	}
	config = config.Clone()
	config.ServerName, _, _ = net.SplitHostPort(address)
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	secure := tls.Client(conn, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, fmt.Errorf("%w: %w", ErrHandshake, err)
	}
	return secure, nil
}

// AcceptAnyName changes config to accept any server certificate that chains to config.RootCAs,
// regardless of its host name. This corresponds to PostgreSQL's verify-ca mode, and is safe only if the
// CA issues no certificates to untrusted parties.
func AcceptAnyName(config *tls.Config) {
	roots := config.RootCAs
	config.InsecureSkipVerify = true // crypto/tls has no other way to skip the host name check
	config.VerifyConnection = func(state tls.ConnectionState) error {
		chain := state.PeerCertificates
		options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
		for _, intermediate := range chain[1:] { // a TLS client always receives at least one certificate
			options.Intermediates.AddCert(intermediate)
		}
		if _, err := chain[0].Verify(options); err != nil {
			return &tls.CertificateVerificationError{UnverifiedCertificates: chain, Err: err}
		}
		return nil
	}
}

package app

import (
	"crypto/tls"

	"dormouse/codec/wire"
	"dormouse/node/service/pki/ca"
	"dormouse/node/service/pki/servercerts"
)

func (a *App) authorities() ca.Store { return ca.Store{Group: a.access.System(), Env: a.env} }

// newServerCertificates creates the service for DTLS server certificates. The initial certificates are
// issued for the public host, or for the loopback names if no public host is set.
func (a *App) newServerCertificates() *servercerts.Service {
	hosts := []string{"localhost", "127.0.0.1", "::1"}
	if a.config.PublicHost != "" {
		hosts = []string{a.config.PublicHost}
	}
	return servercerts.New(a.authorities(), hosts)
}

func (a *App) handshakeCertificate(path wire.ReturnPath, serverName string) (*tls.Certificate, error) {
	return a.serverCertificates.ForHandshake(servercerts.ServerOf(path.Bootstrap()), serverName)
}

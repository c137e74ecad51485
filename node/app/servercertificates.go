package app

import (
	"crypto/tls"

	"dormouse/codec/wire"
	"dormouse/node/service/pki"
)

func (a *App) authorities() pki.AuthorityStore {
	return pki.AuthorityStore{Group: a.access.System(), Env: a.env}
}

// newServerCertificates creates the service for DTLS server certificates. The initial certificates are
// issued for the public host, or for the loopback names if no public host is set.
func (a *App) newServerCertificates() *pki.ServerCertificates {
	hosts := []string{"localhost", "127.0.0.1", "::1"}
	if a.config.PublicHost != "" {
		hosts = []string{a.config.PublicHost}
	}
	return pki.NewServerCertificates(a.authorities(), hosts)
}

func (a *App) handshakeCertificate(path wire.ReturnPath, serverName string) (*tls.Certificate, error) {
	return a.serverCertificates.ForHandshake(pki.ServerOf(path.Bootstrap()), serverName)
}

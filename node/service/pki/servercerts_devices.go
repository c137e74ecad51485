package pki

import (
	"context"
	"fmt"
	"time"

	"dormouse/actors/bootstrap"
	"dormouse/actors/client"
)

// certificatesTimeout is the maximum time to wait for the DTLS server certificates, which are created
// on first use.
const certificatesTimeout = 10 * time.Second

// HasLwM2MCertificate reports whether the LwM2M server has a certificate with the given name. It
// creates the initial certificates if none exist yet. If the certificates cannot be read, it returns
// true for any name.
func (s *ServerCertificates) HasLwM2MCertificate(name string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), certificatesTimeout)
	defer cancel()
	set, err := s.All(ctx)
	c := set.Find(name)
	return err != nil || c != nil && c.Server == LwM2MServer
}

// ForBootstrap implements client.Certificates. It returns the server certificate, public
// key, CA and server name that are written to a device during bootstrap.
func (s *ServerCertificates) ForBootstrap(name, host string, atBootstrap bool) (out client.ServerCertificate, err error) {
	set, err := s.Stored()
	if err != nil {
		return out, err
	}
	c, sni, err := set.ForDevice(ServerOf(atBootstrap), name, host, time.Now())
	if err != nil {
		return out, fmt.Errorf("%w: %w", bootstrap.ErrUnconfigured, err)
	}
	out.ServerName = sni
	out.Certificate = c.Leaf().Raw
	out.PublicKey = c.Leaf().RawSubjectPublicKeyInfo
	if authority := c.CA(); authority != nil {
		out.CA = authority.Raw
	}
	return out, nil
}

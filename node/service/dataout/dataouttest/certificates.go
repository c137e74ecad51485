//go:build servers

package dataouttest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"testing"
	"time"

	"dormouse/node/core/outbound"
	"dormouse/node/service/dataout/target"
)

// Certificates holds a test CA, and two certificates with keys that the CA has issued: a server
// certificate for 127.0.0.1 and a client certificate for User. All fields are PEM text.
type Certificates struct{ CA, Server, ServerKey, Client, ClientKey string }

// NewCertificates generates a new CA with a server certificate and a client certificate.
func NewCertificates(t testing.TB) *Certificates {
	var ca *x509.Certificate
	var caKey *ecdsa.PrivateKey
	issue := func(name string, template *x509.Certificate) (certificate, privateKey string) {
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		must(t, err)
		template.Subject = pkix.Name{CommonName: name}
		template.NotBefore = time.Now().Add(-time.Hour)
		template.NotAfter = time.Now().Add(24 * time.Hour)
		if ca == nil {
			ca = template
			caKey = key
		}
		der, err := x509.CreateCertificate(rand.Reader, template, ca, &key.PublicKey, caKey)
		must(t, err)
		keyDER, err := x509.MarshalPKCS8PrivateKey(key)
		must(t, err)
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})),
			string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}))
	}
	c := &Certificates{}
	c.CA, _ = issue("CA of a test", &x509.Certificate{IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign})
	c.Server, c.ServerKey = issue("server", &x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}})
	c.Client, c.ClientKey = issue(User, &x509.Certificate{})
	return c
}

// certificatesFor generates certificates for a test server, or returns nil if o does not enable TLS.
// The methods addTo, clientTLS and serverTLS accept a nil receiver.
func certificatesFor(t testing.TB, o Options) *Certificates {
	if !o.TLS {
		return nil
	}
	return NewCertificates(t)
}

func (c *Certificates) addTo(config target.Config) target.Config {
	if c != nil {
		config.TLS = new(true)
		config.CA = c.CA
		config.Certificate = c.Client
		config.Key = c.ClientKey
	}
	return config
}

func (c *Certificates) clientTLS(t testing.TB) *tls.Config {
	if c == nil {
		return nil
	}
	config, err := outbound.NewTLS(c.CA, c.Client, c.ClientKey)
	must(t, err)
	config.ServerName = "127.0.0.1"
	return config
}

func (c *Certificates) serverTLS(t testing.TB) *tls.Config {
	if c == nil {
		return nil
	}
	config, err := outbound.NewTLS(c.CA, c.Server, c.ServerKey)
	must(t, err)
	config.ClientCAs = config.RootCAs
	config.ClientAuth = tls.RequireAndVerifyClientCert
	return config
}

// writeFiles writes the CA certificate, the server certificate and the server key into the directory of
// p, and returns their paths in that order.
func (c *Certificates) writeFiles(p *process) []any {
	return []any{p.writeFile("ca.pem", c.CA), p.writeFile("server.pem", c.Server), p.writeFile("server.key", c.ServerKey)}
}

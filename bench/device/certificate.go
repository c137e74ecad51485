package device

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"time"

	"dormouse/bench/device/secure"
	"dormouse/codec/lwm2m"
	"dormouse/internal/util/pemfile"
)

// Resources of /0 for certificates, and their values.
const (
	securityServerKey  = 4
	securityServerName = 14
	securityUsage      = 15
	modeCertificate    = 2
	usageOwnIssuer     = 3 // the default: /0/x/4 is the server's own certificate
)

// certified is the part of a Contact in the mode for certificates. Bytes are DER.
type certified struct {
	on               bool
	certificate, key string // "": the pair from the factory
	serverKey        string // "": what the factory has made the device trust
	serverName       string
	pinned           bool // the server's certificate must be serverKey, whatever it names
}

// certifiedAt reads an instance of /0 that has the mode for certificates.
func (c *Client) certifiedAt(at lwm2m.Path, now time.Time) certified {
	text := func(resource uint16) string { return c.tree.Value(at.Child(resource), now).Text() }
	usage := c.tree.Value(at.Child(securityUsage), now)
	return certified{
		on: true, certificate: text(securityIdentity), key: text(securityKey), serverKey: text(securityServerKey), serverName: text(securityServerName),
		pinned: usage.Kind() == lwm2m.KindNone || usage.Equal(lwm2m.Unsigned(usageOwnIssuer)),
	}
}

// useCertificate gives a handshake the key pair and the trust that bootstrap has written, or else those from the factory.
func (g *guard) useCertificate(o *secure.Options, endpoint string, to Contact) (err error) {
	var factory *secure.Certificates
	if g.security != nil && g.security.Certificates != nil {
		factory = g.security.Certificates
		o.Trust = factory.Trust
	}
	switch written := to.certified; {
	case written.key != "":
		o.KeyPair = &secure.KeyPair{Chain: [][]byte{[]byte(written.certificate)}}
		o.KeyPair.Key, err = pemfile.PrivateKey([]byte(written.key))
	case factory != nil:
		o.KeyPair, err = factory.Of(endpoint)
	default:
		err = errors.New("the device does not have a private key")
	}
	if err != nil {
		return fmt.Errorf("device: cannot load the device's private key: %w", err)
	}
	if to.certified.serverKey != "" {
		o.Trust, err = to.trust()
	}
	return err
}

// trust is what /0/x/4, /14 and /15 say about the server.
func (c Contact) trust() (t secure.Trust, err error) {
	if t.Anchors, err = x509.ParseCertificates([]byte(c.certified.serverKey)); err != nil {
		return t, fmt.Errorf("device: cannot read the server's certificate from the Security object: %w", err)
	}
	u, err := url.Parse(c.URI)
	if err != nil {
		return t, err
	}
	t.ServerName = cmp.Or(c.certified.serverName, u.Hostname())
	t.Pinned = c.certified.pinned
	return t, nil
}

package pki

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// Server identifies either the LwM2M server or the bootstrap server. The two servers never share a key
// pair.
type Server string

// These are the two servers that present certificates to devices.
const (
	LwM2MServer     Server = "lwm2m"
	BootstrapServer Server = "bootstrap"
)

// ServerOf returns BootstrapServer if bootstrap is true, and LwM2MServer otherwise.
func ServerOf(bootstrap bool) Server {
	if bootstrap {
		return BootstrapServer
	}
	return LwM2MServer
}

// ServerCertificate is a certificate, with its chain and key, that the LwM2M server or the bootstrap server
// presents to devices. It is immutable.
type ServerCertificate struct {
	Name    string
	Server  Server
	Default bool                // the server presents it unless the client's SNI selects another
	Chain   []*x509.Certificate // the certificate, then its issuers

	revision uint64
	record   serverRecord
	tls      *tls.Certificate
	keyErr   error // the error from decrypting the key, if tls is nil
}

// Leaf returns the server's own certificate, the first in the chain. It is the value of the Security
// object's resource /0/x/4 for the certificate usages 1 and 3.
func (c *ServerCertificate) Leaf() *x509.Certificate { return c.Chain[0] }

// HasKey reports whether this node can decrypt the certificate's private key.
func (c *ServerCertificate) HasKey() bool { return c.keyErr == nil }

// CA returns the last issuer in the chain, or nil if the chain has no issuer. It is the value of the
// Security object's resource /0/x/4 for the certificate usages 0 and 2.
func (c *ServerCertificate) CA() *x509.Certificate {
	if len(c.Chain) == 1 {
		return nil
	}
	return c.Chain[len(c.Chain)-1]
}

// End returns the earliest expiry time of all certificates in the chain.
func (c *ServerCertificate) End() time.Time {
	return slices.MinFunc(c.Chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }).NotAfter
}

// Hosts returns the DNS names and IP addresses for which the certificate is valid. As devices do, it
// uses the common name only if the certificate has no such alternative names.
func (c *ServerCertificate) Hosts() []string {
	leaf := c.Leaf()
	hosts := slices.Clone(leaf.DNSNames)
	for _, ip := range leaf.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	if len(hosts) == 0 && leaf.Subject.CommonName != "" {
		hosts = []string{leaf.Subject.CommonName}
	}
	return hosts
}

// IsFor reports whether the certificate is valid for a host, by an exact name or a wildcard.
func (c *ServerCertificate) IsFor(host string) bool {
	host = strings.TrimSuffix(host, ".")
	_, parent, _ := strings.Cut(host, ".")
	return slices.ContainsFunc(c.Hosts(), func(name string) bool { return strings.EqualFold(name, host) || strings.EqualFold(name, "*."+parent) })
}

// sentChain returns the DER certificates that the server sends in a handshake. It omits a self-signed
// root, because a device that trusts the root already has it.
func sentChain(chain []*x509.Certificate) (der [][]byte) {
	for i, c := range chain {
		if i == 0 || !bytes.Equal(c.RawSubject, c.RawIssuer) {
			der = append(der, c.Raw)
		}
	}
	return der
}

// ServerSet is an immutable snapshot of all server certificates, oldest first.
type ServerSet []*ServerCertificate

// Find returns the server certificate with the given name, or nil if there is none.
func (s ServerSet) Find(name string) *ServerCertificate {
	return s.first(func(c *ServerCertificate) bool { return c.Name == name })
}

// Default returns a server's default certificate, or nil if it has none yet.
func (s ServerSet) Default(server Server) *ServerCertificate {
	return s.first(func(c *ServerCertificate) bool { return c.Server == server && c.Default })
}

func (s ServerSet) first(wanted func(*ServerCertificate) bool) *ServerCertificate {
	if i := slices.IndexFunc(s, wanted); i >= 0 {
		return s[i]
	}
	return nil
}

// Choose returns the certificate that a server presents to a client that sent the given server name
// indication (SNI), which may be empty. If no certificate matches the name, it returns the server's default.
//
// Among several matching certificates, it prefers one that is currently valid, then the default, and then the
// oldest. The oldest is preferred because devices may be configured to trust exactly that certificate.
func (s ServerSet) Choose(server Server, sni string, now time.Time) *ServerCertificate {
	var best *ServerCertificate
	for _, c := range s {
		if c.Server == server && sni != "" && c.IsFor(sni) && (best == nil || c.rank(now) < best.rank(now)) {
			best = c
		}
	}
	return cmp.Or(best, s.Default(server))
}

// rank returns the certificate's priority for Choose. A lower value is preferred.
func (c *ServerCertificate) rank(now time.Time) (n int) {
	if now.Before(c.Leaf().NotBefore) || now.After(c.End()) {
		n += 2
	}
	if !c.Default {
		n++
	}
	return n
}

// SNI returns a host name that makes the server select certificate c when a client sends it as the
// server name indication, or "" if there is no such name. This is the value of the Security object's
// resource /0/x/14. An SNI is never an IP address (RFC 6066 section 3).
func (s ServerSet) SNI(c *ServerCertificate, now time.Time) string {
	for _, host := range c.Hosts() {
		if !isAddress(host) && !strings.Contains(host, "*") && s.Choose(c.Server, host, now) == c {
			return host
		}
	}
	return ""
}

// ForDevice determines which server certificate a device should be configured to expect. The argument name
// selects the certificate; if it is empty, the host to which the device connects selects it.
//
// ForDevice also returns the server name indication (SNI) that the device must send to get that certificate,
// or "" if none is needed. It fails if the certificate does not exist, or if no SNI would make the server
// present it.
func (s ServerSet) ForDevice(server Server, name, host string, now time.Time) (c *ServerCertificate, sni string, err error) {
	byHost := s.Default(server)
	if !isAddress(host) {
		byHost = s.Choose(server, host, now)
	}
	c = byHost
	if name != "" {
		c = s.Find(name)
	}
	switch {
	case c == nil || c.Server != server:
		return nil, "", fmt.Errorf("the server certificate %q does not exist", name)
	case c != byHost || isAddress(host) || !c.IsFor(host):
		sni = s.SNI(c, now)
	case !c.Default: // a device might not send the host of its URI as the SNI unless told to
		sni = host
	}
	if c != byHost && sni == "" {
		return nil, "", fmt.Errorf("devices cannot request the server certificate %q because no host name (SNI) selects it", name)
	}
	return c, sni, nil
}

func isAddress(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil
}

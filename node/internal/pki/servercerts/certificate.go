package servercerts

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

// Server is one of the two servers of LwM2M. They never share a key pair.
type Server string

// Servers.
const (
	LwM2M     Server = "lwm2m"
	Bootstrap Server = "bootstrap"
)

// ServerOf returns Bootstrap or LwM2M.
func ServerOf(bootstrap bool) Server {
	if bootstrap {
		return Bootstrap
	}
	return LwM2M
}

// Certificate is one of ours. It never changes.
type Certificate struct {
	Name    string
	Server  Server
	Default bool                // its server shows it if the client's SNI chooses no other
	Chain   []*x509.Certificate // the certificate, then its issuers

	revision uint64
	record   record
	tls      *tls.Certificate
	keyErr   error // why tls is nil
}

// Leaf returns the certificate itself: the value of /0/x/4 for the certificate usages 1 and 3.
func (c *Certificate) Leaf() *x509.Certificate { return c.Chain[0] }

// HasKey reports whether this node can open the private key.
func (c *Certificate) HasKey() bool { return c.keyErr == nil }

// CA returns the last issuer of the chain: the value of /0/x/4 for the usages 0 and 2. It is nil if the chain has none.
func (c *Certificate) CA() *x509.Certificate {
	if len(c.Chain) == 1 {
		return nil
	}
	return c.Chain[len(c.Chain)-1]
}

// End returns the time at which the first certificate of the chain expires.
func (c *Certificate) End() time.Time {
	return slices.MinFunc(c.Chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }).NotAfter
}

// Hosts returns the names and addresses that it is for. Like devices, it takes the CN only if there is no other.
func (c *Certificate) Hosts() []string {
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

// IsFor reports whether the certificate names a host, exactly or by a wildcard.
func (c *Certificate) IsFor(host string) bool {
	host = strings.TrimSuffix(host, ".")
	_, parent, _ := strings.Cut(host, ".")
	return slices.ContainsFunc(c.Hosts(), func(name string) bool { return strings.EqualFold(name, host) || strings.EqualFold(name, "*."+parent) })
}

// sentChain returns what a handshake carries. A root is left out: a device that trusts it has it.
func sentChain(chain []*x509.Certificate) (der [][]byte) {
	for i, c := range chain {
		if i == 0 || !bytes.Equal(c.RawSubject, c.RawIssuer) {
			der = append(der, c.Raw)
		}
	}
	return der
}

// Set is all our certificates at one moment, the oldest first. It never changes.
type Set []*Certificate

// Find returns the certificate with a name, or nil.
func (s Set) Find(name string) *Certificate {
	return s.first(func(c *Certificate) bool { return c.Name == name })
}

// Default returns a server's default certificate, or nil if it has none yet.
func (s Set) Default(server Server) *Certificate {
	return s.first(func(c *Certificate) bool { return c.Server == server && c.Default })
}

func (s Set) first(wanted func(*Certificate) bool) *Certificate {
	if i := slices.IndexFunc(s, wanted); i >= 0 {
		return s[i]
	}
	return nil
}

// Choose returns the certificate that a server shows to a client with an SNI, which may be "". Of those that name
// the host it prefers a valid one, then the default, then the older one, because devices may have pinned that.
// If none names the host, it returns the default.
func (s Set) Choose(server Server, sni string, now time.Time) *Certificate {
	var best *Certificate
	for _, c := range s {
		if c.Server == server && sni != "" && c.IsFor(sni) && (best == nil || c.rank(now) < best.rank(now)) {
			best = c
		}
	}
	return cmp.Or(best, s.Default(server))
}

// rank is lower for the certificate that Choose prefers.
func (c *Certificate) rank(now time.Time) (n int) {
	if now.Before(c.Leaf().NotBefore) || now.After(c.End()) {
		n += 2
	}
	if !c.Default {
		n++
	}
	return n
}

// SNI returns a name of the certificate that chooses it: the value of /0/x/14. It is "" if there is none.
// An SNI is never an address (RFC 6066 section 3).
func (s Set) SNI(c *Certificate, now time.Time) string {
	for _, host := range c.Hosts() {
		if !isAddress(host) && !strings.Contains(host, "*") && s.Choose(c.Server, host, now) == c {
			return host
		}
	}
	return ""
}

// ForDevice returns the certificate that a device is to expect at a host, and the SNI that it must be told to
// send, or "". With a name it is that certificate; without, the one that the host chooses.
func (s Set) ForDevice(server Server, name, host string, now time.Time) (c *Certificate, sni string, err error) {
	byHost := s.Default(server)
	if !isAddress(host) {
		byHost = s.Choose(server, host, now)
	}
	if c = byHost; name != "" {
		c = s.Find(name)
	}
	switch {
	case c == nil || c.Server != server:
		return nil, "", fmt.Errorf("there is no server certificate %q", name)
	case c != byHost || isAddress(host) || !c.IsFor(host):
		sni = s.SNI(c, now)
	case !c.Default: // a device need not send the host of its URI by itself
		sni = host
	}
	if c != byHost && sni == "" {
		return nil, "", fmt.Errorf("no host name chooses the server certificate %q", name)
	}
	return c, sni, nil
}

func isAddress(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil
}

package pki

import (
	"bytes"
	"context"
	"crypto"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/pemfile"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

const (
	// validityYears is the validity period of the server certificates that the cluster generates. It is longer than
	// the service life of a device such as a utility meter, because a device that trusts only one particular
	// certificate cannot be told about a replacement.
	validityYears = 20
	maxHosts      = 16
	maxSentBytes  = 4096 // the maximum size of the chain sent in a handshake
)

var validHost = regexp.MustCompile(`^(\*\.)?[A-Za-z0-9_-]{1,63}(\.[A-Za-z0-9_-]{1,63})*$`)

// inManagement returns a copy of the calling user (by) that acts in the management tenant, because that
// tenant stores the server certificates.
func inManagement(by *access.Principal) *access.Principal {
	there := *by
	there.Tenant = access.Management
	return &there
}

// Add stores a new server certificate. The certificate is either supplied by the operator with its key,
// or issued by the cluster's CA for n.Hosts.
func (s *ServerCertificates) Add(ctx context.Context, by *access.Principal, n NewServerCertificate) error {
	switch {
	case system.CheckName(n.Name) != nil:
		return unprocessable("%s: must consist of 1 to 64 letters, digits, dots, hyphens or underscores, and must begin with a letter or digit.", platform.Field("name"))
	case n.Server != LwM2MServer && n.Server != BootstrapServer:
		return unprocessable("%s: must be %s or %s.", platform.Field("server"), LwM2MServer, BootstrapServer)
	case (len(n.Hosts) > 0) == (n.Certificate != "" || n.PrivateKey != ""):
		return unprocessable("Specify either a certificate with its private key, or the hosts for which the cluster should generate a certificate.")
	}
	return s.change(ctx, func(set ServerSet) error {
		now := time.Now()
		chain, key, err := s.obtain(n, now)
		if err != nil {
			return err
		}
		if other := set.first(func(c *ServerCertificate) bool {
			return c.Server != n.Server && pemfile.Matches(key, c.Leaf().PublicKey)
		}); other != nil {
			return unprocessable("%s: the certificate %q already uses this key. The bootstrap server and the LwM2M server must use different keys.", platform.Field("privateKey"), other.Name)
		}
		pair, err := SealKeyPair(s.store.Env.Seal, chain, key)
		if err != nil {
			return err
		}
		edits := []system.Edit{serverCertificatesKind.Creating(n.Name, serverRecord{pair, n.Server, n.Default, now})}
		if old := set.Default(n.Server); n.Default && old.Name != n.Name {
			edits = append(edits, old.asDefault(false))
		}
		_, err = s.store.Group.Define(ctx, inManagement(by), edits...)
		return err
	})
}

// obtain returns the chain and private key for a new server certificate. It parses them from the
// request, or generates them if the request lists hosts.
func (s *ServerCertificates) obtain(n NewServerCertificate, now time.Time) ([]*x509.Certificate, crypto.Signer, error) {
	if len(n.Hosts) == 0 {
		return read(n, now)
	}
	authority, err := s.store.Get(access.Management, ServerCA)
	if err != nil {
		return nil, nil, err
	} else if authority == nil {
		return nil, nil, errors.New("cannot generate a certificate because the cluster has server certificates but no CA")
	}
	if !authority.HasKey() {
		return nil, nil, api.Refuse(api.ErrConflict, "No certificate can be generated, because the private key of the cluster's CA "+
			"cannot be decrypted with this node's seal keys. Supply a certificate with its private key instead.")
	}
	return generate(authority, n.Hosts, now)
}

// generate creates a private key, and a certificate for the given hosts that authority signs. The first
// host is also used as the common name, because some devices check only that field.
func generate(authority *Authority, hosts []string, now time.Time) ([]*x509.Certificate, crypto.Signer, error) {
	if len(hosts) > maxHosts {
		return nil, nil, unprocessable("%s: has %d entries, but the limit is %d.", platform.Field("hosts"), len(hosts), maxHosts)
	}
	template := x509.Certificate{NotAfter: now.AddDate(validityYears, 0, 0), ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}
	for i, host := range hosts {
		host = strings.TrimSuffix(strings.Trim(host, " []"), ".")
		if ip, err := netip.ParseAddr(host); err == nil {
			template.IPAddresses = append(template.IPAddresses, ip.AsSlice())
		} else if validHost.MatchString(host) && len(host) <= 253 {
			template.DNSNames = append(template.DNSNames, host)
		} else {
			return nil, nil, unprocessable("%s: %.100q is not a valid host name or IP address. Omit the scheme and the port.", platform.Field("hosts"), host)
		}
		if i == 0 {
			template.Subject = pkix.Name{CommonName: host}
		}
	}
	key, err := NewKey()
	if err != nil {
		return nil, nil, err
	}
	leaf, err := authority.Issue(template, key.Public(), now)
	return []*x509.Certificate{leaf, authority.Certificate}, key, err
}

// read parses and validates the chain and private key that an operator supplied. The key may be in the
// same PEM text as the certificate.
func read(n NewServerCertificate, now time.Time) ([]*x509.Certificate, crypto.Signer, error) {
	chain, err := pemfile.Chain([]byte(n.Certificate))
	if err == nil {
		err = checkChain(chain, now)
	}
	if err != nil {
		return nil, nil, unprocessable("%s: %v.", platform.Field("certificate"), err)
	}
	if n.PrivateKey == "" && strings.Contains(n.Certificate, "PRIVATE KEY") {
		n.PrivateKey = n.Certificate
	}
	key, err := pemfile.PrivateKey([]byte(n.PrivateKey))
	if err != nil {
		return nil, nil, unprocessable("%s: %v.", platform.Field("privateKey"), err)
	}
	if !pemfile.Matches(key, chain[0].PublicKey) {
		return nil, nil, unprocessable("%s: does not match the certificate %q.", platform.Field("privateKey"), chain[0].Subject)
	}
	return chain, key, nil
}

// checkChain returns an error if no device could accept a server certificate chain, because of its key
// type, key usage, size, expiry or signatures.
func checkChain(chain []*x509.Certificate, now time.Time) error {
	leaf := chain[0]
	if err := pemfile.RequireP256(leaf.PublicKey); err != nil {
		return err
	}
	servesTLS := func(u x509.ExtKeyUsage) bool { return u == x509.ExtKeyUsageServerAuth || u == x509.ExtKeyUsageAny }
	switch size := len(bytes.Join(sentChain(chain), nil)); {
	case len(leaf.ExtKeyUsage) > 0 && !slices.ContainsFunc(leaf.ExtKeyUsage, servesTLS):
		return errors.New("the certificate's extended key usage must include serverAuth")
	case leaf.KeyUsage != 0 && leaf.KeyUsage&x509.KeyUsageDigitalSignature == 0:
		return errors.New("the certificate's key usage must include digitalSignature")
	case size > maxSentBytes:
		return fmt.Errorf("the chain has %d bytes without its root certificate, but the limit is %d bytes", size, maxSentBytes)
	}
	for i, c := range chain {
		if now.After(c.NotAfter) {
			return fmt.Errorf("%q expired on %s", c.Subject, c.NotAfter.Format(time.DateOnly))
		}
		if i > 0 && chain[i-1].CheckSignatureFrom(c) != nil {
			return fmt.Errorf("%q is not signed by the next certificate in the chain, %q, or that certificate is not a CA", chain[i-1].Subject, c.Subject)
		}
	}
	return nil
}

func (c *ServerCertificate) asDefault(is bool) system.Edit {
	r := c.record
	r.Default = is
	return serverCertificatesKind.Storing(c.Name, r, c.revision)
}

// Get returns the server certificate with the given name, or api.ErrNotFound if there is none.
func (s ServerSet) Get(name string) (*ServerCertificate, error) {
	if c := s.Find(name); c != nil {
		return c, nil
	}
	return nil, api.Refuse(api.ErrNotFound, "The server certificate %q does not exist.", name)
}

// MakeDefault makes the named certificate the default for its server, replacing the previous default.
func (s *ServerCertificates) MakeDefault(ctx context.Context, by *access.Principal, name string) error {
	return s.change(ctx, func(set ServerSet) error {
		c, err := set.Get(name)
		if err != nil {
			return err
		}
		edits := []system.Edit{c.asDefault(true)}
		if !c.Default {
			edits = append(edits, set.Default(c.Server).asDefault(false))
		}
		_, err = s.store.Group.Define(ctx, inManagement(by), edits...)
		return err
	})
}

// Remove deletes a server certificate and its private key. Existing sessions that were established with
// it continue. A default certificate cannot be removed.
func (s *ServerCertificates) Remove(ctx context.Context, by *access.Principal, name string) error {
	return s.change(ctx, func(set ServerSet) error {
		c, err := set.Get(name)
		if err != nil {
			return err
		} else if c.Default {
			return api.Refuse(api.ErrConflict, "Cannot remove the certificate %q because it is its server's default. Make another certificate the default first.", name)
		}
		return serverCertificatesKind.Remove(ctx, s.store.Group, inManagement(by), name, c.revision)
	})
}

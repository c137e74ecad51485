package certs

import (
	"crypto/x509"
	"fmt"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"dormouse/cluster/stream"
)

// Identity is a node's certificate with its key, and the CA that it knows peers
// by, as they were read last. It may be used concurrently.
type Identity struct {
	certificate, key, ca string // paths
	now                  atomic.Pointer[stream.Credentials]
	chain                atomic.Pointer[[]*x509.Certificate] // of now
	node                 atomic.Pointer[string]              // that it must name; nil: any
}

// LoadIdentity reads an identity from three files of PEM. The CA's may hold
// several certificates: each of them is trusted, which is how a CA is replaced. A
// certificate that a peer with the same CA would not take, be it expired, is an
// error.
func LoadIdentity(certificate, key, ca string) (*Identity, error) {
	i := &Identity{certificate: certificate, key: key, ca: ca}
	if err := i.Reload(); err != nil {
		return nil, err
	}
	return i, nil
}

// Reload reads the files again. Where that fails, what was read before stays.
func (i *Identity) Reload() error {
	c, err := i.read()
	if err != nil {
		return err
	}
	if err := i.check(c); err != nil {
		return err
	}
	chain := lastingChain(c)
	i.now.Store(c)
	i.chain.Store(&chain)
	return nil
}

// Chain is the certificate in force, and the CAs that it rests on.
func (i *Identity) Chain() []*x509.Certificate { return *i.chain.Load() }

// lastingChain returns the chain of verified credentials that ends last. While a CA is
// replaced, its file also has one that does not matter any more.
func lastingChain(c *stream.Credentials) []*x509.Certificate {
	between := x509.NewCertPool()
	for _, der := range c.Certificate.Certificate[1:] {
		if ca, err := x509.ParseCertificate(der); err == nil {
			between.AddCert(ca)
		}
	}
	chains, err := c.Certificate.Leaf.Verify(x509.VerifyOptions{Roots: c.Roots, Intermediates: between})
	if err != nil { // it has expired this moment
		return []*x509.Certificate{c.Certificate.Leaf}
	}
	byEnd := func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }
	return slices.MaxFunc(chains, func(a, b []*x509.Certificate) int {
		return byEnd(slices.MinFunc(a[min(1, len(a)-1):], byEnd), slices.MinFunc(b[min(1, len(b)-1):], byEnd))
	})
}

// Bind holds the certificate to the name of the node, now and whenever it is read
// anew: peers would refuse it.
func (i *Identity) Bind(node string) error {
	i.node.Store(&node)
	return i.check(i.now.Load())
}

func (i *Identity) check(c *stream.Credentials) error {
	node := i.node.Load()
	if node == nil {
		return nil
	}
	if err := MayBe(c.Certificate.Leaf, *node); err != nil {
		return fmt.Errorf("%w (file %s); issue a certificate with --name %s, or set --node to the name in the certificate", err, i.certificate, *node)
	}
	return nil
}

// Credentials are those in force: a stream.Identity.
func (i *Identity) Credentials() stream.Credentials { return *i.now.Load() }

// Until is when the certificate in force expires.
func (i *Identity) Until() time.Time { return i.now.Load().Certificate.Leaf.NotAfter }

func (i *Identity) read() (*stream.Credentials, error) {
	pair, err := readPair(i.certificate, i.key)
	if err != nil {
		return nil, err
	}
	ca, err := os.ReadFile(i.ca)
	if err != nil {
		return nil, fmt.Errorf("cannot read the CA: %w", err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(ca) {
		return nil, fmt.Errorf("%w: %s contains no certificate", ErrFile, i.ca)
	}
	c := &stream.Credentials{Certificate: pair, Roots: roots}
	if err := c.Verify(time.Now()); err != nil {
		return nil, fmt.Errorf("%w: cannot verify %s against the CA %s: %w", ErrFile, i.certificate, i.ca, err)
	}
	return c, nil
}

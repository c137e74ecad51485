package certs

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"
)

// Names of the certificate that a node signs itself, for browsers and programs.
const (
	WebFile    = "http.crt"
	WebKeyFile = "http.key"
)

// renewed is how long before its end a certificate of our own is made anew.
const renewed = 30 * 24 * time.Hour

// Web is the certificate that the HTTP listener shows. It may be used concurrently.
type Web struct {
	certificate, key string   // paths
	hosts            []string // of one that the node signs itself; nil: others made it
	now              atomic.Pointer[tls.Certificate]
}

// LoadWeb reads a certificate, with those between it and its CA, and its key.
func LoadWeb(certificate, key string) (*Web, error) {
	w := &Web{certificate: certificate, key: key}
	return w, w.Reload()
}

// OwnWeb is a certificate that is signed by itself, in http.crt of a folder, for names
// and addresses. It is made where there is none, or none for much longer.
func OwnWeb(dir string, hosts []string) (*Web, error) {
	w := &Web{certificate: filepath.Join(dir, WebFile), key: filepath.Join(dir, WebKeyFile), hosts: append([]string{"localhost"}, hosts...)}
	return w, w.Reload()
}

// Reload reads the files again, and first makes a certificate of our own that is about to
// end anew. Where that fails, what was read before stays.
func (w *Web) Reload() error {
	c, err := readPair(w.certificate, w.key)
	if w.hosts != nil && (errors.Is(err, fs.ErrNotExist) || err == nil && time.Until(c.Leaf.NotAfter) < renewed) {
		if err = w.make(); err == nil {
			c, err = readPair(w.certificate, w.key)
		}
	}
	switch {
	case err != nil:
		return err
	case time.Now().After(c.Leaf.NotAfter):
		return fmt.Errorf("%w: %s expired on %s", ErrFile, w.certificate, c.Leaf.NotAfter.Format(time.DateOnly))
	}
	w.now.Store(c)
	return nil
}

// readPair loads a certificate and its private key from their PEM files.
func readPair(certificateFile, keyFile string) (*tls.Certificate, error) {
	certificate, err := os.ReadFile(certificateFile)
	if err != nil {
		return nil, fmt.Errorf("cannot read the certificate: %w", err)
	}
	key, err := readSecret(keyFile)
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		return nil, fmt.Errorf("%w: cannot load %s with the key %s: %w", ErrFile, certificateFile, keyFile, err)
	}
	return &pair, nil
}

// make signs a certificate by itself. As it is no CA, who trusts it trusts nothing else.
func (w *Web) make() error {
	template := newTemplate("dormouse", NodeDays*24*time.Hour)
	template.KeyUsage = x509.KeyUsageDigitalSignature
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	template.BasicConstraintsValid = true
	if err := addHosts(template, w.hosts); err != nil {
		return err
	}
	certificate, key, err := sign(template, template, nil)
	if err != nil {
		return err
	}
	return writeAll(filepath.Dir(w.certificate), file{WebKeyFile, key, secret}, file{WebFile, certificate, public})
}

// TLS is how the listener speaks: with the certificate in force when a client comes.
func (w *Web) TLS() *tls.Config {
	return &tls.Config{
		MinVersion:     tls.VersionTLS12,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return w.now.Load(), nil },
	}
}

// Fingerprint is the SHA-256 of the certificate, by which people know one that nobody
// vouches for.
func (w *Web) Fingerprint() string {
	return fmt.Sprintf("%x", sha256.Sum256(w.now.Load().Certificate[0]))
}

// Chain is the certificate in force, and those of its CAs that its file has.
func (w *Web) Chain() (chain []*x509.Certificate) {
	for _, der := range w.now.Load().Certificate {
		if c, err := x509.ParseCertificate(der); err == nil { // only clients judge the others
			chain = append(chain, c)
		}
	}
	return chain
}

// IsOwn reports that the node made the certificate, so that Reload renews it.
func (w *Web) IsOwn() bool { return w.hosts != nil }

// Until is when the certificate in force expires.
func (w *Web) Until() time.Time { return w.now.Load().Leaf.NotAfter }

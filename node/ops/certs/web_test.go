package certs

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// TestOwnWeb: it is made once, is good for its names and is no CA, and goes on at the next
// start; one that is about to end is made anew.
func TestOwnWeb(t *testing.T) {
	dir := t.TempDir()
	w, err := OwnWeb(dir, []string{"node.example", "192.0.2.1"})
	if err != nil {
		t.Fatal(err)
	}
	leaf := w.now.Load().Leaf
	for _, host := range []string{"localhost", "node.example", "192.0.2.1"} {
		if err := leaf.VerifyHostname(host); err != nil {
			t.Error(err)
		}
	}
	roots := x509.NewCertPool()
	roots.AddCert(leaf)
	if _, err := leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: "node.example"}); err != nil || leaf.IsCA {
		t.Errorf("CA %v, %v", leaf.IsCA, err)
	}
	again, err := OwnWeb(dir, nil)
	if err != nil || again.Fingerprint() != w.Fingerprint() {
		t.Errorf("another certificate at the next start: %v", err)
	}
	template := newTemplate("dormouse", renewed-time.Hour)
	certificate, key, err := sign(template, template, nil)
	if err == nil {
		err = writeAll(dir, file{WebKeyFile, key, secret}, file{WebFile, certificate, public})
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := again.Reload(); err != nil || time.Until(again.Until()) < renewed {
		t.Errorf("it is good until %v, %v", again.Until(), err)
	}
}

// TestLoadWeb: a certificate of others is never made, and a bad one leaves the one before.
func TestLoadWeb(t *testing.T) {
	dir := t.TempDir()
	crt, key := filepath.Join(dir, WebFile), filepath.Join(dir, WebKeyFile)
	if _, err := LoadWeb(crt, key); !errors.Is(err, os.ErrNotExist) {
		t.Error(err)
	}
	if _, err := OwnWeb(dir, nil); err != nil {
		t.Fatal(err)
	}
	w, err := LoadWeb(crt, key)
	if err != nil {
		t.Fatal(err)
	}
	before := w.Fingerprint()
	if err := os.WriteFile(crt, []byte("nonsense"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := w.Reload(); !errors.Is(err, ErrFile) {
		t.Error(err)
	}
	if c, err := w.TLS().GetCertificate(&tls.ClientHelloInfo{}); err != nil || c == nil || w.Fingerprint() != before {
		t.Errorf("the one before is gone: %v", err)
	}
	if err := os.Chmod(key, 0o644); err != nil {
		t.Fatal(err)
	}
	if err := w.Reload(); !errors.Is(err, ErrFile) {
		t.Errorf("a key that others may read: %v", err)
	}
}

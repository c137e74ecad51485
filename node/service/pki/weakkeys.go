package pki

import (
	"crypto/rsa"
	"crypto/x509"
	"slices"
	"sync"
)

const (
	// minRSABits is the length below which doctor warns about a device's RSA key.
	minRSABits = 2048
	// maxWeakKeys limits the devices that a node remembers for that warning.
	maxWeakKeys = 100
)

// WeakKeys holds the names of the devices whose last TLS handshake with this node has used a short RSA key.
type WeakKeys struct {
	mu      sync.Mutex
	devices []string // sorted
}

// NoteHandshake records the certificate with which a device has completed a handshake.
func (w *WeakKeys) NoteHandshake(device string, c *x509.Certificate) {
	key, isRSA := c.PublicKey.(*rsa.PublicKey)
	isWeak := isRSA && key.N.BitLen() < minRSABits
	w.mu.Lock()
	defer w.mu.Unlock()
	switch i, isListed := slices.BinarySearch(w.devices, device); {
	case isListed && !isWeak:
		w.devices = slices.Delete(w.devices, i, i+1)
	case !isListed && isWeak && len(w.devices) < maxWeakKeys:
		w.devices = slices.Insert(w.devices, i, device)
	}
}

// List returns the sorted names of the devices. It is safe for concurrent use, like NoteHandshake.
func (w *WeakKeys) List() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.devices)
}

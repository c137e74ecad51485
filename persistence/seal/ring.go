package seal

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
)

// KeySize is the length of a key in bytes (AES-256).
const KeySize = 32

// Overhead is what sealing adds to a text, in bytes.
const Overhead = 1 + idSize + nonceSize + tagSize

const (
	version   = 1
	idSize    = 4
	nonceSize = 12
	tagSize   = 16
)

var (
	// ErrKey: the text was sealed under a key that is not in the ring.
	ErrKey = errors.New("the data was encrypted with a different key")
	// ErrSealed: the text is cut, was changed, or belongs somewhere else.
	ErrSealed = errors.New("the encrypted data is damaged")
	// ErrRing is wrapped by errors about key files.
	ErrRing = errors.New("malformed key ring")
)

// Ring holds the keys. Only Replace changes it, and it may be used concurrently.
type Ring struct{ now atomic.Pointer[keySet] }

// keySet is never changed once a Ring has it.
type keySet struct {
	first keyID
	keys  map[keyID]cipher.AEAD
	sums  map[keyID][]byte // derived from each key, for Sum
}

func ringOf(s *keySet) *Ring {
	r := new(Ring)
	r.now.Store(s)
	return r
}

// Replace gives the ring the keys of another, all at once.
func (r *Ring) Replace(other *Ring) { r.now.Store(other.now.Load()) }

// Clone returns a ring that a Replace of this one does not change.
func (r *Ring) Clone() *Ring { return ringOf(r.now.Load()) }

// WithFirst returns a ring of the same keys that seals with the key of a fingerprint; nil if
// the ring lacks that key.
func (r *Ring) WithFirst(fingerprint string) *Ring {
	s := r.now.Load()
	for id := range s.keys {
		if hex.EncodeToString(id[:]) == fingerprint {
			return ringOf(&keySet{id, s.keys, s.sums})
		}
	}
	return nil
}

// keyID is the beginning of the key's SHA-256: it tells keys apart and nothing
// of the key.
type keyID [idSize]byte

// New makes a ring; the first key seals.
func New(keys ...[]byte) (*Ring, error) {
	if len(keys) == 0 {
		return nil, fmt.Errorf("%w: it contains no key", ErrRing)
	}
	r := &keySet{keys: map[keyID]cipher.AEAD{}, sums: map[keyID][]byte{}}
	for i, key := range keys {
		if len(key) != KeySize {
			return nil, fmt.Errorf("%w: key %d has %d bytes, but must have %d", ErrRing, i+1, len(key), KeySize)
		}
		block, err := aes.NewCipher(key)
		if err != nil {
			return nil, fmt.Errorf("cannot create a cipher from key %d: %w", i+1, err)
		}
		aead, err := cipher.NewGCM(block)
		if err != nil {
			return nil, fmt.Errorf("cannot create a cipher from key %d: %w", i+1, err)
		}
		sum := sha256.Sum256(key)
		id := keyID(sum[:idSize])
		if i == 0 {
			r.first = id
		}
		r.keys[id], r.sums[id] = aead, mac(key, []byte("sums"))
	}
	return ringOf(r), nil
}

// Parse reads a key file: one key of 64 hex digits a line, the first seals.
// Empty lines and lines that begin with # count for nothing.
func Parse(text string) (*Ring, error) {
	var keys [][]byte
	number := 0
	for line := range strings.Lines(text) {
		number++
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		key, err := hex.DecodeString(line)
		if err != nil || len(key) != KeySize {
			return nil, fmt.Errorf("%w: line %d is not a key of %d hex digits", ErrRing, number, 2*KeySize)
		}
		keys = append(keys, key)
	}
	return New(keys...)
}

// Seal appends text, sealed for the place that data names. Nonces are random:
// under one key 2^32 texts may be sealed (NIST SP 800-38D, 8.3).
func (r *Ring) Seal(dst, text, data []byte) []byte {
	s := r.now.Load()
	dst = append(dst, version)
	dst = append(dst, s.first[:]...)
	var nonce [nonceSize]byte
	rand.Read(nonce[:]) // never fails (crypto/rand)
	dst = append(dst, nonce[:]...)
	return s.keys[s.first].Seal(dst, nonce[:], text, data)
}

// Open appends the text that was sealed for the place that data names.
func (r *Ring) Open(dst, sealed, data []byte) ([]byte, error) {
	if len(sealed) < Overhead || sealed[0] != version {
		return dst, ErrSealed
	}
	aead, known := r.now.Load().keys[keyID(sealed[1:1+idSize])]
	if !known {
		return dst, ErrKey
	}
	nonce := sealed[1+idSize : 1+idSize+nonceSize]
	out, err := aead.Open(dst, nonce, sealed[1+idSize+nonceSize:], data)
	if err != nil {
		return dst, ErrSealed
	}
	return out, nil
}

// Current reports whether the text was sealed under the key that seals now.
func (r *Ring) Current(sealed []byte) bool {
	return len(sealed) >= Overhead && keyID(sealed[1:1+idSize]) == r.now.Load().first
}

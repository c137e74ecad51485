package seal

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"slices"
)

// Sum is a hash of text, 32 bytes, that only the holder of the first key can compute.
// Each purpose has a key of its own.
func (r *Ring) Sum(purpose string, text []byte) []byte {
	s := r.now.Load()
	return mac(mac(s.sums[s.first], []byte(purpose)), text)
}

func mac(key, text []byte) []byte {
	h := hmac.New(sha256.New, key)
	h.Write(text)
	return h.Sum(nil)
}

// Keys are the fingerprints of the keys, sorted: 8 hex digits each, which are no secret.
func (r *Ring) Keys() (list []string) {
	for id := range r.now.Load().keys {
		list = append(list, hex.EncodeToString(id[:]))
	}
	slices.Sort(list)
	return list
}

// First is the fingerprint of the key that seals.
func (r *Ring) First() string { return hex.EncodeToString(r.now.Load().first[:]) }

// KeyOf is the fingerprint of the key that sealed a text, "" if the text is too short.
func KeyOf(sealed []byte) string {
	if len(sealed) < Overhead {
		return ""
	}
	return hex.EncodeToString(sealed[1 : 1+idSize])
}

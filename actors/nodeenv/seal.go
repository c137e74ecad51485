package nodeenv

import "dormouse/codec/wire"

// Sealer encrypts what must not lie readable on a disk (persistence/seal). data
// binds a sealed text to its place.
type Sealer interface {
	Seal(dst, text, data []byte) []byte
	Open(dst, sealed, data []byte) ([]byte, error)
	// Current reports that the text was sealed under the key that seals now.
	Current(sealed []byte) bool
}

// SealPlace is the additional data of what is sealed in a record: a sealed text
// that is moved to another record does not open.
func SealPlace(class wire.Class, key []byte) []byte {
	return append([]byte{byte(class)}, key...)
}

package seal

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
)

// Load reads a ring from a key file. A file that others may read is refused
// (see ReadKeyFile).
func Load(name string) (*Ring, error) {
	text, err := ReadKeyFile(name)
	if errors.Is(err, ErrExposed) {
		return nil, fmt.Errorf("%w: %w", ErrRing, err)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the key file: %w", err)
	}
	r, err := Parse(string(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return r, nil
}

// LoadOrGenerate reads a ring from a key file, and makes one with a new key,
// mode 0600, where there is none: generated tells. The file is whole and
// synced before it has its name.
func LoadOrGenerate(name string) (r *Ring, generated bool, err error) {
	r, err = Load(name)
	if !errors.Is(err, fs.ErrNotExist) {
		return r, false, err
	}
	key := make([]byte, KeySize)
	rand.Read(key) // never fails (crypto/rand)
	if err := WriteKeyFile(name, []byte(hex.EncodeToString(key)+"\n"), 0o600); err != nil {
		return nil, false, fmt.Errorf("cannot write a new key file: %w", err)
	}
	r, err = Load(name)
	return r, true, err
}

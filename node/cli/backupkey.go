package cli

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"dormouse/node/config"
	"dormouse/persistence/archive"
)

// checkKeyCopy checks that the operator has a copy of the seal keys that decrypts a backup, and returns the fingerprints
// of its keys. If file is "", the copy comes from the environment.
func (s System) checkKeyCopy(file string, m *archive.Manifest) ([]string, error) {
	c := config.Config{SealKeyFile: cmp.Or(file, s.Getenv("DORMOUSE_SEAL_KEY_FILE"))}
	if c.SealKeyFile == "" {
		c.SealKey = config.Secret(s.Getenv("DORMOUSE_SEAL_KEY"))
	}
	if c.SealKeyFile == "" && c.SealKey == "" {
		return nil, nil
	}
	ring, err := configuredSealKeys(c)
	if err != nil {
		return nil, err
	}
	_, err = m.Unseal(ring)
	if err != nil {
		return nil, err
	}
	if c.SealKeyFile != "" && liesBesideAStore(c.SealKeyFile) {
		return nil, fmt.Errorf("%s is in a node's data directory, so it would be lost with that disk; specify a copy", c.SealKeyFile)
	}
	return ring.Keys(), nil
}

// liesBesideAStore reports whether a file is in a node's data directory.
func liesBesideAStore(file string) bool {
	target, err := filepath.EvalSymlinks(file)
	if err != nil {
		return false
	}
	manifests, _ := fs.Glob(os.DirFS(filepath.Dir(target)), "MANIFEST-*") // the pattern is valid
	return len(manifests) > 0
}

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
	c := s.sealKeySettings(file)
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
	if c.SealKeyFile != "" && isInDataDirectory(c.SealKeyFile) {
		return nil, fmt.Errorf("%s is in a node's data directory, so it would be lost with that disk; specify a copy", c.SealKeyFile)
	}
	return ring.Keys(), nil
}

// sealKeySettings returns settings that name a file with seal keys or, if file is "", the keys of the environment.
func (s System) sealKeySettings(file string) config.Config {
	c := config.Config{SealKeyFile: cmp.Or(file, s.Getenv("DORMOUSE_SEAL_KEY_FILE"))}
	if c.SealKeyFile == "" {
		c.SealKey = config.Secret(s.Getenv("DORMOUSE_SEAL_KEY"))
	}
	return c
}

// isInDataDirectory reports whether an existing file or directory is a node's data directory, or lies below one.
func isInDataDirectory(path string) bool {
	path, err := filepath.Abs(path)
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	for ; err == nil && path != filepath.Dir(path); path = filepath.Dir(path) {
		markers, _ := fs.Glob(os.DirFS(path), "marker.manifest.*") // every store has one, and the pattern is valid
		if len(markers) > 0 {
			return true
		}
	}
	return false
}

package certs

import (
	"crypto/ecdsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"dormouse/persistence/seal"
)

// Names of the files.
const (
	CAFile         = "ca.crt"
	CAKeyFile      = "ca.key"
	ClusterKeyFile = "cluster.key"
	NodeFile       = "node.crt"
	NodeKeyFile    = "node.key"
)

var (
	// ErrExists is wrapped where a file would be overwritten.
	ErrExists = errors.New("the file already exists")
	// ErrFile is wrapped where a file is not what it should be.
	ErrFile = errors.New("unusable file")
	// ErrAsked is wrapped where what is asked for makes no sense.
	ErrAsked = errors.New("invalid value")
)

// file is one to be written.
type file struct {
	name string
	text []byte
	mode fs.FileMode
}

const (
	secret = 0o600
	public = 0o644
)

// vacant says that none of the files is there, unless they may be overwritten.
func vacant(force bool, dir string, names ...string) error {
	if force {
		return nil
	}
	for _, name := range names {
		path := filepath.Join(dir, name)
		if _, err := os.Lstat(path); err == nil {
			return fmt.Errorf("%w: %s", ErrExists, path)
		} else if !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("cannot check whether %s exists: %w", path, err)
		}
	}
	return nil
}

// writeAll makes the folder where there is none, and writes the files in order.
// Each is whole and synced before it has its name.
func writeAll(dir string, files ...file) error {
	for _, f := range files {
		if err := seal.WriteKeyFile(filepath.Join(dir, f.name), f.text, f.mode); err != nil {
			return fmt.Errorf("cannot write %s: %w", filepath.Join(dir, f.name), err)
		}
	}
	return nil
}

// readSecret reads a file that others may not.
func readSecret(path string) ([]byte, error) {
	text, err := seal.ReadKeyFile(path)
	if errors.Is(err, seal.ErrExposed) {
		return nil, fmt.Errorf("%w: %w", ErrFile, err)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read a key: %w", err)
	}
	return text, nil
}

func certificatePEM(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}

func keyPEM(key *ecdsa.PrivateKey) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("cannot encode a key: %w", err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}

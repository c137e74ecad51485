// Package statefile keeps a small JSON value in a file of the data directory, outside the store. The file is replaced
// atomically, and its first line is the CRC-32 of the rest.
package statefile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"

	"dormouse/internal/util/durable"
)

// ErrInvalid means that the file is damaged.
var ErrInvalid = errors.New("the checksum is wrong")

func checksumOf(body []byte) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE(body)) }

// Read returns the value in a file. With an error, it returns the zero value.
func Read[T any](path string) (T, error) {
	var value, zero T
	content, err := os.ReadFile(path)
	if err != nil {
		return zero, err
	}
	sum, body, _ := bytes.Cut(content, []byte("\n"))
	if string(sum) != checksumOf(body) {
		return zero, fmt.Errorf("%w: %s", ErrInvalid, path)
	}
	err = json.Unmarshal(body, &value)
	if err != nil {
		return zero, fmt.Errorf("cannot decode %s: %w", path, err)
	}
	return value, nil
}

// Write replaces the file, and returns when that is durable. Calls for the same path must not overlap.
func Write[T any](path string, value T) error {
	body, err := json.Marshal(value)
	if err != nil {
		return err
	}
	body = append(body, '\n')
	f, err := os.OpenFile(path+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(f, "%s\n%s", checksumOf(body), body)
	err = errors.Join(err, f.Sync(), f.Close())
	if err != nil {
		return err
	}
	err = os.Rename(f.Name(), path)
	if err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(path))
}

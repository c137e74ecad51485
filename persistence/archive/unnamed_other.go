//go:build !linux

package archive

import (
	"errors"
	"os"
)

// createUnnamed fails, because only Linux can give a name to a file that was created without one.
func createUnnamed(string) (file *os.File, publish func() error, err error) {
	return nil, nil, errors.ErrUnsupported
}

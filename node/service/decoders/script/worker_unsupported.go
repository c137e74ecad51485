//go:build mips || mipsle || mips64 || mips64le || ppc64

package script

import (
	"errors"
	"runtime"
)

// serve always returns an error on the processor architectures to which QuickJS has not been ported.
// All other features of a node work on them.
func serve() error {
	return errors.New("scripts cannot run because no JavaScript engine is available for the architecture " + runtime.GOARCH)
}

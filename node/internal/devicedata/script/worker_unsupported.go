//go:build mips || mipsle || mips64 || mips64le || ppc64

package script

import (
	"errors"
	"runtime"
)

// serve fails on the processors that QuickJS was not translated for. The rest of a node works there.
func serve() error { return errors.New("there is no JavaScript engine for " + runtime.GOARCH) }

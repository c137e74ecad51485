package decoders

import (
	"errors"
	"fmt"
	"net/http"

	"dormouse/node/internal/outbound"
)

// Guard dials only public addresses and those in its field Targets, a decoder.Targets.
type Guard = outbound.Guard

// TargetError says that its Host is at an Addr that the Guard does not allow.
type TargetError = outbound.TargetError

// newClient returns the client that calls decoders. It follows no redirect.
func newClient(g *Guard) *http.Client {
	return outbound.NewClient(g, outbound.ClientOptions{MaxIdle: maxCalls, MaxIdlePerHost: maxCallsPerQueue, MaxHeaderBytes: 16 << 10})
}

// explainTarget replaces a TargetError by one that names the flag for decoders. It returns
// other errors as they are.
func explainTarget(err error) error {
	if barred, ok := errors.AsType[*TargetError](err); ok {
		return fmt.Errorf("%s, and decoders may not be there: the operator of the node allows it by --decoder-targets", outbound.DescribeTarget(barred))
	}
	return err
}

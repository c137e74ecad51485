package decoders

import (
	"errors"
	"fmt"
	"net/http"

	"dormouse/node/core/outbound"
)

// Guard restricts outgoing connections to public addresses and to the addresses in its Targets field,
// which is a decoder.Targets.
type Guard = outbound.Guard

// TargetError indicates that a host resolves to an address that the Guard does not allow.
type TargetError = outbound.TargetError

// newClient returns the HTTP client for calling decoder services. The client does not follow redirects.
func newClient(g *Guard) *http.Client {
	return outbound.NewClient(g, outbound.ClientOptions{MaxIdle: maxCalls, MaxIdlePerHost: maxCallsPerQueue, MaxHeaderBytes: 16 << 10})
}

// explainTarget converts a TargetError to an error that tells the user about the --decoder-targets
// flag. It returns other errors unchanged.
func explainTarget(err error) error {
	if barred, ok := errors.AsType[*TargetError](err); ok {
		return fmt.Errorf("%s, which is not allowed for decoders; the operator of the node can allow it with --decoder-targets", outbound.DescribeTarget(barred))
	}
	return err
}

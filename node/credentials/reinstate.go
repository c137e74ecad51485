package credentials

import (
	"context"
	"fmt"

	"dormouse/codec/platform"
	"dormouse/internal/util/msgcode"
	"dormouse/node/backend"
)

// Only the endpoint can tell whether a key is one that has been replaced. The node that serves a request therefore sends
// the user's consent along with the change, and turns the endpoint's rejection into a request for confirmation.

// ReinstateKey is the code that confirms the return of a key that has been replaced.
const ReinstateKey = "reinstate-key"

// replacedKeyReason identifies the endpoint's rejection, also after it has come from another node.
const replacedKeyReason = "would get back a key that has been replaced"

func rejectReplacedKey(name string) *msgcode.Rejection {
	return msgcode.RejectValue("endpointId", name, replacedKeyReason)
}

// MayReinstate reports whether the sender of a request has confirmed [ReinstateKey].
func MayReinstate(ctx context.Context) bool { return backend.IsConfirmed(ctx, ReinstateKey) }

// WithReinstatement returns a context for a shard's leader, which carries the result that [MayReinstate] had on the node
// that serves the request.
func WithReinstatement(ctx context.Context, isConfirmed bool) context.Context {
	if !isConfirmed {
		return ctx
	}
	return backend.WithConfirmed(ctx, ReinstateKey)
}

// AskToReinstate turns the rejection of a replaced key into a request for confirmation. It returns any other error, and
// nil, unchanged.
func AskToReinstate(err error) error {
	if backend.DetailsOf(err).Subject.Reason != replacedKeyReason {
		return err
	}
	_, sentence := backend.Describe(err)
	message := fmt.Sprintf("%s If that key has leaked, anybody who has it could connect as the device, and the current key would end.", sentence)
	// The empty context confirms nothing, so the result is never nil.
	return backend.RequireConfirmation(context.Background(), platform.Effect{Code: ReinstateKey, Message: message, Counts: map[string]int64{"devices": 1}})
}

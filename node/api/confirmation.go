package api

import (
	"context"
	"errors"
	"slices"
	"strings"

	"dormouse/codec/platform"
)

type confirmedKey struct{}

// WithConfirmed returns a context for a request whose sender has accepted the effects with the given codes.
func WithConfirmed(ctx context.Context, codes ...string) context.Context {
	return context.WithValue(ctx, confirmedKey{}, codes)
}

// IsConfirmed reports whether the sender of the request has accepted the effect with the given code. The context does
// not travel between nodes, so a call to the leader of a shard must carry the result as an argument.
func IsConfirmed(ctx context.Context, code string) bool {
	codes, _ := ctx.Value(confirmedKey{}).([]string)
	return slices.Contains(codes, code)
}

// RequireConfirmation returns nil if the sender of the request has accepted all the effects. Otherwise it returns a
// conflict that lists the other effects. Call it on the node that has received the request, before anything is changed.
func RequireConfirmation(ctx context.Context, effects ...platform.Effect) error {
	var open []platform.Effect
	var messages []string
	for _, effect := range effects {
		if IsConfirmed(ctx, effect.Code) {
			continue
		}
		open = append(open, effect)
		messages = append(messages, effect.Message)
	}
	if len(open) == 0 {
		return nil
	}
	refusal := Refuse(ErrConflict, "%s To go ahead, repeat the request with the header \"%s: %s\".",
		strings.Join(messages, " "), platform.ConfirmHeader, platform.ConfirmationOf(open))
	return &unconfirmedError{refusal, open}
}

// UnconfirmedEffects returns the effects that an error of [RequireConfirmation] lists, and nil for any other error.
func UnconfirmedEffects(err error) []platform.Effect {
	if unconfirmed, ok := errors.AsType[*unconfirmedError](err); ok {
		return unconfirmed.effects
	}
	return nil
}

type unconfirmedError struct {
	error
	effects []platform.Effect
}

func (e *unconfirmedError) Unwrap() error { return e.error }

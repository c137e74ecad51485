package client

import (
	"context"
	"slices"
)

type confirmedKey struct{}

// Confirm returns a context whose requests accept the harmful effects with the given codes, in addition to those that
// ctx already accepts. [Error.Unconfirmed] returns the effects for which a request has been rejected.
func Confirm(ctx context.Context, codes ...string) context.Context {
	return context.WithValue(ctx, confirmedKey{}, slices.Concat(confirmedCodes(ctx), codes))
}

func confirmedCodes(ctx context.Context) []string {
	codes, _ := ctx.Value(confirmedKey{}).([]string)
	return codes
}

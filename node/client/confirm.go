package client

import (
	"context"
	"net/http"
	"slices"

	"dormouse/codec/platform"
)

type confirmedKey struct{}

// Confirm returns a context whose requests carry the given confirmations, in addition to those of ctx. The result of
// [platform.Plan.Confirmation] accepts the plan that [Error.Plan] or [Client.Preview] has returned, and nothing else.
// The code of an effect accepts that effect in advance, for every request.
func Confirm(ctx context.Context, confirmations ...string) context.Context {
	return context.WithValue(ctx, confirmedKey{}, slices.Concat(confirmedCodes(ctx), confirmations))
}

func confirmedCodes(ctx context.Context) []string {
	codes, _ := ctx.Value(confirmedKey{}).([]string)
	return codes
}

// Preview returns what a request would do, and changes nothing. The arguments are those of [Client.Do]. It fails with
// status 400 for a route without a plan, and with status 406 if the node's release has no previews.
func (c *Client) Preview(ctx context.Context, method, path string, body any) (*platform.Plan, error) {
	// A node without previews would ignore their header and carry the request out, but it rejects this media type.
	header := http.Header{platform.PreviewHeader: {"true"}, "Accept": {"application/vnd.dormouse.plan+json"}}
	plan := new(platform.Plan)
	if err := c.do(ctx, method, path, header, body, plan); err != nil {
		return nil, err
	}
	return plan, nil
}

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
// status 400 for a route without a plan, and with status 400 or 406 if the node's release has no previews.
func (c *Client) Preview(ctx context.Context, method, path string, body any) (*platform.Plan, error) {
	plan := new(platform.Plan)
	if err := c.do(ctx, method, path, http.Header{platform.PreviewHeader: {"true"}}, body, plan); err != nil {
		return nil, err
	}
	return plan, nil
}

// guardPreview makes a node without previews reject one, which it would otherwise carry out. It takes two headers, because the
// routes for files accept any media type, and those for operators ignore the processing mode.
func guardPreview(header http.Header) {
	if len(header.Values(platform.PreviewHeader)) > 0 {
		header.Set("Accept", "application/vnd.dormouse.plan+json")
		header.Set("X-Cumulocity-Processing-Mode", "PREVIEW")
	}
}

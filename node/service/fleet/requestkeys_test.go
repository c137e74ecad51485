package fleet

import (
	"errors"
	"testing"

	"dormouse/node/api"
)

func TestOnlyTheFirstAttemptOfARequestCanFreeItsKey(t *testing.T) {
	for name, c := range map[string]struct {
		attempts    int
		isCompleted bool
		want        error
	}{
		"the first attempt":                  {1, false, nil},
		"an attempt after an incomplete one": {2, false, api.ErrKeyReused},
		"an attempt after several others":    {3, false, api.ErrKeyReused},
		"a completed request":                {1, true, api.ErrKeyReused},
		"a completed repetition":             {2, true, api.ErrKeyReused},
	} {
		t.Run(name, func(t *testing.T) {
			n, ctx, first := newNode(), t.Context(), key("k", "body")
			var failed error
			for range c.attempts {
				_, err := n.BeginRequest(ctx, first)
				failed = errors.Join(failed, err)
			}
			if c.isCompleted {
				failed = errors.Join(failed, n.CompleteRequest(ctx, first))
			}
			failed = errors.Join(failed, n.ReleaseRequest(ctx, first))
			if failed != nil {
				t.Fatal(failed)
			}
			_, err := n.BeginRequest(ctx, key("k", "corrected"))
			if !errors.Is(err, c.want) {
				t.Errorf("another body with the key gets %v, want %v", err, c.want)
			}
			isCompleted, _ := n.BeginRequest(ctx, first)
			if isCompleted != c.isCompleted {
				t.Errorf("the request is completed: %t", isCompleted)
			}
		})
	}
}

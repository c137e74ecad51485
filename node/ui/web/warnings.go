package web

import (
	"context"
	"net/http"
	"sync"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/client"
)

type warningsPage struct {
	Warnings []string
	Next     string
}

// localTimes applies words.Clock.ReadableTimes to each text.
func (v *Visit) localTimes(texts []string) (local []string) {
	for _, text := range texts {
		local = append(local, v.Clock.ReadableTimes(text))
	}
	return local
}

// headerWarnings collects the Warning headers of the API responses that one form causes.
type headerWarnings struct {
	mu    sync.Mutex // a form may send requests concurrently
	texts []string
}

type headerWarningsKey struct{}

// runAction runs the action of a form, and adds the API's Warning headers to the warnings of the visit.
func runAction(v *Visit, do FormAction) (next string, err error) {
	collected := new(headerWarnings)
	ctx := client.Confirm(client.Confirm(v.Context(), platform.OnlyExplicit), v.PostForm[confirmedField]...)
	v.Request = v.WithContext(context.WithValue(ctx, headerWarningsKey{}, collected))
	next, err = do(v)
	v.Warnings = append(v.Warnings, collected.texts...)
	return next, err
}

func collectWarnings(ctx context.Context, header http.Header) {
	collected, isForm := ctx.Value(headerWarningsKey{}).(*headerWarnings)
	if !isForm {
		return
	}
	collected.mu.Lock()
	defer collected.mu.Unlock()
	collected.texts = append(collected.texts, api.HeaderWarnings(header)...)
}

package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"mime/multipart"
	"net/http"
	"sync"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

// Order queues a command for each of the named devices, a few at a time. The
// first error ends it.
func Order(ctx context.Context, base string, names map[string]bool, command string) error {
	devices, err := Objects(ctx, base, names)
	if err != nil {
		return err
	}
	if len(devices) < len(names) {
		return fmt.Errorf("api: the inventory at %s has %d of %d devices", base, len(devices), len(names))
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	next := make(chan ids.Object)
	var posting sync.WaitGroup
	for range workers {
		posting.Go(func() {
			for id := range next {
				body := platform.NewOperation{Device: id, Text: command}.Append(nil)
				if _, err := Call(ctx, http.MethodPost, base+"/devicecontrol/operations", body); err != nil {
					cancel(err)
				}
			}
		})
	}
	for _, id := range devices {
		if ctx.Err() != nil {
			break
		}
		next <- id
	}
	close(next)
	posting.Wait()
	return context.Cause(ctx)
}

// Upload stores a file at the server and returns its URL.
func Upload(ctx context.Context, base, name string, content []byte) (url string, err error) {
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	part, err := form.CreateFormFile("file", name)
	if err == nil {
		_, err = part.Write(content)
	}
	if err := errors.Join(err, form.Close()); err != nil {
		return "", fmt.Errorf("api: uploading %s: %w", name, err)
	}
	answer, err := call(ctx, http.MethodPost, base+platform.BinariesPath, form.FormDataContentType(), body.Bytes())
	if err != nil {
		return "", err
	}
	var stored struct{ Self string }
	if err := json.Unmarshal(answer, &stored); err != nil {
		return "", fmt.Errorf("api: reading the answer to the upload of %s: %w", name, err)
	}
	return stored.Self, nil
}

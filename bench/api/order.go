package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"mime/multipart"
	"net/http"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/util/parallel"
)

// Order queues a command for each of the named devices, a few at a time. The
// first error ends it.
func Order(ctx context.Context, base string, names map[string]bool, command string) error {
	devices, err := Find(ctx, base, names)
	if err != nil {
		return err
	}
	return OrderEach(ctx, base, devices, command, false)
}

// Find is Objects, but fails unless all names are there.
func Find(ctx context.Context, base string, names map[string]bool) (map[string]ids.Object, error) {
	devices, err := Objects(ctx, base, names)
	if err == nil && len(devices) < len(names) {
		return nil, fmt.Errorf("api: the inventory at %s contains only %d of the %d expected devices", base, len(devices), len(names))
	}
	return devices, err
}

// OrderEach is Order for devices that were found. With await, it returns when all operations have succeeded.
func OrderEach(ctx context.Context, base string, devices map[string]ids.Object, command string, await bool) error {
	return parallel.UntilError(ctx, workers, slices.Collect(maps.Values(devices)), func(ctx context.Context, id ids.Object) error {
		return postOperation(ctx, base, platform.NewOperation{Device: id, Text: command}.Append(nil), await)
	})
}

// askEvery is how often an awaited operation is read.
const askEvery = 50 * time.Millisecond

func postOperation(ctx context.Context, base string, body []byte, await bool) error {
	url := base + "/devicecontrol/operations"
	answer, err := Call(ctx, http.MethodPost, url, body)
	if err != nil || !await {
		return err
	}
	for {
		var o struct{ ID, Status, FailureReason string }
		err = json.Unmarshal(answer, &o)
		switch {
		case err != nil:
			return fmt.Errorf("api: cannot read an operation: %w", err)
		case o.Status == "SUCCESSFUL":
			return nil
		case o.Status == "FAILED":
			return fmt.Errorf("api: operation %s failed: %s", o.ID, o.FailureReason)
		}
		time.Sleep(askEvery)
		answer, err = Call(ctx, http.MethodGet, url+"/"+o.ID, nil)
		if err != nil {
			return err
		}
	}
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
		return "", fmt.Errorf("api: cannot upload %s: %w", name, err)
	}
	answer, err := call(ctx, http.MethodPost, base+platform.BinariesPath, form.FormDataContentType(), body.Bytes())
	if err != nil {
		return "", err
	}
	var stored struct{ Self string }
	if err := json.Unmarshal(answer, &stored); err != nil {
		return "", fmt.Errorf("api: cannot read the response to the upload of %s: %w", name, err)
	}
	return stored.Self, nil
}

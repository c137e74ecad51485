package apitest

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// Decoders is an in-memory fake of one tenant's decoders, for tests. It does not really decode:
// TryDecoder returns fixed results, and every decoder has one dead letter with the ID 7.
type Decoders struct {
	mu  sync.Mutex
	all map[string]api.Decoder
}

var _ api.Decoders = (*Decoders)(nil)

// Decoders implements api.Decoders.
func (d *Decoders) Decoders(string) (list []api.Decoder, _ error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(d.all)) {
		one := d.all[name]
		one.Script = ""
		list = append(list, one)
	}
	return list, nil
}

// Decoder implements api.Decoders.
func (d *Decoders) Decoder(_ context.Context, _, name string) (api.Decoder, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	one, found := d.all[name]
	if !found {
		return one, api.Refuse(api.ErrNotFound, "There is no decoder %q.", name)
	}
	waiting := 0
	dead := 1
	one.Waiting = &waiting
	one.Dead = &dead
	return one, nil
}

// PutDecoder implements api.Decoders.
func (d *Decoders) PutDecoder(_ context.Context, _ *access.Principal, name string, c api.DecoderChange, create bool) (api.Decoder, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	one, found := d.all[name]
	if found == create {
		return one, api.Refuse(api.ErrConflict, "There is a decoder %q, or there is none.", name)
	}
	one.Name = name
	switch {
	case c.Script != nil:
		one.Kind = api.DecoderScript
		one.Script = *c.Script
		one.FPort = cmp.Or(one.FPort, new(1))
	case c.Builtin != nil:
		one.Kind = api.DecoderBuiltin
		one.Builtin = *c.Builtin
	case c.URL != nil:
		one.Kind = api.DecoderURL
		one.URL = *c.URL
		one.Timeout = 10
	}
	if one.Kind != api.DecoderURL {
		one.FPort = cmp.Or(c.FPort, one.FPort)
		one.KeepDays = cmp.Or(c.KeepDays, one.KeepDays, new(7))
	}
	if c.Output != nil {
		one.Output = &c.Output
	}
	if c.Authorization != nil {
		one.HasAuthorization = *c.Authorization != ""
	}
	if c.Secret != nil {
		one.Signed = *c.Secret != ""
	}
	if d.all == nil {
		d.all = map[string]api.Decoder{}
	}
	d.all[name] = one
	return one, nil
}

// RemoveDecoder implements api.Decoders.
func (d *Decoders) RemoveDecoder(ctx context.Context, _ *access.Principal, name string) error {
	_, err := d.Decoder(ctx, "", name)
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.all, name)
	return err
}

var decodedAt = time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)

// DecoderCalls implements api.Decoders.
func (d *Decoders) DecoderCalls(ctx context.Context, _, name string) ([]api.DecoderCall, error) {
	_, err := d.Decoder(ctx, "", name)
	return []api.DecoderCall{{Time: decodedAt, ID: "7", Device: "1", Path: "/33456/0/123", Bytes: 2, Attempt: 7, Status: 500, Duration: 12, Failure: "The answer is 500."}}, err
}

// DeadValues implements api.Decoders.
func (d *Decoders) DeadValues(ctx context.Context, _, name, after string, most int) ([]api.DeadValue, error) {
	_, err := d.Decoder(ctx, "", name)
	if after != "" || most == 0 {
		return nil, err
	}
	return []api.DeadValue{{Cursor: "7", ID: "7", Time: decodedAt, Since: decodedAt, Device: "1", Path: "/33456/0/123", Bytes: 2, Value: "0a0b", Attempts: 7, Failure: "The answer is 500."}}, err
}

// RetryDecoder implements api.Decoders.
func (d *Decoders) RetryDecoder(ctx context.Context, _, name, id string) (int, error) {
	if id != "" && id != "7" {
		return 0, api.Refuse(api.ErrNotFound, "There is no dead letter %q.", id)
	}
	_, err := d.Decoder(ctx, "", name)
	return 1, err
}

// TryDecoder implements api.Decoders. It reports a failure for the value "ff" and success for any
// other value. For a script, the result is the request encoded as JSON.
func (d *Decoders) TryDecoder(ctx context.Context, _, name string, v api.TryValue) (api.Tried, error) {
	one, err := d.Decoder(ctx, "", name)
	switch {
	case err != nil && name != "":
		return api.Tried{}, err
	case one.URL != "" && v.Value == "ff":
		return api.Tried{Value: v.Value, Status: 500, Failure: "The answer is 500."}, nil
	case one.URL != "":
		return api.Tried{Value: v.Value, Status: 200, Duration: 3, Answer: json.RawMessage(`{"success":true}`)}, nil
	case v.Value == "ff":
		return api.Tried{Value: v.Value, Log: "one byte\n", Failure: "The payload is too short."}, nil
	}
	request, err := json.Marshal(v)
	return api.Tried{
		Value: v.Value, Result: request, Answer: json.RawMessage(`{"success":true}`), Warnings: []string{"The battery is low."},
		Fields: []api.TriedField{{Name: "log[].litres", Value: "12", Count: 3, Becomes: "series use.V in l"}},
	}, err
}

// Redecode implements api.Decoders. It finishes immediately and reports two replaced payloads.
// Unless the request is limited to one device, it also reports one failed payload.
func (d *Decoders) Redecode(ctx context.Context, _, name string, r api.Redecode) error {
	if _, err := d.Decoder(ctx, "", name); err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	one := d.all[name]
	one.Redecoding = new(false)
	one.LastRedecode = &api.Redecoded{Redecode: r, Started: decodedAt, Replaced: 2}
	if r.Device == "" {
		one.LastRedecode.Failed = 1
		one.LastRedecode.Failure = "The payload is too short."
	}
	d.all[name] = one
	return nil
}

// Reach implements api.Decoders. The fake knows no devices, so it returns no counts.
func (*Decoders) Reach(context.Context, string, uint16, *devicetype.Mapping, []ids.Object) ([]api.DecoderReach, error) {
	return nil, nil
}

package decoders

import (
	"encoding/json"
	"testing"
	"time"

	"dormouse/actors/decoding"
	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/core/outbound"
	"dormouse/node/core/owner"
)

var began = time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)

// newEndedCall returns a call for callTracker.release.
func newEndedCall(id ids.Operation, failure string) *endedCall {
	return &endedCall{DecoderCall: api.DecoderCall{ID: id.String(), Failure: failure}}
}

// A decoder that hangs uses up only its own slots, and a device only one of them.
func TestPlaces(t *testing.T) {
	var w callTracker
	w.reset()
	hangs, other := decoding.Queue{Decoder: "hangs"}, decoding.Queue{Decoder: "other"}
	for i := range maxCallsPerQueue {
		if got := w.acquire(hangs, ids.Operation(i), ids.Object(i)); got != admitted {
			t.Fatalf("call %d: %d", i, got)
		}
	}
	for _, c := range []struct {
		q    decoding.Queue
		id   ids.Operation
		at   ids.Object
		want admission
	}{
		{hangs, 0, 0, deviceBusy}, {hangs, 100, 100, noSlot}, {other, 101, 1, admitted}, {other, 102, 1, deviceBusy}, {other, 103, 2, admitted},
	} {
		if got := w.acquire(c.q, c.id, c.at); got != c.want {
			t.Errorf("value %d of device %d for %s: %d, want %d", c.id, c.at, c.q.Decoder, got, c.want)
		}
	}
	if hungry := w.release(began, hangs, 0, nil); len(hungry) != 1 || hungry[0] != 0 {
		t.Error("nobody is told of the free place")
	}
}

// Failures in a row pause a decoder, and one success ends that.
func TestPausesOfADecoder(t *testing.T) {
	var w callTracker
	w.reset()
	q := decoding.Queue{Decoder: "d"}
	fail := func(id ids.Operation, failure string) time.Duration {
		t.Helper()
		if got := w.acquire(q, id, ids.Object(id)); got != admitted {
			t.Fatalf("value %d: %d", id, got)
		}
		w.release(began, q, id, newEndedCall(id, failure))
		return max(w.pausedUntil(q).Sub(began), 0)
	}
	for i := range 12 {
		want := time.Duration(0)
		if i >= outbound.BreakerThreshold-1 {
			want = decoding.Pauses[min(i-outbound.BreakerThreshold+1, len(decoding.Pauses)-1)]
		}
		if got := fail(ids.Operation(i), "no"); got != want {
			t.Errorf("failure %d: a pause of %s, want %s", i+1, got, want)
		}
	}
	if w.acquire(q, 50, 50) != admitted || w.acquire(q, 51, 51) != noSlot {
		t.Error("a broken decoder is not asked with one value at a time")
	}
	w.release(began, q, 50, newEndedCall(50, ""))
	if w.acquire(q, 52, 52) != admitted || w.acquire(q, 53, 53) != admitted {
		t.Error("it is not healed")
	}
	for i := range ids.Operation(30) {
		w.acquire(q, 100+i, ids.Object(100+i))
		w.release(began, q, 100+i, newEndedCall(100+i, ""))
	}
	if last := w.recentCalls(q, 0); len(last) != keptCalls || last[keptCalls-1].ID != "129" {
		t.Errorf("%d calls are kept: %v", len(last), last)
	}
}

func TestBadValuesPauseNoDecoder(t *testing.T) {
	for name, c := range map[string]struct {
		status, devices  int
		badValue, paused bool
	}{
		"400 for many devices": {400, 20, true, false},
		"500 for few devices":  {500, outbound.BreakerThreshold - 1, false, false},
		"500 for many devices": {500, outbound.BreakerThreshold, false, true},
		"503 for one device":   {503, 1, false, true},
	} {
		var w callTracker
		w.reset()
		q := decoding.Queue{Decoder: "d"}
		for i := range 20 {
			device := ids.Object(i % c.devices)
			w.acquire(q, ids.Operation(i), device)
			w.release(began, q, ids.Operation(i), &endedCall{api.DecoderCall{Device: device.String(), Status: c.status, Failure: "no"}, c.badValue})
		}
		if paused := w.pausedUntil(q).After(began); paused != c.paused {
			t.Errorf("%s: paused is %v", name, paused)
		}
	}
}

// TestArgumentsAreGolden: they are formats between nodes (docs/formats/calls.md).
func TestArgumentsAreGolden(t *testing.T) {
	for want, v := range map[string]any{
		`{"shard":3,"decoder":"d","after":"AQ==","limit":2}`: queueArgs{3, "d", []byte{1}, 2},
		`{"shard":3,"decoder":"d","id":7,"before":5}`:        retryArgs{3, "d", 7, 5},
		`{"waiting":1,"dead":2,"calls":[{"time":"2026-12-01T12:00:00Z","id":"1","device":"2","resourcePath":"/3/0/0","bytes":3,"attempt":4,"status":200,"duration":5,"answer":"{}"}]}`: queueState{1, 2, []api.DecoderCall{
			{Time: began, ID: "1", Device: "2", Path: "/3/0/0", Bytes: 3, Attempt: 4, Status: 200, Duration: 5, Answer: "{}"}}, nil},
		`{"shard":3,"decoder":"d","progress":{"device":"7","started":"2026-12-01T12:00:00Z","replaced":0,"failed":0,"revision":5,"next":"AQ=="}}`: redecodeArgs{
			queueArgs{In: 3, Decoder: "d"}, progress{api.Redecoded{Redecode: api.Redecode{Device: "7"}, Started: began}, 5, []byte{1}}},
	} {
		if got, err := owner.Encode(nil, v); err != nil || string(got) != want+"\n" {
			t.Errorf("%s, %v; want %s", got, err, want)
		}
	}
}

func TestTimeouts(t *testing.T) {
	for raw, want := range map[string]time.Duration{
		`10`: 10 * time.Second, `0.5`: 500 * time.Millisecond, `"500ms"`: 500 * time.Millisecond, `"1m"`: time.Minute,
		`0`: 0, `5000`: 0, `-1`: 0, `"10"`: 0, `"1ms"`: 0, `1e300`: 0, `{}`: 0,
	} {
		if got, err := parseTimeout(raw); got != want || (err != nil) != (want == 0) || !json.Valid([]byte(raw)) {
			t.Errorf("%s: %s, %v; want %s", raw, got, err, want)
		}
	}
}

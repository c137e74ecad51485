package refusals

import (
	"bytes"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/model"
	"dormouse/codec/trace"
)

// TestFresh: a fleet that comes at once is not recorded, but for the first of it.
func TestFresh(t *testing.T) {
	now := time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)
	tracer, places := NewTracer(), 0
	for range 1000 {
		if tracer.Fresh(now) {
			places++
		}
	}
	if places != maxFresh || tracer.Fresh(now.Add(23*time.Hour)) || !tracer.Fresh(now.Add(24*time.Hour)) {
		t.Errorf("%d places", places)
	}
}

// TestNothingSecretStays: what comes in is blanked.
func TestNothingSecretStays(t *testing.T) {
	tracer := NewTracer()
	now := time.Now()
	tracer.Add(ids.Endpoint(1), 1, &trace.Message{At: now, Raw: []byte("\x40\x03\x00\x01\xb10\x010\x015\xffkey")}, model.Core())
	since, found, more := tracer.Of(1, 1, 0, 10)
	if len(found) != 1 || bytes.Contains(found[0].Said[0].Raw, []byte("key")) || !found[0].Blanked || more || !since.Equal(now) {
		t.Errorf("%v %v %v", since, found, more)
	}
}

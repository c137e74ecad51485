package client

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

var errDisk = errors.New("the disk fails")

// failingState counts reads, and fails one.
type failingState struct {
	wire.Reader
	reads, failing int // counted from 1
}

func (s *failingState) Get(shard ids.Shard, c wire.Class, key, dst []byte) ([]byte, bool, error) {
	if s.reads++; s.reads == s.failing {
		return nil, false, errDisk
	}
	return s.Reader.Get(shard, c, key, dst)
}

func (s *failingState) Scan(shard ids.Shard, c wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	if s.reads++; s.reads == s.failing {
		return errDisk
	}
	return s.Reader.Scan(shard, c, from, to, reverse, f)
}

// playBootstraps has a device ask for a bootstrap over DTLS, and again after the node has failed in the middle of one.
func playBootstraps(w *world) {
	serial := w.announce(provision.Device{Mode: provision.NoSec, BootstrapMode: provision.PSK, BootstrapPSKID: "boot", BootstrapPSKKey: provision.NewKey([]byte("key"))})
	w.crash()
	if err := w.shakes("boot", serial); err != nil {
		w.t.Fatal(err)
	}
	w.deaf = true
	w.asks("bs", "ep="+testName)
	w.crash()
	w.deaf = false
	w.advance(time.Minute)
	w.crash()
	w.asks("bs", "ep="+testName)
	w.advance(10 * time.Minute)
}

// Each read of those bootstraps fails in turn. Its event must have no effect. After a retry, all must end as
// in a run that has only loaded the client again before that event.
func TestAFailedReadChangesNoBootstrap(t *testing.T) {
	// run returns the end of the story, and the number of the event that was disturbed, 0 for none.
	run := func(failingRead, reloadBefore int) (end string, disturbed int) {
		w, events := newWorld(t), 0
		state := &failingState{Reader: w.store, failing: failingRead}
		w.intercept = func(ev endpoint.Event, fx *endpoint.Effects) bool {
			if events++; events != reloadBefore {
				before := state.reads
				w.env.State = state
				w.c.Handle(w.now, ev, fx)
				if w.env.State = w.store; before >= failingRead || state.reads < failingRead {
					return true
				}
				if disturbed = events; fx.Batch.Len()+len(fx.Sends)+len(fx.Signposts) > 0 {
					t.Errorf("read %d fails in a %T, which writes %d bytes and sends %d datagrams", failingRead, ev, fx.Batch.Len(), len(fx.Sends))
				}
				fx.Reset()
			}
			var err error
			if w.c, err = Load(w.c.shard, w.id, w.boot); err != nil {
				t.Fatal(err)
			}
			return false
		}
		w.env.Random = func() uint32 { return uint32(events) + 1 }
		w.boot.Random = w.env.Random
		playBootstraps(w)
		return fmt.Sprint(w.events(), w.asked, w.signs, w.store.Records()), disturbed
	}
	if end, _ := run(0, 0); strings.Count(end, "BootstrapEnd") != 2 {
		t.Fatalf("the story does not have two bootstraps: %.200s", end)
	}
	for read := 1; ; read++ {
		got, event := run(read, 0)
		if event == 0 {
			t.Logf("%d reads have failed", read-1)
			return
		}
		if want, _ := run(0, event); got != want {
			t.Errorf("read %d fails in event %d:\n%q, want\n%q", read, event, got, want)
		}
	}
}

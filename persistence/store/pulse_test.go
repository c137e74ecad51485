package store

import (
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dormouse/internal/testkit/suite"
)

// TestPulse is a disk that hangs, answers for a while and hangs again.
func TestPulse(t *testing.T) {
	p := newPulse()
	at := func(after time.Duration) time.Time { return p.zero.Add(after) }
	now := p.begin()
	p.begun[now].Store(int64(time.Second))
	for i, step := range []struct {
		at             time.Duration
		ends           bool
		changed, stuck bool
	}{
		{2 * time.Second, false, false, false},
		{4*time.Second - 1, false, false, false},
		{4 * time.Second, false, true, true},
		{time.Minute, false, false, true},
		{time.Minute + calmFor - 1, true, false, true},
		{time.Minute + calmFor, true, true, false},
	} {
		if step.ends {
			p.end(now)
		}
		if changed := p.checkStuck(at(step.at)); changed != step.changed || p.stuck.Load() != step.stuck {
			t.Errorf("step %d: changed %t, stuck %t", i, changed, p.stuck.Load())
		}
	}
	if p.hangs.Load() != 1 || time.Duration(p.since.Load()) != time.Second {
		t.Errorf("%d hangs, the last since %v", p.hangs.Load(), time.Duration(p.since.Load()))
	}
}

// A process that was paused finds an old operation, which then ends.
func TestPauseIsNoHang(t *testing.T) {
	p := newPulse()
	for _, pause := range []time.Duration{time.Minute, 2 * time.Minute} {
		place, now := p.begin(), p.zero.Add(pause)
		p.checkStuck(now)
		p.checkStuck(now.Add(feelEvery))
		p.end(place)
		if p.checkStuck(now.Add(2 * feelEvery)); p.hangs.Load() != 0 {
			t.Fatalf("the disk hangs after %v", pause)
		}
	}
}

func TestPulseWithoutPlaces(t *testing.T) {
	p := newPulse()
	for range p.begun {
		p.begin()
	}
	if place := p.begin(); place >= 0 {
		t.Errorf("place %d of %d that are taken", place, len(p.begun))
	}
	p.end(-1)
}

// TestEachOperationThatHangsIsFelt: of the log, of a flush, of a directory, of reads.
func TestEachOperationThatHangsIsFelt(t *testing.T) {
	suite.Integration(t)
	for _, tc := range []struct {
		name, file string
		kinds      []errorfs.OpKind
	}{
		{"sync of the log", ".log", []errorfs.OpKind{errorfs.OpFileSyncData, errorfs.OpFileSync}},
		{"write of the log", ".log", []errorfs.OpKind{errorfs.OpFileWrite}},
		{"sync of a table", ".sst", []errorfs.OpKind{errorfs.OpFileSync, errorfs.OpFileSyncData, errorfs.OpFileSyncTo}},
		{"sync of the directory", "data", []errorfs.OpKind{errorfs.OpFileSync}},
		{"read of a table", ".sst", []errorfs.OpKind{errorfs.OpFileRead, errorfs.OpFileReadAt}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			var on atomic.Bool
			hung, answer := make(chan struct{}, 100), make(chan struct{})
			fs := errorfs.Wrap(vfs.NewCrashableMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
				for _, k := range tc.kinds {
					if on.Load() && op.Kind == k && strings.HasSuffix(op.Path, tc.file) {
						hung <- struct{}{}
						<-answer
					}
				}
				return nil
			}))
			s := opened(t, small(fs))
			r := rand.New(rand.NewPCG(1, 1))
			for i := range 8 {
				apply(t, s, noise(r, i, 64))
			}
			on.Store(true)
			worked := make(chan struct{})
			go func() {
				defer close(worked)
				for i := 8; len(hung) == 0; i++ {
					apply(t, s, noise(r, i, 64))
					_, _, _ = s.Get(1, 'v', []byte("000000/1"), nil)
				}
			}()
			<-hung
			hung <- struct{}{}
			if s.pulse.checkStuck(time.Now()); s.pulse.stuck.Load() {
				t.Error("it hangs at once")
			}
			for range minSlowChecks - 1 {
				s.pulse.checkStuck(time.Now().Add(answersWithin))
			}
			if !s.pulse.checkStuck(time.Now().Add(stuckAfter)) {
				t.Error("nobody feels it")
			}
			if since, stuck := s.Stuck(); !stuck || time.Since(since) > time.Minute {
				t.Errorf("stuck: %t, since %v", stuck, since)
			}
			on.Store(false)
			close(answer)
			<-worked
		})
	}
}

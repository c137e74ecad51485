package backup

import (
	"encoding/hex"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/core/system/systemtest"
)

func TestTimeComesFromTheAuditUntilThereIsARecord(t *testing.T) {
	now := time.UnixMilli(1_800_000_000_000)
	store := systemtest.New()
	door := owner.NewDoor(owner.Options{Env: &endpoint.Env{Shards: 1, State: store}})
	group := system.New(system.Options{Store: store, Door: door, Now: func() time.Time { return now }})
	s := NewTracker(group)
	door.Open(nil, s)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	audit := func(activity string, after any) time.Time {
		now = now.Add(time.Hour)
		at, _ := door.Led(ids.System)
		check(group.Turn(t.Context(), at, nil, func(c *system.Change) error { return c.Note(access.Management, activity, "", nil, after) }))
		return now
	}
	expect := func(want time.Time) {
		t.Helper()
		for _, s := range []*Tracker{s, NewTracker(group)} { // the second is that of a restarted node
			if got, err := s.Time(); err != nil || !got.Equal(want) {
				t.Fatalf("got %v, %v; want %v", got, err, want)
			}
		}
	}
	audit("backup.started", nil)
	audit("backup.failed", nil)
	audit("backup.finished", map[string]any{"bytes": 1, "confirm": true})
	expect(time.Time{})
	finished := audit("backup.finished", map[string]any{"bytes": 1})
	expect(finished)
	audit("user.created", nil)
	expect(finished)
	expect(audit("backup.saved", nil))

	now = time.UnixMilli(1_900_000_000_000)
	check(s.Note(t.Context(), 0))
	expect(now)
	if value, _, _ := group.Get(wire.ClassMeta, []byte("backup")); hex.EncodeToString(value) != "0180e0998dcc6e" {
		t.Errorf("the record is %x", value)
	}
	mark, err := s.Mark(t.Context())
	check(err)
	if _, found, _ := group.Get(wire.ClassMeta, []byte("backup/\x00\x00\x01\xba\x60\xd3\x38\x00")); !found || mark != now.UnixMilli() {
		t.Errorf("the mark %d is not stored under its key", mark)
	}

	begin := func() int64 {
		now = now.Add(time.Hour)
		mark, err := s.Mark(t.Context())
		check(err)
		return mark
	}
	succeed := func(named, want int64) {
		t.Helper()
		now = now.Add(time.Minute)
		check(s.Note(t.Context(), named))
		began, err := s.Began()
		if err != nil || began.UnixMilli() != want {
			t.Errorf("the last backup began at %v, %v; want %v", began, err, time.UnixMilli(want))
		}
	}
	second := begin()
	begin()
	succeed(second, second)
	succeed(second+1, second) // no backup has that mark
	oldest := begin()
	begin()
	succeed(0, oldest)
}

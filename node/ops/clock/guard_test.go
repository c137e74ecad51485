package clock

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/api"
)

const (
	day      = 24 * time.Hour
	twoYears = 730 * day
)

type memoryStore struct{ storetest.Store }

func (s *memoryStore) Commit(batches []wire.ShardBatch, _ bool) error {
	s.Apply(batches[0].Shard, batches[0].Batch)
	return nil
}

// run lets a node run for a while with a clock that is wrong by offset, and returns the true time afterwards.
func (s *state) run(now time.Time, offset, d time.Duration) time.Time {
	*s = s.advance(now.Add(offset), 0)
	for ; d > 0; d -= time.Minute {
		now = now.Add(time.Minute)
		*s = s.advance(now.Add(offset), time.Minute)
	}
	return now
}

var epoch = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)

func TestClockErrors(t *testing.T) {
	type phase struct{ offset, length time.Duration }
	for name, tc := range map[string]struct {
		phases     []phase
		difference time.Duration
		undone     []time.Duration
	}{
		"ahead":                   {[]phase{{twoYears, 5 * time.Minute}}, twoYears - 5*time.Minute, nil},
		"behind":                  {[]phase{{-twoYears, day}}, -twoYears, nil},
		"ahead, then behind":      {[]phase{{twoYears, time.Hour}, {-twoYears, time.Hour}}, -twoYears, nil},
		"both, then corrected":    {[]phase{{twoYears, time.Hour}, {-twoYears, time.Hour}, {0, 0}}, 0, []time.Duration{twoYears}},
		"long ahead, corrected":   {[]phase{{twoYears, 3 * day}, {0, 0}}, 0, []time.Duration{twoYears}},
		"two errors":              {[]phase{{twoYears, time.Hour}, {365 * day, time.Hour}, {0, 0}}, 0, []time.Duration{365 * day, twoYears}},
		"off for a week":          {[]phase{{7 * day, 3 * day}}, 4 * day, nil},
		"caught up":               {[]phase{{7 * day, 7 * day}}, 0, nil},
		"set back by three hours": {[]phase{{-3 * time.Hour, time.Hour}}, -2 * time.Hour, nil},
	} {
		s, now, wall := state{Limit: epoch, Estimate: epoch}, epoch, epoch
		for _, p := range tc.phases {
			now = s.run(now, p.offset, p.length)
			wall = now.Add(p.offset)
		}
		var undone []time.Duration
		for _, j := range s.undoneJumps(wall) {
			undone = append(undone, j.Ahead)
		}
		if got := s.difference(wall); got != tc.difference || !slices.Equal(undone, tc.undone) {
			t.Errorf("%s: the difference is %v, and %v are undone", name, got, undone)
		}
	}
}

// After a real week without power, a machine may start once with its old time. Only the operator can tell which is right.
func TestTheOperatorDecidesAboutAShortJump(t *testing.T) {
	for confirmed, want := range map[time.Duration]int{0: 1, 7 * day: 0} {
		s := state{Limit: epoch, Estimate: epoch, Generation: 1}
		now := s.run(s.run(epoch, 7*day, time.Hour), 0, time.Hour)
		if len(s.Jumps) != 1 || len(s.undoneJumps(now)) != 0 {
			t.Errorf("before the confirmation: %+v", s)
		}
		now = now.Add(confirmed)
		if s = s.adopt(announcement{2, now}).advance(now, 0); len(s.Jumps) != want || len(s.undoneJumps(now)) != want {
			t.Errorf("after confirming %v: %+v", now, s)
		}
	}
}

func TestNoClockMakesTheClusterRunMoreThanTwiceAsFast(t *testing.T) {
	random := seedtest.Rand(t)
	nodes, now := slices.Repeat([]state{{Limit: epoch, Estimate: epoch}}, 3), epoch
	for range 5000 {
		d := time.Duration(random.IntN(5)) * time.Minute
		for i := range nodes {
			nodes[i].run(now, time.Duration(random.IntN(3)-1)*time.Duration(random.Int64N(int64(twoYears)))>>random.IntN(24), d)
		}
		now = now.Add(d)
		s := &nodes[random.IntN(3)]
		if *s = s.adopt(announcement{Time: nodes[random.IntN(3)].Estimate}); s.Limit.Sub(epoch) > maxSpeed*now.Sub(epoch) || len(s.Jumps) > maxJumps {
			t.Fatalf("at %v, the state is %+v", now, s)
		}
	}
}

func TestFirstMaintenanceTime(t *testing.T) {
	bucket := series.BucketOf(epoch.UnixMilli())
	for name, tc := range map[string]struct {
		shard ids.Shard
		fill  func(*wire.Batch)
		want  time.Time
	}{
		"new data": {0, func(*wire.Batch) {}, epoch.Add(twoYears)},
		"data of an earlier release": {1, func(b *wire.Batch) {
			b.Put(wire.ClassMeta, endpoint.ServedKey, (&endpoint.Served{Until: epoch}).Append(nil))
		}, epoch},
		"the same without devices": {1, func(b *wire.Batch) { new(history.Packer).Close(bucket, b) }, time.UnixMilli(bucket.End()).Add(history.PackDelay)},
		"a restored backup": {ids.System, func(b *wire.Batch) {
			b.Put(wire.ClassMeta, recordKey, []byte("\x01"+`{"generation":1,"time":"2027-01-01T00:00:00Z"}`))
		}, epoch},
		"a restart": {ids.System, func(b *wire.Batch) {
			b.Put(wire.ClassNode, recordKey, []byte("\x01"+`{"limit":"2027-01-01T00:00:00Z","estimate":"2026-12-31T00:00:00Z","generation":1}`))
		}, epoch},
	} {
		synctest.Test(t, func(t *testing.T) {
			<-time.After(time.Until(epoch.Add(twoYears)))
			store, b := new(memoryStore), new(wire.Batch)
			tc.fill(b)
			store.Apply(tc.shard, b)
			for range 2 { // the second start has only what the first has saved
				g, err := Open(store, 2)
				if err != nil || g.Save() != nil {
					t.Fatal(name, err)
				}
				if got := g.MaintenanceTime(time.Now()); !got.Equal(tc.want) {
					t.Errorf("%s: got %v, want %v", name, got, tc.want)
				}
				store.DeleteClass(wire.ClassMeta)
			}
		})
	}
}

func TestAJumpCountsBeforeItIsSampled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, err := Open(new(memoryStore), 1)
		if err != nil {
			t.Fatal(err)
		}
		now := time.Now()
		past := now.Add(-twoYears)
		if !g.MaintenanceTime(now.Add(twoYears)).Equal(now) || !g.RecordTime(past).Equal(past) {
			t.Error("the maintenance time has jumped, or an old time was changed although the clock is right")
		}
		if g.wall = func() time.Time { return past }; !g.RecordTime(past).Equal(now) || g.Difference() != -twoYears {
			t.Errorf("a record is dated %v, and the difference is %v", g.RecordTime(past), g.Difference())
		}
	})
}

func TestConfirmationMustAgreeWithTheClock(t *testing.T) {
	for stated, want := range map[string]error{
		"2027-01-01": nil, "2026-12-31": nil, "2027-01-01T01:30:00+01:00": nil,
		"2027-01-02": api.ErrConflict, "2025-01-01": api.ErrConflict, "2027-01-01T02:00:00Z": api.ErrConflict,
		"": api.ErrUnprocessable, "1.1.2027": api.ErrUnprocessable,
	} {
		if err := (Confirmation{stated}).check(epoch); !errors.Is(err, want) {
			t.Errorf("%q: %v, want %v", stated, err, want)
		}
	}
}

func TestWhenTheMaintenanceTimeReachesADate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		now := time.Now()
		g := &Guard{started: now}
		g.current.Store(&sample{state: state{Limit: now.Add(-6 * day)}}) // the node was switched off for six days
		for date, want := range map[time.Duration]time.Duration{-7 * day: 0, -2 * day: 2 * day, 2 * day: 4 * day, 9 * day: 9 * day} {
			got := g.WhenReached(now.Add(date), now).Sub(now)
			if got != want {
				t.Errorf("%v is reached after %v, want %v", date, got, want)
			}
		}
	})
}

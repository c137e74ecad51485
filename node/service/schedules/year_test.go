package schedules_test

import (
	"maps"
	"testing"
	"time"

	"dormouse/codec/wire"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/storetest"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/schedules"
)

// TestAYearOfNights lets the leader change before every night, and adds outages, lost responses, second leaders and
// restores. The world checks after every event that no device has two open operations.
func TestAYearOfNights(t *testing.T) {
	suite.Integration(t)
	random := seedtest.Rand(t)
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	dateOf := func(t time.Time) string { return t.In(berlin).Format(time.DateOnly) }
	scenario(t, func(w *world) {
		const meters = 3
		for _, name := range []string{"a", "b", "c"} {
			w.addMeter(name)
		}
		w.create(nightly("*"))
		want := map[string]string{}      // the outcome of each night
		starts := map[string]time.Time{} // of the bulk operations, including those that a restore has lost
		var backup *storetest.Store
		var sinceBackup []string
		for day := range 365 {
			noon := time.Date(2027, 1, 1+day, 12, 0, 0, 0, berlin)
			date := dateOf(noon.AddDate(0, 0, 1))
			due := time.Date(2027, 1, 2+day, 2, 30, 0, 0, berlin)
			fault := random.IntN(12)
			want[date] = schedules.RunStarted
			sinceBackup = append(sinceBackup, date)
			switch {
			case date == "2027-03-28" || date == "2027-10-31": // the node is up during the whole change of the clocks
				w.upAt(noon.Add(13 * time.Hour))
				pass(4 * time.Hour)
			case fault == 0 && day < 364: // down for the whole day
				w.stop()
				want[date] = schedules.RunMissed
				continue
			case fault == 1:
				w.upAt(due.Add(61 * time.Minute))
				want[date] = schedules.RunMissed
			case fault == 2:
				w.upAt(due.Add(58 * time.Minute))
			case fault < 6: // the leader fails in the middle of the run
				w.upAt(due.Add(-61 * time.Second))
				w.losesAnswers.Store(1 + random.Int32N(6))
				pass(time.Second + time.Duration(random.IntN(500))*time.Millisecond)
				w.upAt(time.Now())
			case fault < 8: // two nodes believe that they lead
				w.upAt(due.Add(-70 * time.Second))
				w.start()
				pass(time.Minute)
			default:
				w.upAt(due.Add(-30 * time.Second))
			}
			w.losesAnswers.Store(0)
			jobs, err := w.bulk.List(w.Context(), api.BulkFilter{WithDeleted: true}, api.Page{Size: 100})
			w.ok(err)
			for _, b := range jobs.Items {
				created := b.Created.Time
				if first, known := starts[dateOf(created)]; known && !first.Equal(created) {
					t.Fatalf("runs have started at %s and at %s", first, created)
				}
				starts[dateOf(created)] = created
			}
			if _, started := starts[date]; started != (want[date] == schedules.RunStarted) || len(jobs.Items) > campaigns.KeptRuns {
				t.Fatalf("on %s, want the outcome %s, but the %d bulk operations say otherwise", date, want[date], len(jobs.Items))
			}
			if n := w.node.Store.Count(wire.ClassActive); len(starts) > 0 && want[date] == schedules.RunStarted && n != meters {
				t.Fatalf("on %s, %d commands wait", date, n)
			}
			switch {
			case backup == nil && random.IntN(20) == 0:
				backup = w.node.Store.Clone()
				sinceBackup = nil
			case backup != nil && random.IntN(3) == 0:
				w.stop()
				w.install(backup)
				w.upAt(time.Now())
				if s := w.get(); s.State != schedules.Paused {
					t.Fatalf("the restored schedule is %+v", s)
				}
				w.update(schedules.Change{Paused: new(false)})
				pass(time.Minute)
				for _, date := range sinceBackup {
					want[date] = schedules.RunUnknown
				}
				backup = nil
			}
		}
		got := map[string]string{}
		runs := w.runs()
		for _, run := range runs {
			got[dateOf(run.Due)] = run.Outcome
		}
		if len(runs) != 365 || !maps.Equal(got, want) {
			t.Errorf("the %d runs are\n%v, want\n%v", len(runs), got, want)
		}
		if n := w.node.Store.Count(wire.ClassOperation); n != meters*campaigns.KeptRuns {
			t.Errorf("%d operations remain", n)
		}
	})
}

package recovery_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/erasure"
	"dormouse/node/service/fleet/fleettest"
	"dormouse/node/service/telemetry"
)

// eraser returns a service that begins erasures. Their background work does not run.
func (w *world) eraser() *erasure.Service {
	s := erasure.New(w.Door, w.Store, w.data, feed.New(feed.Options{Door: w.Door}))
	w.Serve(s)
	return s
}

func withoutAudit(ctx context.Context, _ []api.ErasureEntry, erase func(context.Context) error) error {
	return erase(ctx)
}

func (w *world) eraseUntilNow(s *erasure.Service, id ids.Object) {
	w.t.Helper()
	plan := must(s.PlanErasure(w.t.Context(), id, api.ErasureRequest{Until: time.Now()}))
	_, err := s.Apply(w.t.Context(), plan, withoutAudit)
	w.step(err)
}

// measureAhead stores a reading with a date in the future.
func (w *world) measureAhead(id ids.Object, hours int, value int64) {
	w.measure(id, "volume", -hours, value)
}

// addFastMeter adds a device with a reading and an event that an erasure takes for misdated, and a reading that it keeps.
func (w *world) addFastMeter() ids.Object {
	id := w.add(meter("m"))
	w.measureAhead(id, 5, 1)
	w.measureAhead(id, 30, 2)
	must(w.data.CreateEvent(w.t.Context(), platform.Event{Source: id, Type: "t", Text: "T", Time: time.Now().Add(5 * time.Hour)}))
	return id
}

func TestMisdatedReadingsStayAway(t *testing.T) {
	for name, isDeleted := range map[string]bool{"a deleted device": true, "a device that is filled": false} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				id := w.addFastMeter()
				w.backUp()
				before := w.job()
				w.eraseUntilNow(w.eraser(), id)
				w.advance(6 * time.Hour)
				w.measure(id, "volume", -6, 3) // the clock has been set
				w.backUp()
				after := w.job()

				want := "3 2"
				if isDeleted {
					w.deleteDevice()
					want = "2"
				}
				before.FillsExisting = true
				w.equal("the erased items", w.run(before, all).History.Erased, 2)
				w.equal("the readings of the earlier backup", w.values(id), want)
				w.equal("events", w.Store.Count(wire.ClassReport), 0)
				w.deleteDevice()
				w.run(after, all)
				w.equal("the readings of the later backup", w.values(id), "3 2")
			})
		})
	}
}

func TestMisdatedReadingsStayAwayFromAFormerTenant(t *testing.T) {
	for name, isRemoved := range map[string]bool{"the new tenant exists": false, "the new tenant is removed": true} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				id := w.addFastMeter()
				w.backUp()
				eraser := w.eraser()
				w.step(w.Fleet.MoveDevice(w.t.Context(), id, "other"))
				w.eraseUntilNow(eraser.In("other"), id)
				w.step(w.Fleet.In("other").DeleteObject(w.t.Context(), id, api.Cascade{Force: true}))
				if isRemoved {
					w.step(eraser.RemoveTenant(w.t.Context(), "other"))
				}
				w.run(w.job(), all)
				w.equal("the readings", w.values(id), "2")
			})
		})
	}
}

func TestARepeatedErasureRemovesTheMisdatedReadingsThatARestoreHasBroughtBack(t *testing.T) {
	var list api.ErasureList
	beforeTheBackup := func(w *world) (*erasure.Service, ids.Object) {
		id := w.addFastMeter()
		eraser := w.eraser()
		w.eraseUntilNow(eraser, id)
		w.advance(7 * time.Hour)
		w.measure(id, "volume", -7, 3)
		w.measureAhead(id, 12, 4)
		return eraser, id
	}
	inWorld(t, func(w *world) {
		eraser, id := beforeTheBackup(w)
		w.step(nil)
		plan := must(eraser.PlanErasure(w.t.Context(), id, api.ErasureRequest{Until: time.Now().Add(-2 * time.Hour)}))
		must(eraser.Apply(w.t.Context(), plan, withoutAudit))
		w.equal("the readings", w.values(id), "3 2")
		list = must(eraser.List(w.t.Context(), ""))
	})
	inWorld(t, func(w *world) {
		eraser, id := beforeTheBackup(w)
		w.advance(72 * time.Hour)
		exists := func(string) (time.Time, bool, error) { return time.Time{}, true, nil }
		must(eraser.Repeat(w.t.Context(), must(eraser.PlanRepetition(list.Erasures, exists)), withoutAudit))
		w.equal("the readings after the restore", w.values(id), "3 2")
		w.equal("the ranges", must(eraser.List(w.t.Context(), "")).Erasures[0].Misdated, list.Erasures[0].Misdated)

		list.Erasures[0].Misdated[0].To = time.UnixMilli(series.MaxTime + 1)
		_, err := eraser.PlanRepetition(list.Erasures, exists)
		w.equal("an invalid range is refused", err != nil, true)
	})
}

func TestAnInterruptedErasureRemembersItsMisdatedReadings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		isFailing := true
		n := fleettest.NewWith(t, fleettest.Options{Commit: func(b *wire.Batch, store func()) error {
			err := b.Each(func(write wire.Write) error {
				c, _ := history.ParseCutoff(write.Value)
				if isFailing && write.Class == wire.ClassCutoff && c.IsUnfinished {
					return errors.New("the cut-off is not stored")
				}
				return nil
			})
			if err == nil {
				store()
			}
			return err
		}})
		w := &world{Node: n, t: t, data: n.Telemetry(access.Management).(*telemetry.Service)}
		id := w.addFastMeter()
		w.backUp()
		eraser := w.eraser()
		_, err := eraser.Apply(t.Context(), must(eraser.PlanErasure(t.Context(), id, api.ErasureRequest{Until: time.Now()})), withoutAudit)
		w.equal("the first request fails", err != nil, true)
		isFailing = false
		w.eraseUntilNow(eraser, id)
		job := w.job()
		job.FillsExisting = true
		w.run(job, all)
		w.equal("the readings", w.values(id), "2")
	})
}

func TestMisdatedSpansAreNotStoredBelowLevel9(t *testing.T) {
	inWorld(t, func(w *world) {
		w.Env.Level = func() format.Level { return format.Eighth }
		id := w.addFastMeter()
		w.eraseUntilNow(w.eraser(), id)
		w.equal("the readings", w.values(id), "2")
		w.equal("the spans", len(must(history.ReadCutoff(w.Store, w.Env.Shards.OfObject(id), "", id)).Misdated), 0)
	})
}

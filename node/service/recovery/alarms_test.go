package recovery_test

import (
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

func TestAnOpenAlarmReturnsOnlyIfItCannotHaveBeenErased(t *testing.T) {
	for steps, withheld := range map[string]int{
		"raise backup clear erase delete":                1,
		"raise backup clear delete erase":                1,
		"raise erase backup clear erase delete":          1,
		"raise backup delete recover clear erase delete": 1,
		"raise backup delete-at-level-7 erase":           1,
		"raise backup erase delete":                      0,
		"raise backup delete erase":                      0,
		"raise erase backup delete-at-level-7":           0,
		"raise backup clear erase-earlier delete":        0,
	} {
		t.Run(steps, func(t *testing.T) {
			inWorld(t, func(w *world) {
				id := w.add(withoutSecurity("m"))
				erase := func(until time.Time) {
					w.step(w.Do(w.Env.Shards.OfObject(id), func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) {
						fx.Fail(s.Data().PutCutoff("", id, &history.Cutoff{Until: until, Erased: now}, &fx.Batch))
					}, nil))
				}
				alarm := platform.Alarm{Source: id, Type: "leak", Text: "Leak", Severity: series.Major, Status: series.Active, Time: time.Now()}
				for step := range strings.FieldsSeq(steps) {
					switch step {
					case "raise":
						alarm = must(w.data.CreateAlarm(w.t.Context(), alarm))
					case "clear":
						must(w.data.UpdateAlarm(w.t.Context(), alarm.ID, platform.AlarmChange{Status: series.Cleared}))
					case "erase":
						erase(alarm.Time.Add(time.Millisecond))
					case "erase-earlier":
						erase(alarm.Time)
					case "recover":
						w.run(w.job(), all)
					default:
						w.play(step + " m")
					}
				}
				w.equal("the alarms that are left out", w.run(w.job(), all).WithheldAlarms, withheld)
				w.equal("the open alarms", w.Store.Count(wire.ClassAlarm), 1-withheld)
			})
		})
	}
}

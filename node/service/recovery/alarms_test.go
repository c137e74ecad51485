package recovery_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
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
				alarm := platform.Alarm{Source: id, Type: "leak", Text: "Leak", Severity: series.Major, Status: series.Active, Time: time.Now()}
				for step := range strings.FieldsSeq(steps) {
					switch step {
					case "raise":
						alarm = must(w.data.CreateAlarm(w.t.Context(), alarm))
					case "clear":
						must(w.data.UpdateAlarm(w.t.Context(), alarm.ID, platform.AlarmChange{Status: series.Cleared}))
					case "erase":
						w.eraseUntil(id, alarm.Time.Add(time.Millisecond))
					case "erase-earlier":
						w.eraseUntil(id, alarm.Time)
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

// subscribe starts to log the alarms and events in a device's shard, and returns a function that reads the log.
func (w *world) subscribe(device ids.Object) (read func() []changelog.Entry) {
	const kinds = changelog.Alarms | changelog.Events
	log := changelog.Log{State: w.Store, Shard: w.Env.Shards.OfObject(device)}
	query := changelog.Query{Kinds: kinds, Entries: 100, Bytes: 1 << 20}
	w.step(w.Do(log.Shard, func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) {
		query.After = must(s.Log.Admit(&fx.Batch, now, log, nil, kinds))
	}, nil))
	return func() []changelog.Entry { return must(log.Read(query)).Entries }
}

func TestSubscribersLearnThatAnAlarmIsOpenAgain(t *testing.T) {
	for name, add := range map[string]func(w *world) ids.Object{
		"an LwM2M device": func(w *world) ids.Object { return w.add(meter("m")) },
		"another device": func(w *world) ids.Object {
			return must(w.Fleet.CreateObject(w.t.Context(), change(`{"name":"pump","c8y_IsDevice":{}}`), api.IdempotencyKey{})).ID
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				id := add(w)
				group := w.group("South")
				w.step(w.Fleet.AddChild(w.t.Context(), group, platform.ChildAssets, id))
				w.addHistory(id)
				w.backUp()
				w.remove(id)
				read := w.subscribe(id)
				began := time.Now()

				w.run(w.job(), all)
				j := w.job()
				j.FillsExisting = true
				w.run(j, all)
				var messages []string
				for _, entry := range read() {
					_, alarm, err := changelog.ParseAlarm(&entry.Change)
					w.step(err)
					messages = append(messages, fmt.Sprint(entry.Change.Action, alarm.Type, alarm.Status, entry.Change.Parents))
					w.equal("the alarm is newer than its deletion", alarm.Updated.After(began), true)
				}
				w.equal("the messages", messages, []string{fmt.Sprint(changelog.Created, "leak", series.Active, []ids.Object{group})})
			})
		})
	}
}

package telemetry

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"time"

	"dormouse/actors/history"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/core/present"
)

func isNotFound(err error) bool { return errors.Is(err, api.ErrNotFound) }

func raws(one []byte) []json.RawMessage { return []json.RawMessage{one} }

func noAlarm(id string) error {
	return api.Refuse(api.ErrNotFound, "There is no alarm with ID %q.", id)
}

// alarm converts a stored alarm to its API form, with secrets redacted from the text and the source's
// name added.
func (s *Service) alarm(r *report) (platform.Alarm, error) {
	key, _ := series.ParseID(r.At)
	_, stored, _, err := series.ParseReport(key, r.Stored)
	if err == nil && stored == nil {
		err = series.ErrRecord
	}
	if err != nil {
		return platform.Alarm{}, err
	}
	a, err := present.Alarm(stored)
	a.Text = devicetype.BlankAlarmText(a.Type, a.Text, s.Env.ModelOf(s.tenant))
	a.Name = r.Source
	if err == nil && a.Name == "" {
		a.Name, _, _, err = s.Sources.Source(s.tenant, key.Device)
	}
	return a, err
}

// Alarms returns one page of the tenant's alarms that match the filter. It implements
// api.Telemetry.
func (s *Service) Alarms(ctx context.Context, f api.AlarmFilter, p api.Page) (list api.List[platform.Alarm], err error) {
	return readPage(ctx, s, &f.ReportFilter, p, alarmsOf(f), (*Service).alarm)
}

// alarmsOf returns the arguments that list the alarms with the filter's severities and statuses.
func alarmsOf(f api.AlarmFilter) reportArgs {
	return reportArgs{Alarms: true, Severities: f.Severities, Statuses: f.Statuses}
}

// Alarm returns the alarm with the given ID, or api.ErrNotFound. It implements api.Telemetry.
func (s *Service) Alarm(ctx context.Context, id string) (platform.Alarm, error) {
	k, ok := series.ParseID(id)
	if !ok {
		return platform.Alarm{}, noAlarm(id)
	}
	r, err := s.readReport(ctx, k, true, noAlarm(id))
	if err != nil {
		return platform.Alarm{}, err
	}
	return s.alarm(r)
}

var createAlarm = owner.New("createAlarm", owner.Once, (*Service).createAlarm)

// CreateAlarm raises an alarm, or increments the count of the source's open alarm of the same type. If
// the source is in maintenance, nothing is stored and the returned alarm has the ID api.NoAlarm.
// The method implements api.Telemetry.
func (s *Service) CreateAlarm(ctx context.Context, a platform.Alarm) (platform.Alarm, error) {
	if kept := s.kept(); a.Time.UnixMilli() < kept.Of(Alarms, a.Source, a.Type, func(fragment string) bool { return a.Other.Get(fragment) != nil }) {
		return a, tooOld(a.Time)
	}
	if quiet, err := s.Sources.Maintained(s.tenant, a.Source); err != nil || quiet {
		a.ID = api.NoAlarm
		a.Count = 0
		return a, err
	}
	made, err := createAlarm.Call(ctx, s, newArgs{Device: a.Source, New: raws(platform.AppendAlarm(nil, &a, ""))})
	if err != nil {
		return a, err
	}
	return s.alarm(&made)
}

func (s *Service) createAlarm(ctx context.Context, at owner.Here, args *newArgs) (made report, err error) {
	if len(args.New) != 1 {
		return made, api.ErrBadRequest
	}
	a, err := platform.ParseAlarm(args.New[0])
	if err != nil {
		return made, api.Refuse(api.ErrUnprocessable, "%v", err)
	}
	stored := series.Alarm{Report: series.Report{Type: a.Type, Text: a.Text}, Severity: a.Severity, Status: a.Status}
	if len(a.Other) > 0 {
		stored.Other = a.Other.Append(nil)
	}
	return owner.Result(func(made *report) error {
		return s.write(ctx, at, args.Device, asNew, func(now time.Time, r *history.Recorder, b *wire.Batch) error {
			stored.Created = now
			stored.Updated = now
			raised, _, err := r.Raise(a.Time, false, &stored, b)
			if err == nil {
				*made = alarmReport(raised)
			}
			return err
		})
	})
}

func alarmReport(a *series.Alarm) report {
	return report{At: alarmPosition(a).ID(), ID: a.First.ID(), Stored: a.Append(nil)}
}

// alarmArgs are the arguments of a call that changes or deletes one alarm. Fields with zero values
// leave the alarm unchanged.
type alarmArgs struct {
	keyArgs
	Text     *string            `json:"text,omitempty"`
	Severity series.Severity    `json:"severity,omitempty"`
	Status   series.Status      `json:"status,omitempty"`
	Other    platform.Fragments `json:"other,omitempty"`
	Delete   bool               `json:"delete,omitempty"`
	If       *reportArgs        `json:"if,omitempty"` // if set, an alarm that does not match is treated as missing
}

var changeAlarm = owner.New("changeAlarm", owner.Again, (*Service).changeAlarm)

// UpdateAlarm changes the text, severity, status or fragments of an alarm, and returns the updated
// alarm. It implements api.Telemetry.
func (s *Service) UpdateAlarm(ctx context.Context, id string, c platform.AlarmChange) (platform.Alarm, error) {
	if _, ok := series.ParseID(id); !ok {
		return platform.Alarm{}, noAlarm(id)
	}
	defer s.forgetAlarmCounts(s.tenant)
	made, err := changeAlarm.Call(ctx, s, alarmArgs{keyArgs: keyArgs{id}, Text: c.Text, Severity: c.Severity, Status: c.Status, Other: c.Other})
	if err != nil {
		return platform.Alarm{}, err
	}
	return s.alarm(&made)
}

// changeAlarm changes or deletes one alarm, and runs at the leader of the alarm's shard. It first tries the
// storage key that is encoded in the alarm's ID. An alarm's key can change, so if nothing is stored there,
// changeAlarm looks up the current key and tries again.
func (s *Service) changeAlarm(ctx context.Context, at owner.Here, a *alarmArgs) (report, error) {
	if a.Status != 0 && a.Status != series.Cleared && s.openAlarms != nil {
		ctx = context.WithoutCancel(ctx) // the change must be counted until its outcome is known; see openRows.fitsSnapshot
		reopening := &s.openAlarms[at.Shard()].reopening
		reopening.Add(1)
		defer reopening.Add(-1)
	}
	made, err := s.changeAlarmAt(ctx, at, a.key(), a)
	if !isNotFound(err) {
		return made, err
	}
	p, found, unread := s.place(a.key().Device)
	if unread != nil || !found {
		return made, cmp.Or(unread, err)
	}
	k, unread := p.AlarmKey(a.key()) // this reads all open alarms of the source, and may have to search
	if unread != nil || k == a.key() {
		return made, cmp.Or(unread, err)
	}
	return s.changeAlarmAt(ctx, at, k, a)
}

// changeAlarmAt changes or deletes the alarm that is stored under the key k, as the arguments in a specify,
// and returns the alarm.
func (s *Service) changeAlarmAt(ctx context.Context, at owner.Here, k series.Key, a *alarmArgs) (made report, err error) {
	made, err = owner.Result(func(made *report) error {
		return s.write(ctx, at, k.Device, asChange, func(now time.Time, r *history.Recorder, b *wire.Batch) error {
			changed, err := r.ChangeAlarm(k, func(old *series.Alarm) (keep bool, err error) {
				if a.If != nil && !(a.If.coversTime(old.Time) && a.If.matchesAlarm(old)) {
					return true, noAlarm(a.ID)
				}
				if a.Delete {
					return false, nil
				}
				before := *old
				if a.Text != nil {
					old.Text = *a.Text
				}
				if a.Severity != 0 {
					old.Severity = a.Severity
				}
				if a.Status != 0 {
					old.Status = a.Status
				}
				old.Other, err = merged(old.Other, a.Other)
				if string(old.Append(nil)) != string(before.Append(nil)) {
					old.Updated = now
				}
				return true, err
			}, b)
			if changed != nil {
				*made = alarmReport(changed)
			}
			return err
		})
	})
	if err == nil && made.Stored == nil {
		err = noAlarm(a.ID)
	}
	return made, err
}

// deviceArgs are the arguments of a call that concerns one device.
type deviceArgs struct {
	Device ids.Object `json:"device"`
}

// Shard returns the shard whose leader must run the call. It implements owner.Args.
func (a deviceArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.Device) }

var activeAlarms = owner.New("activeAlarms", owner.Again, (*Service).activeAlarms)

// ActiveAlarms returns the number of a source's alarms that are not cleared, by severity. It implements
// api.Telemetry.
func (s *Service) ActiveAlarms(ctx context.Context, source ids.Object) (map[series.Severity]int, error) {
	return activeAlarms.Call(ctx, s, deviceArgs{source})
}

func (s *Service) activeAlarms(_ context.Context, _ owner.Here, a *deviceArgs) (map[series.Severity]int, error) {
	p, found, err := s.place(a.Device)
	if err != nil || !found {
		return nil, err
	}
	count := map[series.Severity]int{}
	alarms, err := p.Alarms()
	for _, alarm := range alarms {
		count[alarm.Severity]++
	}
	return count, err
}

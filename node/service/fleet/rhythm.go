package fleet

import (
	"context"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/checkin"
)

// Rhythm returns a device's check-in pattern, which shows when the device usually wakes up and whether it is
// overdue. It implements api.Devices.
func (f *Fleet) Rhythm(_ context.Context, id ids.Object) (shown platform.Rhythm, err error) {
	v := f.request()
	now := time.Now()
	r, err := v.requireDevice(id)
	if err != nil {
		return shown, err
	}
	facts := v.rhythmFacts(&r, now)
	seen := checkin.At(&facts, now)
	shown = platform.Rhythm{
		State: string(seen.State), Since: platform.Stamp(seen.Since), AwakeUntil: platform.Stamp(seen.AwakeUntil),
		Next: platform.Stamp(seen.Next), LostAt: platform.Stamp(seen.LostAt), Usual: int64(max(seen.Usual, 0) / time.Second),
		LastContact: platform.Stamp(facts.Last), Waiting: int(r.Contact.Active),
	}
	shown.SleepAssumed = seen.State == checkin.Asleep && facts.SleepAssumed
	if seen.Regular || seen.Irregular {
		shown.Regular = &seen.Regular
	}
	for _, hour := range facts.Hours(now) {
		shown.Hours = append(shown.Hours, platform.CheckInHour{From: platform.Stamp(hour.From), Heard: hour.Heard})
	}
	if seen.State == checkin.NeverSeen {
		shown.Since = platform.Stamp(r.Record.Created)
	}
	shown.Connection, err = v.describeConnection(&r)
	return shown, err
}

// rhythmFacts collects the inputs from which checkin.At determines whether a device is asleep, late or
// lost.
func (v view) rhythmFacts(r *records, now time.Time) checkin.Facts {
	facts := r.Contact.Rhythm(v.env.Settings(), v.outagesOf(v.env.Shards.Of(r.ID), now))
	facts.Silence = time.Duration(max(r.Record.RequiredMinutes(), 0)) * time.Minute
	facts.Suspended = facts.Suspended || v.env.Suspended != nil && v.env.Suspended()[r.Record.Tenant]
	return facts
}

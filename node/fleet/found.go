package fleet

import (
	"strconv"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/rhythm"
	"dormouse/codec/wire"
	"dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/roster"
)

// found is a device as its records are now. fits: its state and what waits for it are still
// what is looked for.
func (l *lookout) found(r *records) (d backend.FoundDevice, fits bool, err error) {
	facts := l.rhythmOf(r, l.now)
	v := rhythm.At(&facts, l.now)
	if v.State == rhythm.NeverSeen {
		v.Since = r.registration.Created
	}
	c := &r.contact
	d = backend.FoundDevice{
		ID: r.id.Object().String(), Endpoint: r.registration.Name, State: string(v.State),
		Since: shown(v.Since), AwakeUntil: shown(v.AwakeUntil), Next: shown(v.Next), LastContact: shown(c.LastContact),
		Usual: int64(v.Usual / time.Second), Hours: hours(&facts, l.now), Waiting: int64(c.Active),
	}
	if c.Values > 0 {
		if d.Battery, err = l.number(r.id, lwm2m.NewPath(3, 0, 9)); err == nil {
			d.Signal, err = l.number(r.id, lwm2m.NewPath(4, 0, 2))
		}
		if err != nil {
			return d, false, err
		}
	}
	if mark, unread := history.ParseMark(c.Data); unread == nil && mark.Alarms > 0 {
		d.Alarms = l.alarmsOf(r.id.Object(), r.registration.Tenant)
	}
	l.cursor = roster.Cursor{Table: l.tables[l.env.Shards.Of(r.id)]}
	e := l.cursor.Find(r.id.Object())
	e.Device(^words.Needs(0), &l.device)
	l.device.State, l.device.Waiting, l.device.Heard, l.device.Battery, l.device.Alarms = placeOf(v.State), d.Waiting, c.LastContact, -1, 0
	if d.Battery != nil {
		l.device.Battery = *d.Battery
	}
	for i, name := range words.Severities {
		if d.Alarms[name] > 0 {
			l.device.Alarms |= 1 << i
		}
	}
	d.Name, d.Type, d.Firmware, d.Hardware, d.Cell, d.Serial = e.Name(), l.device.Type, l.device.Firmware, l.device.Hardware, l.device.Cell, l.device.Serial
	d.Refused = l.device.Refused
	return d, l.search.Match(&l.device, l.args.Groups, l.now), nil
}

func placeOf(s rhythm.State) int {
	for i, other := range rhythm.States {
		if other == s {
			return i
		}
	}
	return -1
}

// shown is a time as JSON has it.
func shown(t time.Time) time.Time {
	if t.IsZero() {
		return t
	}
	return t.UTC().Truncate(time.Millisecond)
}

// hours are 24 signs, "" where nothing was noted.
func hours(f *rhythm.Facts, now time.Time) string {
	var signs []byte
	for _, h := range f.Hours(now) {
		if h.Heard {
			signs = append(signs, '1')
		} else {
			signs = append(signs, '0')
		}
	}
	return string(signs)
}

// number is a last value that is an integer, nil for none.
func (v view) number(id ids.Endpoint, path lwm2m.Path) (*int64, error) {
	record, found, err := v.get(v.env.Shards.Of(id), wire.ClassValue, wire.ValueKey(id, path))
	if err != nil || !found {
		return nil, err
	}
	last, err := endpoint.ParseLastValue(record)
	if err != nil {
		return nil, nil // it is shown as unknown
	}
	n, err := strconv.ParseInt(last.Value.String(), 10, 64)
	if err != nil {
		return nil, nil // likewise
	}
	return &n, nil
}

// alarmsOf counts by the names that filter words have.
func (v view) alarmsOf(id ids.Object, tenant string) map[string]int {
	count, found := v.countAlarms(id, tenant)
	if !found {
		return nil
	}
	all := map[string]int{}
	for i, n := range []int{count.Critical, count.Major, count.Minor, count.Warning} {
		if n > 0 {
			all[words.Severities[i]] = n
		}
	}
	return all
}

// pace is how the table of a shard sees a device: as rhythmOf does.
func (v view) pace(id ids.Endpoint, c *endpoint.Contact, tenant string, interval int64, now time.Time) (rhythm.View, rhythm.Outlook) {
	facts := c.Rhythm(v.env.Settings(), v.outagesOf(v.env.Shards.Of(id), now))
	if interval != 0 {
		r := endpoint.Registration{Settings: endpoint.Settings{Interval: interval}}
		facts.Silence = time.Duration(max(r.RequiredMinutes(), 0)) * time.Minute
	}
	facts.Suspended = facts.Suspended || v.env.Suspended != nil && v.env.Suspended()[tenant]
	at := rhythm.At(&facts, now)
	return at, facts.Outlook(&at, now)
}

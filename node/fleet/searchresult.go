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

// buildResult makes the search result for a device from its current records. The table that found
// the device may be out of date, so it checks the search again: if fits is false, the device no
// longer matches.
func (l *searcher) buildResult(r *records) (d backend.FoundDevice, fits bool, err error) {
	facts := l.rhythmFacts(r, l.now)
	v := rhythm.At(&facts, l.now)
	if v.State == rhythm.NeverSeen {
		v.Since = r.registration.Created
	}
	c := &r.contact
	d = backend.FoundDevice{
		ID: r.id.Object().String(), Endpoint: r.registration.Name, State: string(v.State),
		Since: apiTime(v.Since), AwakeUntil: apiTime(v.AwakeUntil), Next: apiTime(v.Next), LastContact: apiTime(c.LastContact),
		Usual: int64(v.Usual / time.Second), Hours: formatHours(&facts, l.now), Waiting: int64(c.Active),
	}
	if c.Values > 0 {
		if d.Battery, err = l.readInteger(r.id, lwm2m.NewPath(3, 0, 9)); err == nil {
			d.Signal, err = l.readInteger(r.id, lwm2m.NewPath(4, 0, 2))
		}
		if err != nil {
			return d, false, err
		}
	}
	if mark, malformed := history.ParseMark(c.Data); malformed == nil && mark.Alarms > 0 {
		d.Alarms = l.alarmsBySeverity(r.id.Object(), r.registration.Tenant)
	}
	l.cursor = roster.Cursor{Table: l.tables[l.env.Shards.Of(r.id)]}
	e := l.cursor.Find(r.id.Object())
	e.Device(^words.Needs(0), &l.device)
	l.device.State, l.device.Waiting, l.device.Heard, l.device.Battery, l.device.Alarms = stateIndex(v.State), d.Waiting, c.LastContact, -1, 0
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

// stateIndex returns the index of a state in rhythm.States, or -1.
func stateIndex(s rhythm.State) int {
	for i, other := range rhythm.States {
		if other == s {
			return i
		}
	}
	return -1
}

// apiTime returns a time as the API shows it: in UTC, in whole milliseconds.
func apiTime(t time.Time) time.Time {
	if t.IsZero() {
		return t
	}
	return t.UTC().Truncate(time.Millisecond)
}

// formatHours returns one digit for each of the last 24 hours: 1 if the device was heard in it,
// otherwise 0. It returns "" if nothing was recorded.
func formatHours(f *rhythm.Facts, now time.Time) string {
	var digits []byte
	for _, h := range f.Hours(now) {
		if h.Heard {
			digits = append(digits, '1')
		} else {
			digits = append(digits, '0')
		}
	}
	return string(digits)
}

// readInteger returns the last value of a resource, or nil if there is none or it is no integer.
func (v view) readInteger(id ids.Endpoint, path lwm2m.Path) (*int64, error) {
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
		return nil, nil // shown as unknown too
	}
	return &n, nil
}

// alarmsBySeverity counts an object's uncleared alarms, keyed by the names in words.Severities.
func (v view) alarmsBySeverity(id ids.Object, tenant string) map[string]int {
	count, found := v.countAlarms(id, tenant)
	if !found {
		return nil
	}
	all := map[string]int{}
	for i, n := range count {
		if n > 0 {
			all[words.Severities[i]] = n
		}
	}
	return all
}

// judgeContact tells the roster whether a device is asleep, late or lost, and what to expect of
// it next. It uses the same facts as rhythmFacts, but needs only the contact record.
func (v view) judgeContact(id ids.Endpoint, c *endpoint.Contact, tenant string, interval int64, now time.Time) (rhythm.View, rhythm.Outlook) {
	facts := c.Rhythm(v.env.Settings(), v.outagesOf(v.env.Shards.Of(id), now))
	if interval != 0 {
		r := endpoint.Registration{Settings: endpoint.Settings{Interval: interval}}
		facts.Silence = time.Duration(max(r.RequiredMinutes(), 0)) * time.Minute
	}
	facts.Suspended = facts.Suspended || v.env.Suspended != nil && v.env.Suspended()[tenant]
	at := rhythm.At(&facts, now)
	return at, facts.Outlook(&at, now)
}

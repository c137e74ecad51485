package fleet

import (
	"cmp"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/checkin"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/searchindex"
)

// buildResult builds a device's entry in a search result from its stored records. The device was selected
// from an in-memory table that may be stale, so buildResult evaluates the search again. The result fits is
// false if the device no longer matches.
func (l *searcher) buildResult(r *records) (d api.FoundDevice, fits bool, err error) {
	facts := l.rhythmFacts(r, l.now)
	status := checkin.At(&facts, l.now)
	if status.State == checkin.NeverSeen {
		status.Since = r.Record.Created
	}
	contact := &r.Contact
	d = api.FoundDevice{
		ID: r.ID.Object().String(), Endpoint: r.Record.Name, State: string(status.State),
		Since: apiTime(status.Since), AwakeUntil: apiTime(status.AwakeUntil), Next: apiTime(status.Next), LastContact: apiTime(contact.LastContact),
		Usual: int64(status.Usual / time.Second), Hours: formatHours(&facts, l.now), Waiting: int64(contact.Active),
		ReplacedAt: r.Record.Replacement().Next.Time(),
	}
	if contact.Values > 0 {
		d.Battery, err = l.lastReading(r.ID, batteryLevel)
		if err == nil {
			d.Signal, err = l.lastReading(r.ID, signalStrength)
		}
		if err != nil {
			return d, false, err
		}
	}
	if mark, malformed := history.ParseMark(contact.Data); malformed == nil && mark.Alarms > 0 {
		d.Alarms = l.alarmsBySeverity(r.ID.Object(), r.Record.Tenant)
	}
	l.cursor = searchindex.Cursor{Table: l.tables[l.env.Shards.Of(r.ID)]}
	entry := l.cursor.Find(r.ID.Object())
	const allFields = ^search.Needs(0)
	entry.Device(allFields, &l.device)

	// Override the table's values with the current values from the records.
	l.device.State = slices.Index(checkin.States, status.State)
	l.device.Replaced = !d.ReplacedAt.IsZero()
	l.device.Waiting = d.Waiting
	l.device.Heard = contact.LastContact
	l.device.Next = status.Next
	l.device.OpenAlarms = d.OpenAlarms()
	l.device.Desired = int(contact.Desired)
	// Battery unknown, no alarms.
	l.device.Battery = -1
	l.device.Alarms = 0
	if d.Battery != nil {
		l.device.Battery = *d.Battery
	}
	for i, name := range search.Severities {
		if d.Alarms[name] > 0 {
			l.device.Alarms |= 1 << i
		}
	}
	if err := l.filteredBy.setFromRecords(l.view, r.ID, &l.device); err != nil {
		return d, false, err
	}
	d.Name = entry.Name()
	d.Type = l.device.Type
	d.Serial = l.device.Serial
	d.Firmware = l.device.Firmware
	d.Hardware = l.device.Hardware
	d.Position = entry.Position().ForAPI()
	d.Attributes = l.foundAttributes(entry)
	d.Cell, d.Refused = l.device.Cell, cmp.Or(l.certificateRejectionCause(r), l.device.Refused)
	return d, l.matchDevice(), nil
}

// apiTime returns a time as the API shows it: in UTC, in whole milliseconds.
func apiTime(t time.Time) time.Time {
	if t.IsZero() {
		return t
	}
	return t.UTC().Truncate(time.Millisecond)
}

// formatHours returns a device's recent activity as one digit for each of the last 24 hours: 1 if the device
// sent a message in that hour, and 0 otherwise. It returns "" if no activity was recorded.
func formatHours(f *checkin.Facts, now time.Time) string {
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

// lastReading returns a device's last known battery level or signal strength, depending on path. It
// returns nil if the device has not reported a valid value.
func (v view) lastReading(id ids.Endpoint, path lwm2m.Path) (*int64, error) {
	last, _, err := v.readLastValue(id, path)
	if n, known := searchindex.Reading(path, last.Value); known && err == nil {
		return &n, nil
	}
	return nil, err
}

// alarmsBySeverity counts an object's uncleared alarms, keyed by the names in search.Severities.
func (v view) alarmsBySeverity(id ids.Object, tenant string) map[string]int {
	count, found := v.countAlarms(id, tenant)
	if !found {
		return nil
	}
	all := map[string]int{}
	for i, n := range count {
		if n > 0 {
			all[search.Severities[i]] = n
		}
	}
	return all
}

// evaluateCheckIns determines whether a device is asleep, late or lost, and when it is next expected to check in.
// It reaches the same result as an evaluation of [view.rhythmFacts], but needs only c, the small record of
// the device's last contact. It implements searchindex.Pace.
func (v view) evaluateCheckIns(id ids.Endpoint, c *endpoint.Contact, tenant string, interval int64, now time.Time) (checkin.View, checkin.Outlook) {
	facts := c.Rhythm(v.env.Settings(), v.outagesOf(v.env.Shards.Of(id), now))
	if interval != 0 {
		r := endpoint.Registration{Settings: endpoint.Settings{Interval: interval}}
		facts.Silence = time.Duration(max(r.RequiredMinutes(), 0)) * time.Minute
	}
	facts.Suspended = facts.Suspended || v.env.Suspended != nil && v.env.Suspended()[tenant]
	at := checkin.At(&facts, now)
	return at, facts.Outlook(&at, now)
}

// certificateRejectionCauses maps the reasons for which the server ends a certificate-based DTLS session to the cause names
// that device searches use (search.CertificateCauses).
var certificateRejectionCauses = map[string]string{endpoint.WhyRevoked: "revoked", endpoint.WhyExpired: "expired", endpoint.WhyUntrusted: "unknown_ca"}

// certificateRejectionCause returns why the certificate of a device's DTLS session is no longer accepted, such as
// "revoked". The server will reject the device's next message for that reason. The result is "" if the
// certificate is still accepted, or if that cannot be determined at the moment.
func (l *searcher) certificateRejectionCause(r *records) string {
	key := wire.EndpointKey(r.ID)
	if r.Contact.KeyPair == 0 || r.Contact.LoadSecret(l.env.State, l.env.Shards.Of(r.ID), key) != nil {
		return ""
	}
	proof, err := r.Contact.OpenProof(l.env.Seal, key)
	if err != nil {
		return ""
	}
	why, _ := l.env.JudgeProof(l.now, proof)
	return certificateRejectionCauses[why]
}

package searchindex

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/actors/keyring"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/checkin"
)

// status holds the frequently changing attributes of a device, such as its connection state. They are derived
// from the stored record of the device's last contact and, for the optional [Columns], from further records.
type status struct {
	heard, since, next uint32 // last contact, start of the state and next check-in, in Unix seconds
	heardMillis        uint16 // millisecond part of heard
	waiting            uint16
	openAlarms         uint16
	alarmCounts        uint16 // the number of open alarms in four bits per severity; the most severe is lowest
	outlook            checkin.Outlook
	desired            uint8 // index in search.DesiredStates
	refused            uint8 // 1 + index of the cause in search.AllCauses; 0 if not rejected
	state              uint8 // index in checkin.States
	battery            int8  // percent; negative if unknown
	alarms             uint8 // one bit per severity of the open alarms; bit 0 is the most severe

	keys                 keyring.State // only with the column Keys
	fullHandshakePercent uint8         // see Entry.FullHandshakePercent
	hasPendingReads      bool          // the Reads that follow a Register are not over
}

// maxAlarmCount is the largest number that status.alarmCounts holds for one severity. It stands for any larger
// number too.
const maxAlarmCount = 0xf

// addAlarm records one open alarm of the device.
func (s *status) addAlarm(severity series.Severity) {
	if severity < series.Critical || severity > series.Warning {
		return
	}
	i := severity - series.Critical
	s.alarms |= 1 << i
	if s.alarmCounts>>(4*i)&maxAlarmCount < maxAlarmCount {
		s.alarmCounts += 1 << (4 * i)
	}
}

// Columns is a set of optional device attributes that are loaded into a Table only when a query needs
// them.
type Columns uint8

// The optional columns of a Table.
const (
	Batteries Columns = 1 << iota
	Alarms            // every scan loads alarms, because lists and maps show them by default
	Groups
	Keys
)

// Pace is a function that computes a device's connection state and expected check-ins from the record of its
// last contact, c. The results are exactly those that node/service/fleet shows. The argument interval is the number
// of minutes of silence after which the device counts as lost, or 0 if that is not configured.
type Pace func(id ids.Endpoint, c *endpoint.Contact, tenant string, interval int64, now time.Time) (checkin.View, checkin.Outlook)

// statusReader holds the inputs and caches needed to compute the statuses of one shard's devices at one
// point in time.
type statusReader struct {
	state   wire.Reader
	shard   ids.Shard
	pace    Pace
	columns Columns
	now     time.Time
	refused map[ids.Endpoint]Refusal
	tenants map[string]*history.Place // a nil entry means that the tenant has no data in the shard
	contact endpoint.Contact          // contact record of the current device
}

// statusOf computes the status of device e from its stored contact record, and looks up the severities
// of its open alarms and its handshakes.
func (a *statusReader) statusOf(e *Entry, record []byte) (s status, err error) {
	s, err = a.statusWithoutSeverities(e, record)
	if err == nil && s.openAlarms > 0 {
		err = a.severities(e, &s)
	}
	if err == nil {
		s.fullHandshakePercent, err = a.readFullHandshakePercent(e.row.id)
	}
	if err == nil && a.columns&Keys != 0 {
		s.keys, err = a.readKeyState(e.row.id)
	}
	return s, err
}

// statusWithoutSeverities computes the status of device e from its stored contact record, but leaves
// status.alarms, status.alarmCounts and status.fullHandshakePercent unset.
func (a *statusReader) statusWithoutSeverities(e *Entry, record []byte) (s status, err error) {
	c := &a.contact
	if err := c.Parse(record); err != nil {
		return s, fmt.Errorf("cannot read the contact record of endpoint %016x: %w", uint64(e.row.id), err)
	}
	var interval int64
	if text := e.shared(sharedInterval); text != "" { // avoid allocating a parse error for ""
		interval, _ = strconv.ParseInt(text, 10, 64)
	}
	v, outlook := a.pace(e.row.id, c, e.Tenant(), interval, a.now)
	s = status{
		heard: seconds(c.LastContact), since: seconds(v.Since), next: seconds(v.Next),
		waiting: uint16(min(c.Active, math.MaxUint16)), state: uint8(slices.Index(checkin.States, v.State)), battery: -1,
		outlook: outlook, desired: uint8(c.Desired), refused: a.refusedSince(e.row.id, c.LastContact),
	}
	s.hasPendingReads = c.Unread
	s.heardMillis = uint16(c.LastContact.Nanosecond() / 1e6)
	if len(c.Data) > 0 {
		if mark, err := history.ParseMark(c.Data); err == nil {
			s.openAlarms = mark.Alarms
		}
	}
	if a.columns&Batteries != 0 && c.Values > 0 {
		if s.battery, err = a.battery(e.row.id); err != nil {
			return s, err
		}
	}
	return s, err
}

// batteryLevelPath is the path of the Battery Level resource.
var batteryLevelPath = lwm2m.NewPath(3, 0, 9)

// battery returns the device's last known battery level in percent, or -1 if it is unknown.
func (a *statusReader) battery(id ids.Endpoint) (int8, error) {
	record, found, err := a.state.Get(a.shard, wire.ClassValue, wire.ValueKey(id, batteryLevelPath), nil)
	if err != nil || !found {
		return -1, err
	}
	v, err := endpoint.ParseLastValue(record)
	if err != nil {
		return -1, nil // treat a malformed record as an unknown level
	}
	return Percent(v.Value), nil
}

// Percent returns v as a percentage, or -1 if v is not an integer from 0 to 100.
func Percent(v lwm2m.Value) int8 {
	n, err := strconv.ParseInt(v.String(), 10, 64)
	if err != nil || n < 0 || n > 100 {
		return -1
	}
	return int8(n)
}

// placeOf returns the handle for reading a tenant's history data in this shard, or nil if the tenant
// has no data there. Results are cached.
func (a *statusReader) placeOf(tenant string) (*history.Place, error) {
	place, known := a.tenants[tenant]
	if !known {
		number, found, err := history.TenantOf(a.state, a.shard, tenant)
		if err != nil {
			return nil, err
		}
		if found {
			place = &history.Place{State: a.state, Shard: a.shard, Tenant: number}
		}
		if a.tenants == nil {
			a.tenants = map[string]*history.Place{}
		}
		a.tenants[tenant] = place
	}
	return place, nil
}

// severities adds each of the device's open alarms to its status s.
func (a *statusReader) severities(e *Entry, s *status) error {
	place, err := a.placeOf(e.Tenant())
	if place == nil {
		return err
	}
	place.Device = e.ID()
	alarms, err := place.Alarms()
	for _, alarm := range alarms {
		s.addAlarm(alarm.Severity)
	}
	return err
}

// addSeverities sets the severities of all devices of the table, with one scan of each tenant's open alarms.
// A look-up for each device would be slow when most of a large fleet has an alarm.
func (a *statusReader) addSeverities(t *Table, tenants map[string]bool) error {
	for tenant := range tenants {
		place, err := a.placeOf(tenant)
		if place != nil {
			cursor := Cursor{Table: t}
			all := history.Everyone{State: a.state, Shard: a.shard, Tenant: place.Tenant}
			err = all.Alarms(func(alarm *series.Alarm) bool {
				if e := cursor.Find(alarm.First.Device); e != nil && e.row.openAlarms > 0 && e.Tenant() == tenant {
					e.row.addAlarm(alarm.Severity)
				}
				return true
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// withFreshStatuses returns a copy of the table with all device statuses recomputed from the current contact
// records.
func (t *Table) withFreshStatuses(a *statusReader) (*Table, error) {
	next := *t
	next.rows = slices.Clone(t.rows)
	next.AsOf = a.now
	next.columns = a.columns
	cursor := Cursor{Table: &next}
	var failed error
	withAlarms := map[string]bool{} // tenants that have devices with open alarms
	suspects, err := a.scanHandshakeSuspects()
	if err != nil {
		return nil, err
	}
	err = a.state.Scan(a.shard, wire.ClassContact, nil, nil, false, func(key, value []byte) bool {
		if len(key) != 8 {
			return true
		}
		if e := cursor.Find(ids.Object(binary.BigEndian.Uint64(key))); e != nil {
			e.row.status, failed = a.statusWithoutSeverities(e, value)
			if e.row.openAlarms > 0 {
				withAlarms[e.Tenant()] = true
			}
			e.row.fullHandshakePercent = suspects.takePercent(e.row.id, &a.contact)
		}
		return failed == nil
	})
	if err == nil {
		err = failed
	}
	if err == nil {
		err = a.addSeverities(&next, withAlarms)
	}
	if err == nil && a.columns&Keys != 0 {
		err = a.addKeyStates(&next)
	}
	return &next, err
}

// adopt copies the device statuses from another table into t, and reads the statuses of any devices that the
// other table lacks. If more than maxChanged devices are lacking, reading them one by one would be slow. In
// that case adopt marks all statuses as outdated by clearing t.AsOf, so that the next scan reads them
// together.
func (t *Table) adopt(other *Table, a *statusReader) error {
	t.AsOf = other.AsOf
	t.columns = other.columns
	t.links = other.links
	var strange []ids.Endpoint
	at := 0
	for i := range t.rows {
		r := &t.rows[i]
		for at < len(other.rows) && other.rows[at].id < r.id {
			at++
		}
		if at < len(other.rows) && other.rows[at].id == r.id {
			r.status = other.rows[at].status
		} else {
			strange = append(strange, r.id)
			if len(strange) > maxChanged {
				t.AsOf = time.Time{}
				return nil
			}
		}
	}
	return t.loadStatuses(a, strange)
}

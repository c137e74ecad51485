package datamodel

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// kind is one of the three classes of data.
type kind struct{ name, path, dataType string }

var (
	measurements = &kind{"measurements", "/measurement/measurements", "MEASUREMENT"}
	events       = &kind{"events", "/event/events", "EVENT"}
	alarms       = &kind{"alarms", "/alarm/alarms", "ALARM"}
	kinds        = []*kind{measurements, events, alarms}
)

const (
	active       = "ACTIVE"
	acknowledged = "ACKNOWLEDGED"
	cleared      = "CLEARED"

	management = "management"

	// Times are in Unix milliseconds.
	second = int64(1000)
	minute = 60 * second
	hour   = 60 * minute
	day    = 24 * hour

	defaultRetentionDays = 400
)

// span is the range of numbers that the model accepts, with both ends.
type span struct{ min, max int64 }

func exactly(n int64) span { return span{n, n} }

func (s span) contains(o span) bool { return s.min <= o.min && o.max <= s.max }

// reading is the value of one series in a measurement.
type reading struct {
	series string // fragment.name
	value  float64
	unit   string
}

// record is a measurement, an event or an alarm. The node chooses its ID, and its time unless
// the device's counts. The model learns both from the first list that shows the record.
type record struct {
	kind       *kind
	id         string // "" until it is learned
	source     string
	typ        string
	time       span
	deviceTime int64 // what the device's clock said where time is the server's; 0 for none

	readings []reading // of a measurement, sorted by series
	text     string    // of an event or alarm
	note     string    // a fragment of an event
	severity string
	status   string
	count    span

	// origin is the value that caused an event. The API does not show it.
	origin value
	// optional is set where the docs allow both that the record exists and that it does not.
	// The next list that would show it decides.
	optional bool
	// mayEscalate is an occurrence with a higher severity that the node may have taken for a repetition.
	mayEscalate *record
}

// content is what must be equal in the model and in a list, besides time and count.
func (r *record) content() string {
	return fmt.Sprint(r.source, "|", r.typ, "|", r.deviceTime, r.readings, r.text, "|", r.note, "|", r.severity, "|", r.status)
}

// accepts reports whether a record that the node shows can be this one.
func (r *record) accepts(shown *record) bool {
	return r.source == shown.source && r.typ == shown.typ && r.deviceTime == shown.deviceTime &&
		slices.Equal(r.readings, shown.readings) && r.text == shown.text && r.note == shown.note &&
		r.severity == shown.severity && r.status == shown.status &&
		r.time.contains(shown.time) && r.count.contains(shown.count)
}

func (r *record) isOpenAlarm() bool { return r.kind == alarms && r.status != cleared }

func (r *record) hasFragment(name string) bool {
	return name == "note" && r.note != "" ||
		slices.ContainsFunc(r.readings, func(x reading) bool { return strings.HasPrefix(x.series, name+".") })
}

func sortReadings(list []reading) {
	slices.SortFunc(list, func(a, b reading) int { return cmp.Compare(a.series, b.series) })
}

// retentionRule keeps matching data for some days. An empty field matches all.
type retentionRule struct {
	id                    string
	kind                  *kind
	typ, fragment, source string
	days                  int64
}

func (rule retentionRule) matches(r *record) bool {
	return (rule.kind == nil || rule.kind == r.kind) && (rule.typ == "" || rule.typ == r.typ) &&
		(rule.source == "" || rule.source == r.source) && (rule.fragment == "" || r.hasFragment(rule.fragment))
}

// narrows reports whether a rule has more conditions than another one, including all of that one's. Both must match the same record.
func (rule retentionRule) narrows(other retentionRule) bool {
	own := [...]bool{rule.kind != nil, rule.typ != "", rule.fragment != "", rule.source != ""}
	others := [...]bool{other.kind != nil, other.typ != "", other.fragment != "", other.source != ""}
	for i := range own {
		if others[i] && !own[i] {
			return false
		}
	}
	return own != others && (other.fragment == "" || other.fragment == rule.fragment)
}

// tenant is all that one tenant has.
type tenant struct {
	name     string
	records  []*record
	rules    []retentionRule
	mappings map[int]mapping // its own, by resource
	// measured has the series that each source has had here, also those of deleted measurements.
	measured map[sourceSeries]bool
	// registrations are the times at which each source registered or was cleaned up. The node
	// makes events then, of which the model knows nothing else.
	registrations map[string][]span
}

type sourceSeries struct{ source, series string }

func newTenant(name string) *tenant {
	return &tenant{name: name, mappings: map[int]mapping{}, measured: map[sourceSeries]bool{}, registrations: map[string][]span{}}
}

// expired reports whether retention hides a record. The longest of the most specific rules counts, and
// the default only where none matches.
func (t *tenant) expired(r *record) bool {
	var days int64
	for _, rule := range t.rules {
		isOverridden := slices.ContainsFunc(t.rules, func(other retentionRule) bool { return other.matches(r) && other.narrows(rule) })
		if rule.matches(r) && !isOverridden {
			days = max(days, rule.days)
		}
	}
	return !r.isOpenAlarm() && r.time.max < time.Now().UnixMilli()-cmp.Or(days, defaultRetentionDays)*day
}

// tooOld reports whether a device's time is too old to be taken. A rule for one type, fragment
// or source that is shorter than that of the kind only hides the record.
func (t *tenant) tooOld(r *record) bool {
	return t.expired(r) && t.expired(&record{kind: r.kind, time: r.time, status: cleared})
}

// visible returns the records of a kind that retention does not hide.
func (t *tenant) visible(k *kind) (list []*record) {
	for _, r := range t.records {
		if r.kind == k && !t.expired(r) {
			list = append(list, r)
		}
	}
	return list
}

// markExpired notes that the node may delete hidden records at any time.
func (t *tenant) markExpired() {
	for _, r := range t.records {
		r.optional = r.optional || t.expired(r)
	}
}

func (t *tenant) add(r *record) {
	t.records = append(t.records, r)
	for _, x := range r.readings {
		t.measured[sourceSeries{r.source, x.series}] = true
	}
}

func (t *tenant) remove(matches func(*record) bool) {
	t.records = slices.DeleteFunc(t.records, matches)
}

func (t *tenant) removeSource(source string) {
	t.remove(func(r *record) bool { return r.source == source })
	delete(t.registrations, source)
	maps.DeleteFunc(t.measured, func(s sourceSeries, _ bool) bool { return s.source == source })
}

// openAlarm returns the alarm of a source and type that is not cleared, or nil.
func (t *tenant) openAlarm(source, typ string) *record {
	for _, r := range t.records {
		if r.isOpenAlarm() && r.source == source && r.typ == typ {
			return r
		}
	}
	return nil
}

// raise adds an alarm, or counts up the open one of its source and type. That one keeps its
// text, severity and status, and has the later of both times.
func (t *tenant) raise(alarm *record) {
	open := t.openAlarm(alarm.source, alarm.typ)
	if open == nil {
		t.add(alarm)
		return
	}
	open.count = span{open.count.min + alarm.count.min, open.count.max + alarm.count.max}
	open.time = span{max(open.time.min, alarm.time.min), max(open.time.max, alarm.time.max)}
}

// raiseByMapping is raise, except that an open alarm takes a higher severity with its text and status.
func (t *tenant) raiseByMapping(alarm *record) {
	t.raise(alarm)
	t.openAlarm(alarm.source, alarm.typ).escalate(alarm)
}

func (r *record) escalate(by *record) {
	if slices.Index(severities, by.severity) < slices.Index(severities, r.severity) {
		r.severity, r.text, r.status = by.severity, by.text, by.status
	}
}

// object is a managed object: a device, or one that has only posted data.
type object struct {
	label    string // its name in scenarios, and the endpoint name of a device
	isDevice bool
	hasClock bool // the device sends times

	id     string  // stays when the object is deleted
	tenant *tenant // nil while the object does not exist
	name   string  // differs each time that the object is added
	// released is set after a cleanup, until a tenant takes the endpoint name.
	released bool
	device   deviceState
	// firstPaths have had the plain series names in earlier devices with this endpoint name.
	firstPaths map[int]path
}

// model is what the node should have.
type model struct {
	tenants []*tenant // management is the first
	objects []*object
}

func newModel() *model {
	return &model{
		tenants: []*tenant{newTenant(management), newTenant("acme"), newTenant("bolt")},
		objects: []*object{
			{label: "meter", isDevice: true, hasClock: true},
			{label: "pump", isDevice: true, hasClock: true},
			{label: "valve", isDevice: true},
			{label: "hall"},
		},
	}
}

// add gives an object to a tenant. A tenant that takes back a name which it released gets
// the same device again. In any other case the device is new.
func (o *object) add(t *tenant, id, name string, useDeviceTime bool) {
	if o.tenant != t {
		o.firstPaths = maps.Collect(maps.All(o.firstPaths))
		maps.Copy(o.firstPaths, o.device.plainName)
		o.device = newDeviceState()
	}
	o.id, o.tenant, o.name, o.released = id, t, name, false
	o.device.useDeviceTime = useDeviceTime
}

// delete removes an object with its data in its tenant.
func (o *object) delete() {
	o.tenant.removeSource(o.id)
	o.tenant, o.released = nil, false
}

// move gives a device and its data to another tenant, but for what retention hides. That
// tenant may have kept data of the device from before.
func (o *object) move(to *tenant) {
	from, kept := o.tenant, slices.Clone(to.records)
	if slices.ContainsFunc(kept, func(r *record) bool { return r.source == o.id && r.isOpenAlarm() }) {
		o.device.foundAlarms = true
	}
	for _, r := range from.records {
		if r.source != o.id || from.expired(r) {
			continue
		}
		if slices.ContainsFunc(kept, r.mayShareID) {
			r.id = ""
		}
		to.add(r)
	}
	for s := range from.measured {
		if s.source == o.id {
			to.measured[s] = true
		}
	}
	to.registrations[o.id] = append(to.registrations[o.id], from.registrations[o.id]...)
	from.removeSource(o.id)
	o.tenant = to
}

// mayShareID reports whether two records have one ID, or may have: the model does not know the
// ID of a record that retention has hidden from the start. An alarm that was raised again also takes
// the ID of its last time.
func (r *record) mayShareID(other *record) bool {
	raisedAgain := other.kind == alarms && other.count.max > 1 && r.kind != measurements
	return r.id == other.id || r.source == other.source && (raisedAgain || other.id == "" && r.time == other.time)
}

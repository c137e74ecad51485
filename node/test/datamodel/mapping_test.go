package datamodel

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// All devices have instances of one object. These are its resources.
const (
	objectID = 31000

	temperature = 1 // a measurement
	phases      = 2 // a measurement; it has resource instances
	door        = 3 // an event
	pressure    = 4 // an alarm with a rule, and a measurement
	errorCodes  = 5 // an alarm with a rule; it has resource instances
	smoke       = 6 // an alarm without a rule
	water       = 7 // likewise
	unmapped    = 8

	// A value above the threshold matches the rule of an alarm.
	threshold = 100_000
)

func isMultiple(resource int) bool { return resource == phases || resource == errorCodes }

func raisesAlarm(resource int) bool { return resource >= pressure && resource <= water }

// path names a resource, or an instance of a multiple one.
type path struct{ instance, resource, resourceInstance int }

func (p path) resourcePath() string {
	return fmt.Sprintf("/%d/%d/%d", objectID, p.instance, p.resource)
}

func (p path) String() string {
	if isMultiple(p.resource) {
		return p.resourcePath() + "/" + strconv.Itoa(p.resourceInstance)
	}
	return p.resourcePath()
}

func (p path) compare(o path) int {
	return cmp.Or(p.instance-o.instance, p.resource-o.resource, p.resourceInstance-o.resourceInstance)
}

// value is one record of a message.
type value struct {
	path   path
	number float64
	time   int64 // by the device's clock; 0 for none
}

// message is a Send, a notification, or the answer to an Observe.
type message struct {
	values []value
	// complete is set if the message has all instances of its multiple resource.
	complete bool
}

// mapping says what becomes of the values of a resource. The zero mapping makes nothing.
type mapping struct {
	typ, series, unit string // of a measurement
	event             string // a type
	alarm, severity   string
	hasRule           bool
}

// mappingOf returns the tenant's own mapping, or else the one that it inherits.
func (m *model) mappingOf(t *tenant, resource int) mapping {
	if own, found := t.mappings[resource]; found {
		return own
	}
	return m.tenants[0].mappings[resource]
}

// deviceState is what the node must remember of a device's earlier messages.
type deviceState struct {
	useDeviceTime bool           // enableResourceLevelTimestamp
	plainName     map[int]path   // by resource: the instance whose series has no suffix
	latest        map[path]int64 // the time of each last value; -1 once one had none, and for lists
	newest        map[path]value // of resources with alarm rules
	reported      map[path]bool
	foundAlarms   bool // it has moved to a tenant that had kept an open alarm of its name
}

func newDeviceState() deviceState {
	return deviceState{latest: map[path]int64{}, plainName: map[int]path{}, newest: map[path]value{}, reported: map[path]bool{}}
}

// claimPlainName gives the series without a suffix to instance 0, the lowest that the device registers. Of its resource
// instances, the lowest that has been reported gets it. The path p is the lowest of its resource in the message.
func (d *deviceState) claimPlainName(p path) {
	if _, taken := d.plainName[p.resource]; taken {
		return
	}
	lowest := p
	for earlier := range d.reported {
		if earlier.resource == p.resource && earlier.compare(lowest) < 0 {
			lowest = earlier
		}
	}
	if lowest.instance != 0 {
		lowest.instance = 0
		lowest.resourceInstance = min(lowest.resourceInstance, 0)
	}
	d.plainName[p.resource] = lowest
}

// seriesOf returns the name of the series of a path.
func (d *deviceState) seriesOf(p path, to mapping) string {
	switch {
	case strings.Contains(to.series, "{instance}"):
		return strings.ReplaceAll(to.series, "{instance}", strconv.Itoa(p.instance))
	case d.plainName[p.resource] == p:
		return to.series
	case isMultiple(p.resource):
		return fmt.Sprintf("%s_%d_%d", to.series, p.instance, p.resourceInstance)
	}
	return fmt.Sprintf("%s_%d", to.series, p.instance)
}

// delivery is a message that a device has sent, while the model stores it.
type delivery struct {
	*model
	message
	from     *object
	received span
	perPath  map[path]int // how many values each path has
	earliest map[path]int64
}

// proves reports that the time of a value surely proves a repeat: it is in a log that goes back before
// it, and not beyond the last value. Of others the model accepts a second record.
func (d *delivery) proves(v value) bool {
	return d.earliest[v.path] != 0 && d.earliest[v.path] < v.time && v.time <= d.from.device.latest[v.path]
}

// receive stores what a message means.
func (m *model) receive(from *object, msg message, received span) {
	d := delivery{m, msg, from, received, map[path]int{}, map[path]int64{}}
	d.values = slices.Clone(d.values)
	slices.SortStableFunc(d.values, func(a, b value) int { return a.path.compare(b.path) })
	for _, v := range d.values {
		d.perPath[v.path]++
		if d.mapping(v).series != "" {
			from.device.claimPlainName(v.path)
		}
	}
	if msg.complete {
		maps.DeleteFunc(from.device.newest, func(p path, _ value) bool { return p.resourcePath() == msg.values[0].path.resourcePath() })
	}
	for _, v := range d.values {
		from.device.reported[v.path] = true
	}
	slices.SortStableFunc(d.values, func(a, b value) int { return cmp.Compare(a.time, b.time) })
	for _, v := range slices.Backward(d.values) {
		d.earliest[v.path] = v.time
	}
	d.storeMeasurements()
	d.storeEvents()
	for _, v := range d.values {
		if latest := from.device.latest; v.time == 0 || isMultiple(v.path.resource) {
			latest[v.path] = -1
		} else if latest[v.path] >= 0 {
			latest[v.path] = max(latest[v.path], v.time)
		}
	}
	for resource := pressure; resource <= water; resource++ {
		d.storeAlarms(resource)
	}
}

func (d *delivery) mapping(v value) mapping { return d.mappingOf(d.from.tenant, v.path.resource) }

// newRecord begins the record of a value. It has the device's time, unless that time is too old. Without the setting,
// a value that is alone in its message must also be less than 360 days old.
func (d *delivery) newRecord(k *kind, typ string, v value, readings ...reading) *record {
	r := &record{kind: k, source: d.from.id, typ: typ, time: exactly(v.time), readings: readings}
	isDoubted := d.perPath[v.path] == 1 && d.received.min-v.time >= 360*24*3600*second
	if v.time == 0 || !d.from.device.useDeviceTime && isDoubted || d.from.tenant.tooOld(r) {
		r.time, r.deviceTime = d.received, v.time
	}
	return r
}

// storeMeasurements joins the values with the same type, time and instance. A measurement with
// a time of the device that is sent again counts once, if that time proves it.
func (d *delivery) storeMeasurements() {
	type key struct {
		typ                        string
		time                       span
		deviceTime                 int64
		instance, resourceInstance int
	}
	var list []*record
	joined, unproven := map[key]*record{}, map[*record]bool{}
	for _, v := range d.values {
		to := d.mapping(v)
		if to.series == "" {
			continue
		}
		x := reading{d.from.device.seriesOf(v.path, to), v.number, to.unit}
		r := d.newRecord(measurements, to.typ, v, x)
		k := key{r.typ, r.time, r.deviceTime, v.path.instance, v.path.resourceInstance}
		if first := joined[k]; first != nil {
			unproven[first] = unproven[first] || !d.proves(v)
			first.readings = append(first.readings, x)
			sortReadings(first.readings)
			continue
		}
		r.origin = v
		joined[k], unproven[r] = r, !d.proves(v)
		list = append(list, r)
	}
	t := d.from.tenant
	stored := map[int64][]*record{} // by the time that the device gave
	for _, r := range t.records {
		if r.kind == measurements && r.source == d.from.id && r.origin.time != 0 {
			stored[r.origin.time] = append(stored[r.origin.time], r)
		}
	}
	for _, r := range list {
		i := slices.IndexFunc(stored[r.origin.time], func(old *record) bool { return old.content() == r.content() })
		// The search by deviceTime is bounded, and may miss the first one.
		r.optional = slices.ContainsFunc(stored[r.origin.time], func(old *record) bool { return old.typ == r.typ && slices.Equal(old.readings, r.readings) })
		if i < 0 || r.deviceTime != 0 || unproven[r] {
			t.add(r)
		}
	}
}

// storeEvents makes an event of each value. A value that counts at the device's time and is
// sent again makes none, if that time proves it. Values of different paths are never the same.
func (d *delivery) storeEvents() {
	t := d.from.tenant
	for _, v := range d.values {
		to := d.mapping(v)
		if to.event == "" {
			continue
		}
		r := d.newRecord(events, to.event, v)
		r.text, r.origin = to.event, v
		repeated := false
		for _, old := range t.records {
			if v.time != 0 && old.kind == events && old.source == r.source && old.origin.path == v.path && old.origin.time == v.time {
				r.optional = true
				repeated = repeated || old.origin == v && r.deviceTime == 0 && old.content() == r.content()
			}
		}
		if !repeated || !d.proves(v) {
			t.add(r)
		}
	}
}

// storeAlarms applies the values of a resource, one time of the device after the other.
func (d *delivery) storeAlarms(resource int) {
	values := slices.DeleteFunc(slices.Clone(d.values), func(v value) bool { return v.path.resource != resource })
	to := d.mappingOf(d.from.tenant, resource)
	for len(values) > 0 {
		n := 1
		for n < len(values) && values[n].time == values[0].time {
			n++
		}
		if to.hasRule {
			d.applyRule(values[:n], to)
		} else {
			for _, v := range values[:n] {
				d.from.tenant.raiseByMapping(d.newAlarm(v, to))
			}
		}
		values = values[n:]
	}
}

// applyRule keeps an alarm open while the newest value of any instance matches its rule.
// The values have one resource and one time.
func (d *delivery) applyRule(values []value, to mapping) {
	t, newest, first := d.from.tenant, d.from.device.newest, values[0]
	changed := false
	for _, v := range values {
		last, matches := newest[v.path], v.number > threshold
		switch {
		case v.time != 0 && v == last:
			// A repetition does not bring back an alarm that a user cleared. It clears one that was kept.
			changed = changed || d.from.device.foundAlarms && !matches
			if matches && !d.proves(v) { // the node may take it for a new value
				r, open := d.newAlarm(v, to), t.openAlarm(d.from.id, to.alarm)
				if r.count.min, r.optional = 0, true; open != nil {
					r.time.min = open.time.min
				}
				t.raise(r)
			}
			if open := t.openAlarm(d.from.id, to.alarm); matches && open != nil {
				open.mayEscalate = d.newAlarm(v, to)
			}
		case v.time >= last.time:
			newest[v.path], changed = v, true
			if matches {
				t.raiseByMapping(d.newAlarm(v, to))
			}
		}
	}
	for p, v := range newest {
		if p.resource == first.path.resource && v.number > threshold {
			return
		}
	}
	if open := t.openAlarm(d.from.id, to.alarm); open != nil && changed {
		open.status = cleared
	}
}

// newAlarm is the alarm of one value. A value that is older than the open alarm need not
// count it up.
func (d *delivery) newAlarm(v value, to mapping) *record {
	r := &record{kind: alarms, source: d.from.id, typ: to.alarm, text: to.alarm, severity: to.severity, status: active, count: exactly(1)}
	r.time = d.newRecord(alarms, to.alarm, v).time
	if open := d.from.tenant.openAlarm(r.source, r.typ); open != nil && r.time.max < open.time.max {
		r.count.min = 0
	}
	return r
}

package endpoint

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
)

// builtIn holds the built-in device types, which apply to a tenant that has not uploaded any.
var builtIn = devicetype.NewSet(nil, nil)

// protocols returns the device types (object definitions and their mappings) of the device's tenant.
func (e *Endpoint) protocols() *devicetype.Set { return e.shard.Env.ProtocolsOf(e.common().Tenant) }

// ProtocolsOf returns the device types (object definitions and their mappings) of a tenant. It returns the built-in
// ones if e.Protocols is nil.
func (e *Env) ProtocolsOf(tenant string) *devicetype.Set {
	if e.Protocols == nil {
		return builtIn
	}
	return e.Protocols(tenant)
}

// report derives measurements, events, alarms and inventory changes from the values of one message. They are committed
// before the message is acknowledged. It must run before the stored values are updated, because rules compare with the
// previous values.
//
// It returns the values with the units that alarm rules must assume, and the list to pass to keepUnits.
func (e *Endpoint) report(arrival time.Time, nodes []lwm2m.Node, from *origin, fx *Effects) ([]lwm2m.Node, devicetype.Units) {
	if len(nodes)+len(from.unreadable) == 0 {
		return nodes, e.common().StatedUnits()
	}
	if e.at.Values == 0 { // the first values of this device
		predatesDevice := func(at time.Time) bool { return at.Before(e.reg().Created) }
		e.noAlarms = e.adoptKeptAlarms(e.common().Tenant, predatesDevice)
	}
	d := e.reportingDevice(arrival, from, fx)
	if oldest := e.shard.Env.Oldest; oldest != nil && slices.ContainsFunc(nodes, isTimed) {
		d.Oldest = oldest(e.common().Tenant)
	}
	out := &e.shard.mapped
	if b := e.shard.storing; b != nil {
		d.Whole = b.counts
		d.Units = b.units
	}
	if state := devicetype.Map(arrival, d, nodes, e.common().Mapped, out); out.Changed {
		e.reg().Mapped = state
		e.saveRegistration = true
	}
	units := out.Units
	if len(out.WithUnits) > 0 {
		nodes = out.WithUnits
	}
	if out.OwnersChanged {
		e.saveOwners()
	}
	e.restampOld(arrival, series.MaxTime, out)
	fragments := e.common().Settings.Fragments
	e.changeFragments(out.Changes)
	chooseDecoders(e, arrival, out, fragments, from, fx)
	e.decode(arrival, from.storedAt, out, fx)
	fx.Fail(e.recordAt(from.storedAt, arrival, out, from.recognized, fx))
	return nodes, units
}

// keepUnits saves the units of the device's last known values, if they have changed.
func (e *Endpoint) keepUnits(units devicetype.Units) {
	if !slices.Equal(units, e.common().StatedUnits()) {
		e.reg().learn().units = units
		e.saveRegistration = true
	}
}

// flag reports whether the named top-level field of the device's JSON settings has the value true.
func (s *Settings) flag(name string) bool {
	if !strings.Contains(s.Fragments, name) {
		return false
	}
	on, err := storedFragments(s.Fragments).Bool(name)
	return err == nil && on
}

// lastValue returns the last known value of resource p, and whether there is one. Secret values are redacted. Long
// values come from the store, so they may not reflect uncommitted writes.
func (e *Endpoint) lastValue(p lwm2m.Path) (lwm2m.Value, bool) {
	v, ok := e.readLastValue(p, func(error) {})
	// Without redaction, a validation rule could be used to confirm a guessed secret.
	return e.shard.Env.ModelOf(e.common().Tenant).Blank(p, v), ok
}

// readLastValue returns the last known value of resource p, and whether there is one. It does not redact secrets. If it
// has to read the store, it passes the resulting error, which may be nil, to the callback.
func (e *Endpoint) readLastValue(p lwm2m.Path, failed func(error)) (lwm2m.Value, bool) {
	if known, ok := e.values[p]; e.values != nil && !known.long {
		return known.value, ok
	}
	if v, found, certain := e.listed.lastValue(p); certain {
		return v, found
	}
	if e.values == nil && e.wrote && e.readValues() { // the endpoint stays in memory and may need many more values
		return e.readLastValue(p, failed)
	}
	raw, found, err := e.shard.state().Get(e.shard.ID, wire.ClassValue, wire.ValueKey(e.id, p), nil)
	failed(err)
	if err != nil || !found {
		return lwm2m.Value{}, false
	}
	v, err := ParseLastValue(raw)
	return v.Value, err == nil
}

// changeFragments applies changes to the JSON fields of the device's inventory entry, and saves the entry if it
// differs. It never overwrites a name that a user gave the device.
func (e *Endpoint) changeFragments(changes []devicetype.MappedChange) {
	if len(changes) == 0 {
		return
	}
	s := &e.reg().Settings
	stored, err := s.parseFragments()
	if err != nil {
		return
	}
	changed := stored
	for _, c := range changes {
		raw := json.RawMessage(c.Raw)
		if c.Fragment == "name" {
			if name, _ := stored.Text("name"); isChosenName(name, e.reg().Name) {
				continue
			}
		}
		if c.Member != "" {
			// members is nil if the fragment is missing or is not a JSON object.
			members, _ := platform.ParseFragments(changed.Get(c.Fragment))
			raw = members.With(c.Member, raw).Append(nil)
		}
		changed = changed.With(c.Fragment, raw)
	}
	text := string(changed.Append(nil))
	if text != s.Fragments && len(text) <= maxFragments {
		s.Fragments = text
		e.objectChanged()
		e.saveRegistration = true
	}
}

// signalMembers returns the additional JSON fields of a signal strength measurement.
func (e *Endpoint) signalMembers(x *devicetype.MappedMeasurement) string {
	fragments := storedFragments(e.reg().Settings.Fragments)
	return string(x.AppendOther(nil, e.reg().nameIn(fragments), fragments.Get("c8y_Mobile")))
}

// hasSiblings reports whether the device may have other instances of the resource at p, either because p is a resource
// instance or because the object has an instance other than 0.
func (e *Endpoint) hasSiblings(p lwm2m.Path) bool {
	other := func(o link.Object) bool { return o.Path.Object() == p.Object() && o.Path.Instance() != 0 }
	return p.Len() == 4 || p.Len() == 3 && (p.Instance() != 0 || slices.ContainsFunc(e.common().Objects.Objects, other))
}

// extraFields returns the optional fields of an event or alarm as a JSON object, or nil if there are none. It adds the
// position and the device's timestamp to the given members. It also adds the path p if the device may have several
// instances of that resource.
func (e *Endpoint) extraFields(t devicetype.Time, p lwm2m.Path, position []byte, members ...platform.Fragment) []byte {
	f := platform.Fragments(members)
	if e.hasSiblings(p) {
		f = f.With("resourcePath", append(p.AppendTo([]byte{'"'}), '"'))
	}
	if position != nil {
		f = f.With("c8y_Position", position)
	}
	if !t.Device.IsZero() {
		f = f.With("deviceTime", append(platform.AppendTime([]byte{'"'}, t.Device), '"'))
	}
	if f == nil {
		return nil
	}
	return f.Append(nil)
}

// alarm raises or clears the alarm x, depending on its status. It raises nothing for a device that is under maintenance
// or has been replaced.
func (e *Endpoint) alarm(arrival time.Time, r *history.Recorder, x *devicetype.MappedAlarm, fx *Effects) error {
	status, ok := series.ParseStatus(x.Status)
	if !ok {
		return fmt.Errorf("alarm %s has the invalid status %q", x.Type, x.Status)
	}
	if status == series.Cleared {
		_, err := r.Change(x.Type, func(a *series.Alarm) {
			a.Status = series.Cleared
			a.Updated = arrival
		}, &fx.Batch)
		return err
	}
	if e.common().Settings.Interval < 0 || isReplaced(e) { // under maintenance, or out of service
		return nil
	}
	severity, _ := series.ParseSeverity(x.Severity)
	if x.Count == 0 { // the mapping detects repetitions by their paths
		open, err := r.Alarm(x.Type)
		if err != nil || open != nil && open.Severity <= severity {
			return err
		}
	}
	latest := x.Latest
	latest.Value = e.blankValue(latest.Path, latest.Value)
	other := []byte(x.Fragments)
	if len(other) == 0 {
		other = e.extraFields(x.Time, x.Path, nil)
	}
	return r.RaiseByReading(x.At, &series.Alarm{
		Report:   series.Report{Type: x.Type, Text: x.Text, Created: arrival, Updated: arrival, Other: other},
		Severity: severity, Status: status, Count: uint64(x.Count),
	}, latest, &fx.Batch)
}

// isChosenName reports whether a device's display name was chosen by a user. It returns false for an empty name and for
// the generated names "<endpoint>" and "LWM2M ... <endpoint>".
func isChosenName(name, endpoint string) bool {
	made := strings.HasPrefix(name, "LWM2M ") &&
		strings.HasSuffix(name, " "+strings.Join(strings.Fields(endpoint), " "))
	return name != "" && name != endpoint && !made
}

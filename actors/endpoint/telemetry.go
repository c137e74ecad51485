package endpoint

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/format"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/platform"
	"dormouse/codec/protocol"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// builtIn are the protocols of a tenant that has uploaded none.
var builtIn = protocol.NewSet(nil, nil)

// protocols are those in force for the device's tenant.
func (e *Endpoint) protocols() *protocol.Set { return e.shard.Env.ProtocolsOf(e.common().Tenant) }

// ProtocolsOf returns the protocols in force for a tenant.
func (e *Env) ProtocolsOf(tenant string) *protocol.Set {
	if e.Protocols == nil {
		return builtIn
	}
	return e.Protocols(tenant)
}

// report makes measurements, events, alarms and fragments of the values of one message, in
// the batch that acknowledges it. It comes before store: rules compare with the values
// before.
func (e *Endpoint) report(now time.Time, nodes []lwm2m.Node, from *origin, fx *Effects) {
	if len(nodes)+len(from.unreadable) == 0 || e.shard.Env.level() < format.Second {
		return
	}
	if e.at.Values == 0 { // the first values of this device
		e.shard.handling.noAlarms = e.adoptKeptAlarms(e.common().Tenant, func(at time.Time) bool { return at.Before(e.reg().Created) })
	}
	d := e.reportingDevice(now, from, fx)
	if oldest := e.shard.Env.Oldest; oldest != nil && slices.ContainsFunc(nodes, isTimed) {
		d.Oldest = oldest(e.common().Tenant)
	}
	out := &e.shard.mapped
	if b := e.shard.storing; b != nil {
		d.Whole, d.Units = b.counts, b.units
	}
	if state := mapping.Map(now, d, nodes, e.common().Mapped, out); out.Changed {
		e.reg().Mapped, e.saveRegistration = state, true
	}
	if out.OwnersChanged {
		e.saveOwners()
	}
	e.restampOld(now, series.MaxTime, out)
	fragments := e.common().Settings.Fragments
	e.changeFragments(out.Changes)
	chooseDecoders(e, now, out, fragments, from, fx)
	e.decode(now, out, fx)
	fx.Fail(e.record(now, out, fx))
}

// flag reports that a fragment is true.
func (s *Settings) flag(name string) bool {
	if !strings.Contains(s.Fragments, name) {
		return false
	}
	on, err := storedFragments(s.Fragments).Bool(name)
	return err == nil && on
}

// lastValue is the last value of a resource. A long one is read as it is committed.
func (e *Endpoint) lastValue(p lwm2m.Path) (lwm2m.Value, bool) {
	v, ok := e.readLastValue(p, func(error) {})
	return e.shard.Env.ModelOf(e.common().Tenant).Blank(p, v), ok // a rule must not confirm the guess of a secret
}

// readLastValue is lastValue, and passes an error of the store to failed.
func (e *Endpoint) readLastValue(p lwm2m.Path, failed func(error)) (lwm2m.Value, bool) {
	if known, ok := e.values[p]; e.values != nil && !known.long {
		return known.value, ok
	}
	if v, found, certain := e.listed.lastValue(p); certain {
		return v, found
	}
	if e.values == nil && e.wrote && e.readValues() { // it stays awake, and may ask again and again
		return e.readLastValue(p, failed)
	}
	raw, found, err := e.shard.state().Get(e.shard.ID, wire.ClassValue, wire.ValueKey(e.id, p), nil)
	if failed(err); err != nil || !found {
		return lwm2m.Value{}, false
	}
	v, err := ParseLastValue(raw)
	return v.Value, err == nil
}

// changeFragments changes the managed object, where that is a change. A name that somebody
// gave the device stays.
func (e *Endpoint) changeFragments(changes []mapping.Change) {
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
			members, _ := platform.ParseFragments(changed.Get(c.Fragment)) // nil if there is none, or it is no object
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

// signalMembers are the further members of a measurement of the signal strength.
func (e *Endpoint) signalMembers(x *mapping.Measurement) string {
	fragments := storedFragments(e.reg().Settings.Fragments)
	return string(x.AppendOther(nil, e.reg().nameIn(fragments), fragments.Get("c8y_Mobile")))
}

// hasSiblings reports whether the device may have the resource of p more than once.
func (e *Endpoint) hasSiblings(p lwm2m.Path) bool {
	other := func(o link.Object) bool { return o.Path.Object() == p.Object() && o.Path.Instance() != 0 }
	return p.Len() == 4 || p.Len() == 3 && (p.Instance() != 0 || slices.ContainsFunc(e.common().Objects.Objects, other))
}

// others are the further members of an event or alarm, nil for none. They name the value at p
// that caused it, if the device has several of its kind.
func (e *Endpoint) others(t mapping.Time, p lwm2m.Path, position []byte, members ...platform.Fragment) []byte {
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

func (e *Endpoint) alarm(now time.Time, r *history.Recorder, x *mapping.Alarm, fx *Effects) error {
	status, ok := series.ParseStatus(x.Status)
	if !ok {
		return fmt.Errorf("endpoint: alarm %s has the invalid status %q", x.Type, x.Status)
	}
	if status == series.Cleared {
		_, err := r.Change(x.Type, func(a *series.Alarm) { a.Status, a.Updated = series.Cleared, now }, &fx.Batch)
		return err
	}
	if e.common().Settings.Interval < 0 { // under maintenance
		return nil
	}
	if x.Count == 0 { // the mapping tells repetitions by their paths
		if open, err := r.Alarm(x.Type); err != nil || open != nil {
			return err
		}
	}
	severity, _ := series.ParseSeverity(x.Severity)
	var latest mapping.Reading
	if e.shard.Env.level() >= format.Fourth {
		latest = x.Latest
		latest.Value = e.shard.Env.ModelOf(e.common().Tenant).Blank(latest.Path, latest.Value)
	}
	other := []byte(x.Fragments)
	if len(other) == 0 {
		other = e.others(x.Time, x.Path, nil)
	}
	return r.RaiseByReading(x.At, &series.Alarm{
		Report:   series.Report{Type: x.Type, Text: x.Text, Created: now, Updated: now, Other: other},
		Severity: severity, Status: status, Count: uint64(x.Count),
	}, latest, &fx.Batch)
}

// isChosenName reports that a device's name is a person's: it is neither the endpoint name, nor what
// protocol.UpdateManufacturer makes of that.
func isChosenName(name, endpoint string) bool {
	made := strings.HasPrefix(name, "LWM2M ") && strings.HasSuffix(name, " "+strings.Join(strings.Fields(endpoint), " "))
	return name != "" && name != endpoint && !made
}

package endpoint

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/format"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/platform"
	"dormouse/codec/protocol"
	"dormouse/codec/rule"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// builtIn are the protocols of a tenant that has uploaded none.
var builtIn = protocol.NewSet(nil, nil)

// protocols are those in force for the device's tenant.
func (e *Endpoint) protocols() *protocol.Set {
	if e.shard.Env.Protocols == nil {
		return builtIn
	}
	return e.shard.Env.Protocols(e.reg().Tenant)
}

// report makes measurements, events, alarms and fragments of the values of one message, in
// the batch that acknowledges it. It comes before store: rules compare with the values
// before.
func (e *Endpoint) report(now time.Time, nodes []lwm2m.Node, current bool, fx *Effects) {
	if len(nodes) == 0 || e.shard.Env.level() < format.Second {
		return
	}
	r := e.reg()
	d := mapping.Device{
		Endpoint: r.Name, Protocols: e.protocols(),
		Version:    e.versionOf,
		DeviceTime: e.flag("enableResourceLevelTimestamp"),
		BuiltInOff: e.flag("disableInternalObjectInstanceActions"),
		Last:       e.lastValue,
		Old: func(p lwm2m.Path, at time.Time) bool {
			known, ok := e.values[p]
			return ok && known.outdates(&LastValue{At: at, Stamped: true, Received: now}, now, current)
		},
	}
	if e.shard.Env.Oldest != nil {
		d.Oldest = e.shard.Env.Oldest(r.Tenant)
	}
	out := &e.shard.mapped
	e.readValues() // for Old; none are known where they cannot be read
	if r.Mapped = mapping.Map(now, &d, nodes, r.Mapped, out); out.Changed {
		e.saveRegistration = true
	}
	e.changeFragments(out.Changes)
	e.decode(now, out, fx)
	if err := e.record(now, out, fx); err != nil {
		fx.notice(ReportFailed, e.name(), err.Error())
	}
}

// flag reports that a fragment is true.
func (s *Settings) flag(name string) bool {
	if !strings.Contains(s.Fragments, name) {
		return false
	}
	members, err := platform.ParseFragments([]byte(s.Fragments))
	if err != nil {
		return false
	}
	on, err := members.Bool(name)
	return err == nil && on
}

// lastValue is the last value of a resource, as it is committed.
func (e *Endpoint) lastValue(p lwm2m.Path) (lwm2m.Value, bool) {
	raw, found, err := e.shard.Env.State.Get(e.shard.ID, wire.ClassValue, wire.ValueKey(e.id, p), nil)
	if err != nil || !found {
		return lwm2m.Value{}, false
	}
	v, err := ParseLastValue(raw)
	return v.Value, err == nil
}

var _ rule.Last = (*Endpoint)(nil).lastValue

// changeFragments changes the managed object, where that is a change. A name that somebody
// gave the device stays.
func (e *Endpoint) changeFragments(changes []mapping.Change) {
	if len(changes) == 0 {
		return
	}
	s := &e.reg().Settings
	stored, err := platform.ParseFragments([]byte("{}"))
	if s.Fragments != "" {
		stored, err = platform.ParseFragments([]byte(s.Fragments))
	}
	if err != nil {
		return
	}
	changed := stored
	for _, c := range changes {
		raw := json.RawMessage(c.Raw)
		if c.Fragment == "name" {
			if name, _ := stored.Text("name"); name != "" && name != e.reg().Name && !strings.HasPrefix(name, "LWM2M ") {
				continue
			}
		}
		if c.Member != "" {
			members, err := platform.ParseFragments(changed.Get(c.Fragment))
			if err != nil {
				members = nil // there is none, or it is no object
			}
			raw = members.With(c.Member, raw).Append(nil)
		}
		changed = changed.With(c.Fragment, raw)
	}
	text := string(changed.Append(nil))
	if text != s.Fragments && len(text) <= maxFragments {
		s.Fragments = text
		e.saveRegistration = true
	}
}

// recorder writes what the device reports.
func (e *Endpoint) recorder(fx *Effects) (*history.Recorder, error) {
	if e.recording != nil {
		return e.recording, nil
	}
	mark := history.Mark{}
	if len(e.at.Data) > 0 {
		var err error
		if mark, err = history.ParseMark(e.at.Data); err != nil {
			return nil, err
		}
	}
	r, err := e.shard.Data().Recorder(e.reg().Tenant, e.id.Object(), mark, &fx.Batch)
	if err == nil {
		e.recording = r
	}
	return r, err
}

// recorded keeps what the recorder must know when the device was asleep.
func (e *Endpoint) recorded() {
	mark := e.recording.Mark()
	e.at.Data = mark.Append(nil)
	e.saveContact = true
}

// record stores a Result.
func (e *Endpoint) record(now time.Time, out *mapping.Result, fx *Effects) error {
	if len(out.Measurements)+len(out.Events)+len(out.Alarms) == 0 {
		return nil
	}
	r, err := e.recorder(fx)
	if err != nil {
		return err
	}
	defer e.recorded()
	var failed error
	for i := range out.Measurements {
		m := e.measurement(&out.Measurements[i])
		if _, _, err := r.Measure(m, &fx.Batch); err != nil {
			failed = errors.Join(failed, err)
		}
	}
	for i := range out.Events {
		x := &out.Events[i]
		event := series.Event{Report: series.Report{Type: x.Type, Text: x.Text, Created: now, Updated: now, Other: others(x.Time, x.Position)}}
		if _, _, err := r.Happened(x.At, x.Stamped, &event, &fx.Batch); err != nil {
			failed = errors.Join(failed, err)
		}
	}
	for i := range out.Alarms {
		if err := e.alarm(now, r, &out.Alarms[i], fx); err != nil {
			failed = errors.Join(failed, err)
		}
	}
	return failed
}

func (e *Endpoint) measurement(x *mapping.Measurement) *history.Measurement {
	m := &history.Measurement{Shape: x.Shape, Time: x.At, Stamped: x.Stamped, Device: x.Device, Values: x.Values}
	if x.Signal {
		name, mobile := e.reg().Name, json.RawMessage(nil)
		if members, err := platform.ParseFragments([]byte(e.reg().Settings.Fragments)); err == nil {
			if given, _ := members.Text("name"); given != "" {
				name = given
			}
			mobile = members.Get("c8y_Mobile")
		}
		m.Shape.Other = string(x.AppendOther(nil, name, mobile))
	}
	return m
}

// others are the further members of an event or alarm, nil for none.
func others(t mapping.Time, position []byte) []byte {
	var f platform.Fragments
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
		return fmt.Errorf("endpoint: alarm %s with the status %q", x.Type, x.Status)
	}
	if status == series.Cleared {
		_, err := r.Change(x.Type, func(a *series.Alarm) { a.Status, a.Updated = series.Cleared, now }, &fx.Batch)
		return err
	}
	if e.reg().Settings.Interval < 0 { // under maintenance
		return nil
	}
	severity, _ := series.ParseSeverity(x.Severity)
	_, _, err := r.Raise(x.At, x.Stamped, &series.Alarm{
		Report:   series.Report{Type: x.Type, Text: x.Text, Created: now, Updated: now, Other: others(x.Time, nil)},
		Severity: severity, Status: status, Count: uint64(x.Count),
	}, &fx.Batch)
	return err
}

// Record changes what the device has reported, on somebody's word: Do writes into the batch.
// Where it fails nothing is written.
type Record struct {
	Do    func(now time.Time, r *history.Recorder, b *wire.Batch) error
	Reply func(error)
}

func (ev *Record) refuse(err error) { ev.Reply(err) }

func (ev *Record) handle(e *Endpoint, now time.Time, fx *Effects) {
	if !e.known {
		replyError(ev.Reply, ErrNotFound, fx)
		return
	}
	r, err := e.recorder(fx)
	if err == nil {
		var batch wire.Batch
		if err = ev.Do(now, r, &batch); err == nil {
			fx.Batch.Append(&batch)
			e.recorded()
		} else {
			e.recording = nil // it is ahead of what is stored
		}
	}
	replyError(ev.Reply, err, fx)
}

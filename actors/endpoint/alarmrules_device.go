package endpoint

import (
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/checkin"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/timing"
)

// judgedDevice exposes a device's properties and latest readings to the alarm rules. It implements alarmrule.Device.
// Its methods report storage errors by failing the event that is being handled.
type judgedDevice struct {
	e      *Endpoint
	now    time.Time // the time of the event, which only Rhythm needs
	fx     *Effects
	fields *decoder.State // the decoded fields; if nil, the committed fields are read from the store
}

func (d judgedDevice) ID() ids.Object         { return d.e.id.Object() }
func (d judgedDevice) Created() time.Time     { return d.e.reg().Created }
func (d judgedDevice) UnderMaintenance() bool { return d.e.common().Settings.Interval < 0 }

func (d judgedDevice) Objects() []link.Object {
	return alarmrule.WithLocation(d.e.common().Objects.Objects, d.e.at.Located)
}

func (d judgedDevice) LastFields() []decoder.LastValue {
	if d.fields != nil {
		return d.fields.Fields
	}
	return d.e.readFields(d.fx).Fields
}

func (d judgedDevice) ManagedObject() (endpoint, fragments []byte) {
	return []byte(d.e.reg().Name), []byte(d.e.reg().Settings.Fragments)
}

func (d judgedDevice) Predecessors() search.Predecessors {
	return d.e.reg().Replacement().Previous.Line
}

func (d judgedDevice) Groups() []ids.Object {
	groups, err := d.e.shard.Env.Groups(d.ID())
	d.fx.Fail(err)
	return groups
}

func (d judgedDevice) Rhythm() checkin.Facts {
	facts := d.e.at.Rhythm(d.e.shard.Env.Settings(), d.e.shard.Served.Outages)
	facts.Suspended = d.e.Suspended()
	if outages := facts.Defer; d.e.at.Gateway != 0 {
		facts.Defer = func(from, deadline time.Time) time.Time {
			at, proven := d.e.uplink().SilenceDeadline(from, outages(from, deadline))
			if !proven {
				return timing.Max(at, d.now.Add(time.Minute))
			}
			return at
		}
	}
	return facts
}

func (d judgedDevice) LastValues(object uint16) (list []alarmrule.Value) {
	if !d.e.readValues() {
		d.fx.Fail(errValues)
	}
	for p, v := range d.e.values {
		if v.long { // only the hash of a long value is in memory, and rules must not evaluate that hash
			v.value = lwm2m.Value{}
		}
		if p.Object() == object {
			list = append(list, alarmrule.Value{Path: p, Value: v.value, Unit: d.e.common().StatedUnits().Of(p).Unit, Time: v.Time})
		}
	}
	return list
}

func (d judgedDevice) HasOpenAlarm(kind string) bool {
	r, err := d.e.openRecorder(d.fx)
	d.fx.Fail(err)
	if err != nil {
		return false
	}
	a, err := r.Alarm(kind)
	d.fx.Fail(err)
	return a != nil
}

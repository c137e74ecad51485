package telemetry

import (
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
)

// Data is a bit set of the kinds of telemetry data: measurements, events and alarms.
type Data uint8

// These are the kinds of telemetry data.
const (
	Measurements Data = 1 << iota
	Events
	Alarms // only cleared alarms expire; open alarms are kept regardless of their age

	AllData = Measurements | Events | Alarms
)

// Kept contains the retention cutoffs of a tenant, in Unix milliseconds. Data older than its cutoff has
// expired and is not shown. The field Since has the general cutoff for each kind of data, and the field Rules
// has cutoffs for specific data.
//
// When a device moves to another tenant, a Kept is stored as JSON in the record of the data transfer
// (docs/formats/series.md).
type Kept struct {
	Since [3]int64 // Measurements, Events, Alarms
	// Default is the set of kinds whose Since is the default rather than the result of a rule. For
	// these kinds, Since applies only to data that matches none of Rules.
	Default Data
	Rules   []Rule
}

// Rule is a retention cutoff for specific data: matching data that is older than the field Since has expired.
// The fields Type, Fragment and Source select the data, and a zero value matches anything. At least one of
// the three is set, because a cutoff for all data of a kind is stored in Kept.Since instead.
type Rule struct {
	Data           Data
	Type, Fragment string
	Source         ids.Object
	Since          int64
}

// KeptSince returns a Kept that uses t as the cutoff for all kinds of data.
func KeptSince(t time.Time) Kept {
	ms := max(0, t.UnixMilli())
	return Kept{Since: [3]int64{ms, ms, ms}}
}

// All returns the general retention cutoff for one kind of data, in Unix milliseconds. Specific rules may
// keep some data of that kind longer; [Kept.Oldest] takes those rules into account.
func (k *Kept) All(d Data) int64 {
	switch d {
	case Measurements:
		return k.Since[0]
	case Events:
		return k.Since[1]
	}
	return k.Since[2]
}

// Oldest returns the earliest cutoff for the given kinds of data, in Unix milliseconds. All data of
// these kinds that is older has expired.
func (k *Kept) Oldest(kinds Data) int64 {
	oldest := int64(series.MaxTime)
	for _, d := range [...]Data{Measurements, Events, Alarms} {
		if kinds&d != 0 {
			oldest = min(oldest, k.All(d))
		}
	}
	for i := range k.Rules {
		if r := &k.Rules[i]; r.Data&kinds&k.Default != 0 {
			oldest = min(oldest, r.Since)
		}
	}
	return oldest
}

// Of returns the retention cutoff for one measurement, event or alarm, in Unix milliseconds. The argument
// kind is the item's type, and the function has reports whether the item contains a given fragment (JSON
// field). The matching rule with the shortest retention period applies, or the default if no rule matches.
func (k *Kept) Of(d Data, source ids.Object, kind string, has func(fragment string) bool) int64 {
	since := k.All(d)
	ruled := k.Default&d == 0
	for i := range k.Rules {
		r := &k.Rules[i]
		if (!ruled || r.Since > since) && r.Data&d != 0 && (r.Type == "" || r.Type == kind) && (r.Source == 0 || r.Source == source) && (r.Fragment == "" || has(r.Fragment)) {
			since = r.Since
			ruled = true
		}
	}
	return since
}

// kept returns the current retention cutoffs of the service's tenant.
func (s *Service) kept() Kept { return s.Kept(s.tenant, s.Env.MaintenanceTime(time.Now())) }

// measurementCutoff returns the retention cutoff for a measurement of the given source. The argument s describes the
// measurement's type and series, and the argument other holds its additional JSON fields.
func (k *Kept) measurementCutoff(source ids.Object, s *series.Shape, other []byte) int64 {
	return k.Of(Measurements, source, s.Type, func(fragment string) bool {
		return hasSeries(s, fragment, "") || hasMember([]byte(s.Other), fragment) || hasMember(other, fragment)
	})
}

// reportCutoff returns the retention cutoff for an event or an alarm of the given source.
func (k *Kept) reportCutoff(d Data, source ids.Object, r *series.Report) int64 {
	return k.Of(d, source, r.Type, func(fragment string) bool { return hasMember(r.Other, fragment) })
}

// hides reports whether an event or a cleared alarm has expired under the retention rules. Open alarms
// never expire.
func (k *Kept) hides(r history.Report) bool {
	switch {
	case r.Event != nil:
		return r.Key.Time < k.Of(Events, r.Key.Device, r.Event.Type, func(fragment string) bool {
			return fragment == platform.IsBinary && r.Event.File != nil || hasMember(r.Event.Other, fragment)
		})
	case r.Alarm != nil:
		return r.Alarm.Status == series.Cleared && r.Key.Time < k.reportCutoff(Alarms, r.Key.Device, &r.Alarm.Report)
	}
	return false
}

func hasMember(object []byte, name string) bool {
	if len(object) == 0 {
		return false
	}
	members, err := platform.ParseFragments(object)
	return err == nil && members.Get(name) != nil
}

// Ages returns the limits on how old a timestamp from a device's clock may be and still be accepted. Each
// limit is normally the general retention cutoff for its kind of data.
//
// A rule that keeps specific data longer also extends the limit for that data. A rule that keeps specific
// data for a shorter time does not tighten the limit: such data is accepted, but hidden as expired.
func (k *Kept) Ages(device ids.Object) endpoint.Ages { return ages{k, device} }

type ages struct {
	kept   *Kept
	device ids.Object
}

// Measurement returns the oldest timestamp, in Unix milliseconds, that is accepted from the device's
// clock for a measurement of the given shape. It implements endpoint.Ages.
func (a ages) Measurement(s *series.Shape) int64 {
	return min(a.kept.All(Measurements), a.kept.measurementCutoff(a.device, s, nil))
}

// Event returns the oldest timestamp, in Unix milliseconds, that is accepted from the device's clock
// for the given event. It implements endpoint.Ages.
func (a ages) Event(r *series.Report) int64 {
	return min(a.kept.All(Events), a.kept.reportCutoff(Events, a.device, r))
}

// Alarm returns the oldest timestamp, in Unix milliseconds, that is accepted from the device's clock
// for the given alarm. It implements endpoint.Ages.
func (a ages) Alarm(r *series.Report) int64 {
	return min(a.kept.All(Alarms), a.kept.reportCutoff(Alarms, a.device, r))
}

package telemetry

import (
	"math"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/service/groups"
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

	// BySpecificity selects the order of rules (see [Kept.Of]). A transfer that began below format level 8 lacks it.
	BySpecificity bool `json:",omitempty"`
	// Named is the set of kinds whose Since comes from a rule that names the kind. It is set only with BySpecificity.
	Named Data `json:",omitempty"`
	// GroupsOf is needed if a rule reaches the members of its source.
	GroupsOf GroupLookup `json:"-"`
}

// Rule is a retention cutoff for specific data: matching data that is older than the field Since has expired.
// The fields Type, Fragment and Source select the data, and a zero value matches anything. At least one of
// the three is set, because a cutoff for all data of a kind is stored in Kept.Since instead.
type Rule struct {
	Data           Data
	Type, Fragment string
	Source         ids.Object
	Since          int64
	Reach          Reach `json:",omitempty"`
}

// Reach says what a rule does with the data of the members of its source.
type Reach uint8

const (
	// OnlySource is the reach of a rule that does not apply to members.
	OnlySource Reach = iota
	// Members is the reach of a rule that applies to the members of a group and of its subgroups, as it does to the group.
	Members
	// LengthensMembers is the reach of a rule that keeps the members' data at least for its period, but expires none of it.
	LengthensMembers
)

// Narrows reports whether r has all the conditions of another rule, and more.
func (r *Rule) Narrows(other *Rule) bool {
	hasAll := (other.Data == AllData || other.Data == r.Data) && (other.Type == "" || other.Type == r.Type) &&
		(other.Fragment == "" || other.Fragment == r.Fragment) && (other.Source == 0 || other.Source == r.Source)
	return hasAll && (r.Data != other.Data || r.Type != other.Type || r.Fragment != other.Fragment || r.Source != other.Source)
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
		if r := &k.Rules[i]; r.Data&kinds&k.extensible() != 0 {
			oldest = min(oldest, r.Since)
		}
	}
	return oldest
}

// extensible returns the kinds of data for which one of k.Rules can keep data beyond the general cutoff.
func (k *Kept) extensible() Data {
	if k.BySpecificity {
		return AllData
	}
	return k.Default
}

// needsGroups reports whether the cutoffs of a source depend on its groups.
func (k *Kept) needsGroups() bool {
	return slices.ContainsFunc(k.Rules, func(r Rule) bool { return r.Reach != OnlySource })
}

// Of returns the retention cutoff for one measurement, event or alarm, in Unix milliseconds. The argument
// kind is the item's type, and the function has reports whether the item contains a given fragment (JSON
// field).
//
// With BySpecificity, each matching rule that another one narrows is ignored, and the longest of the rest applies.
// Otherwise the shortest matching rule applies, which is never longer. If the groups of the source are needed and cannot
// be read, the item is kept for the longest period of its kind.
func (k *Kept) Of(d Data, source ids.Object, kind string, has func(fragment string) bool) int64 {
	matching := make([]*Rule, 0, 8)
	atLeast := int64(math.MaxInt64)
	for i := range k.Rules {
		r := &k.Rules[i]
		isDirect := r.Source == 0 || r.Source == source
		if r.Data&d == 0 || r.Type != "" && r.Type != kind || !isDirect && r.Reach == OnlySource || r.Fragment != "" && !has(r.Fragment) {
			continue
		}
		if isDirect {
			matching = append(matching, r)
			continue
		}
		groups, err := k.GroupsOf(source)
		switch {
		case err != nil:
			return k.Oldest(d)
		case !slices.Contains(groups, r.Source):
		case r.Reach == Members:
			matching = append(matching, r)
		default:
			atLeast = min(atLeast, r.Since)
		}
	}
	return min(k.choose(d, matching), atLeast)
}

// choose returns the cutoff that results from the general cutoff of a kind and from the rules that match an item.
func (k *Kept) choose(d Data, matching []*Rule) int64 {
	if len(matching) == 0 {
		return k.All(d)
	}
	latest := int64(0)
	earliest := int64(math.MaxInt64)
	weigh := func(r *Rule) {
		latest = max(latest, r.Since)
		if !slices.ContainsFunc(matching, func(other *Rule) bool { return other.Narrows(r) }) {
			earliest = min(earliest, r.Since)
		}
	}
	for _, r := range matching {
		weigh(r)
	}
	switch {
	case k.Named&d != 0:
		weigh(&Rule{Data: d, Since: k.All(d)})
	case k.Default&d == 0:
		weigh(&Rule{Data: AllData, Since: k.All(d)})
	}
	if k.BySpecificity {
		return earliest
	}
	return latest
}

// kept returns the current retention cutoffs of the service's tenant. Their use can wait for other nodes, so the loop of a
// shard must use [Service.keptFor] instead.
func (s *Service) kept() Kept {
	k := s.Kept(s.tenant, s.Env.MaintenanceTime(time.Now()))
	if k.needsGroups() {
		k.GroupsOf = climb(s.ancestry.readParents, s.ancestry.parentsSince(time.Now().Add(-parentsTTL)))
	}
	return k
}

// reloadKept is like kept, but sees the rules that another node has only just saved. A deletion must begin with it.
func (s *Service) reloadKept() Kept {
	if s.Reload != nil {
		s.Reload(s.tenant)
	}
	return s.kept()
}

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
func (k *Kept) hides(r history.Report) bool { return r.Key.Time < k.cutoffOf(r) }

// cutoffOf returns the retention cutoff for a stored event or alarm.
func (k *Kept) cutoffOf(r history.Report) int64 {
	switch {
	case r.Event != nil:
		return k.Of(Events, r.Key.Device, r.Event.Type, func(fragment string) bool {
			return fragment == platform.IsBinary && r.Event.File != nil || hasMember(r.Event.Other, fragment)
		})
	case r.Alarm != nil && r.Alarm.Status == series.Cleared:
		return k.reportCutoff(Alarms, r.Key.Device, &r.Alarm.Report)
	}
	return 0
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

// Ages is [Kept.Ages] for a device of the service's tenant whose shard this node leads. It waits for no other node.
func (s *Service) Ages(device ids.Object) endpoint.Ages {
	k := s.kept()
	if k.needsGroups() {
		local := groups.Graph{State: s.Env.State, Shards: s.Env.Shards}
		ofDevice := func(id ids.Object) ([]ids.Object, error) { return local.Related(id, platform.AssetParents) }
		k.GroupsOf = climb(ofDevice, s.ancestry.knownParents)
	}
	return k.Ages(device)
}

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

package alarmrule

import (
	"cmp"
	"encoding/json"
	"hash/fnv"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/timing"
)

// Rule is an alarm rule that has been prepared for evaluation. It must not be modified once it is part
// of a Set.
type Rule struct {
	Definition
	Created time.Time
	Scope   search.Search
	Groups  search.Groups // resolves the group names in Scope
	Shelves []Shelf
	// Flooded maps each radio cell to the end of its last flood (a mass outage of devices). The key
	// WholeScope is used for a flood among all of the rule's devices. The time is zero while the flood
	// is ongoing.
	Flooded map[string]time.Time
	// LabelOf returns the label with which alarm texts refer to the value at a path. Its unit is that of
	// the rule's limits. If LabelOf is nil, the texts show the path itself, and no value is converted.
	LabelOf func(lwm2m.Path) Label

	attributes []query.Attribute
	hasFields  bool
	identity   uint64 // a hash of what the rule measures; if it changes, existing alarms are cleared
	terms      uint64 // a hash of the levels and the area; if it changes, the runs restart
}

// WholeScope is the key in the map Rule.Flooded for a mass outage among an alarm rule's devices as a whole.
// The other keys are radio cells, for outages within one cell.
const WholeScope = "*"

// Shelf is a period for which an operator has muted (shelved) an alarm rule, either for one device or for all
// devices. The rule raises no alarms for them during that period.
type Shelf struct {
	Device ids.Object `json:"deviceId,string,omitzero"` // 0 means all devices
	From   time.Time  `json:"from"`
	Until  time.Time  `json:"until"`
	By     string     `json:"by"`
}

// NewRule prepares a definition for evaluation. The definition must have been accepted by Parse.
func NewRule(d Definition, created time.Time) *Rule {
	r := &Rule{Definition: d, Created: created}
	r.Scope, _ = search.ParseForMessages(d.Filter)
	r.attributes, _ = devicetype.ParseAttributes(d.Observe.Attributes)
	r.hasFields = slices.ContainsFunc(d.Levels, func(l Level) bool { return l.Above.hasField() || l.Below.hasField() })
	r.identity = Hash(created.UnixMilli(), d.Measure, d.source(d.Path.String()), d.Per)
	r.terms = Hash(d.Levels, d.Area)
	return r
}

// Hash returns the FNV-1a hash of the JSON encoding of the values, which is the same on every node.
func Hash(values ...any) uint64 {
	h := fnv.New64a()
	_ = json.NewEncoder(h).Encode(values) // cannot fail, because the values were parsed from JSON
	return h.Sum64()
}

// shelvedUntil returns the time until which the alarm rule is muted (shelved) for the device d, or the zero
// time if it is not muted now. If several periods apply, the latest end counts. If d is nil, only periods for
// all devices count.
//
// A device that is deleted and created again under the same name has the same ID, but does not inherit the
// period.
func (r *Rule) shelvedUntil(d Device, now time.Time) (end time.Time) {
	for _, s := range r.Shelves {
		if s.Until.After(now) && (s.Device == 0 || d != nil && s.Device == d.ID() && d.Created().UnixMilli() <= s.From.UnixMilli()) {
			end = timing.Max(end, s.Until)
		}
	}
	return end
}

// Subject provides the information that determines whether a rule applies to a device. Each method is
// called only if the rule requires its result.
type Subject interface {
	search.Subject
	Objects() []link.Object
}

// InScope reports whether the alarm rule's device filter matches the device. If the rule has no filter, it
// reports whether the device has the LwM2M object that the rule reads.
func (r *Rule) InScope(d Subject) bool {
	if r.Filter == "" {
		return r.hasObject(d)
	}
	return r.Scope.MatchSubject(d, r.Groups)
}

func (r *Rule) hasObject(d Subject) bool {
	source := r.Source()
	return source.IsZero() || slices.ContainsFunc(d.Objects(), func(o link.Object) bool { return o.Path.Object() == source.path.Object() })
}

// Judges reports whether the alarm rule applies to the device. The device must match the rule's filter and
// have the LwM2M object that the rule reads.
func (r *Rule) Judges(d Subject) bool { return r.hasObject(d) && r.InScope(d) }

// Observes reports whether the server should observe the rule's resource on the rule's behalf.
func (r *Rule) Observes() bool { return !r.Observe.Off && r.Field == "" && !r.Source().IsZero() }

// resources returns the IDs of the resources that the rule reads within its object.
func (r *Rule) resources() []uint16 {
	if r.Measure == OfDistance {
		return []uint16{latitude.Resource(), longitude.Resource()}
	}
	return []uint16{r.Path.path.Resource()}
}

// Set holds the alarm rules of a tenant. A nil Set is valid and has no rules.
type Set struct {
	rules      []*Rule
	onResource map[[2]uint16][]*Rule // the rules that evaluate reported values, by object ID and resource ID
}

// NewSet returns a Set that contains the given rules, or nil if there are no rules.
func NewSet(rules ...*Rule) *Set {
	if len(rules) == 0 {
		return nil
	}
	s := &Set{rules, map[[2]uint16][]*Rule{}}
	for _, r := range rules {
		for _, resource := range r.resources() {
			if key := [2]uint16{r.Source().path.Object(), resource}; r.Measure != OfSilence && r.Field == "" {
				s.onResource[key] = append(s.onResource[key], r)
			}
		}
	}
	return s
}

// Rules returns all rules in the set. The caller must not modify the slice.
func (s *Set) Rules() []*Rule {
	if s == nil {
		return nil
	}
	return s.rules
}

// Rule returns the rule with the given name, or nil if the set has no such rule.
func (s *Set) Rule(name string) *Rule {
	if i := slices.IndexFunc(s.Rules(), func(r *Rule) bool { return r.Name == name }); i >= 0 {
		return s.rules[i]
	}
	return nil
}

// Reads reports whether any rule in the set has a Path within the given object.
func (s *Set) Reads(object uint16) bool {
	return slices.ContainsFunc(s.Rules(), func(r *Rule) bool { return !r.Path.IsZero() && r.Path.path.Object() == object })
}

// Concerned returns the alarm rules that must be evaluated for a message with the given values. It omits
// rules for which the message would neither change an alarm nor store any state. hasState is true if
// evaluation state is already stored for the device. For most messages, Concerned returns nil without
// allocating.
func (s *Set) Concerned(nodes []lwm2m.Node, hasState bool) (rules []*Rule) {
	for i := 0; s != nil && i < len(nodes); i++ {
		n := &nodes[i]
		for _, r := range s.onResource[[2]uint16{n.Path.Object(), n.Path.Resource()}] {
			if r.reads(n.Path) && (hasState || !r.isCalm(n) || r.otherLimitUnit(n.Path, n.Unit) != 0) && !slices.Contains(rules, r) {
				rules = append(rules, r)
			}
		}
	}
	return rules
}

func (r *Rule) reads(p lwm2m.Path) bool {
	return r.Source().Matches(p) || r.Measure == OfDistance && p == longitude
}

// isCalm is a fast check that reports whether the alarm rule can skip the value n, provided that the device
// has no stored evaluation state. This is the case if all of the following hold:
//
//   - The rule compares the value itself with thresholds that are the same for all devices.
//   - The value is within those thresholds.
//   - The value has no timestamp.
func (r *Rule) isCalm(n *lwm2m.Node) bool {
	if n.At != 0 || r.Measure != OfValue || r.hasFields {
		return false
	}
	limits, _ := r.limitsFor(nil)
	return !limits.anyPassedBy(numberOf(n.Path, n.Value))
}

// Mark adds the resources that the alarm rules read on the device d to the list of resources to observe, and
// returns the extended list. The argument marked holds the resources that device types already select for
// observation, and may be modified. If both select a resource, the notification attributes of the device
// type's mapping take precedence.
func (s *Set) Mark(marked []devicetype.Marked, d Subject) []devicetype.Marked {
	for _, r := range s.Rules() {
		instances := r.Source().listedInstances(d.Objects())
		lacking := slices.IndexFunc(marked, r.lacksValuesIn)
		if !r.Observes() && lacking < 0 || len(instances) == 0 || !r.InScope(d) {
			continue
		}
		if lacking >= 0 {
			marked[lacking].ValuesAlone = false
		}
		if !r.Observes() {
			continue
		}
		m := findOrInsert(&marked, devicetype.Marked{Object: r.Source().path.Object()}, func(m devicetype.Marked) uint16 { return m.Object })
		m.Instances = slices.Compact(slices.Sorted(slices.Values(append(instances, m.Instances...))))
		for _, id := range r.resources() {
			resource := findOrInsert(&m.Resources, devicetype.MarkedResource{ID: id, ForRule: true}, func(m devicetype.MarkedResource) uint16 { return m.ID })
			resource.Alone = resource.Alone || r.countsReadings()
			if len(resource.Attributes) == 0 {
				resource.Attributes = r.attributes
			}
		}
	}
	return marked
}

// lacksValuesIn reports whether the rule reads a resource of m's object that is not among those that are observed alone.
func (r *Rule) lacksValuesIn(m devicetype.Marked) bool {
	isUnmarked := func(id uint16) bool {
		return !slices.ContainsFunc(m.Resources, func(marked devicetype.MarkedResource) bool { return marked.ID == id })
	}
	path := r.Source().path
	return m.ValuesAlone && !path.IsRoot() && path.Object() == m.Object && slices.ContainsFunc(r.resources(), isUnmarked)
}

// countsReadings reports whether the alarm rule computes changes or counts readings, so that repeated
// notifications of an unchanged value would distort its result. It is always false for geofence (distance)
// rules, because their latitude and longitude have to be observed together.
func (r *Rule) countsReadings() bool {
	return r.Measure == OfChange || r.Measure == OfValue && slices.ContainsFunc(r.Levels, func(l Level) bool { return l.Times > 1 })
}

// findOrInsert returns a pointer to the element of the list that has the same ID as item, inserting
// item first if there is no such element. The list must be sorted by ID, and stays sorted.
func findOrInsert[T any](list *[]T, item T, id func(T) uint16) *T {
	i, found := slices.BinarySearchFunc(*list, item, func(a, b T) int { return cmp.Compare(id(a), id(b)) })
	if !found {
		*list = slices.Insert(*list, i, item)
	}
	return &(*list)[i]
}

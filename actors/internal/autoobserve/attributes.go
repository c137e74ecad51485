package autoobserve

import (
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/protocol"
	"dormouse/codec/query"
)

// Devices know different attributes, and refuse a request whole for one that they do not know.
// These are the classes to fall back on: those of LwM2M 1.0, and the periods.
var (
	firstAttributes = []string{"pmin", "pmax", "gt", "lt", "st"}
	periodNames     = firstAttributes[:2]
	// resourceNames hold only for a single resource (OMA Core 5.1.2).
	resourceNames = []string{"gt", "lt", "st", "edge"}
)

// Text is "pmin=5&pmax=10".
func Text(list []query.Attribute) string { return strings.Join(query.AppendAttributes(nil, list), "&") }

// Same reports whether two lists have the same attributes, in any order.
func Same(a, b []query.Attribute) bool { return len(a) == len(b) && len(Except(a, b)) == 0 }

// Except returns the attributes of list that other lacks, or has with another value.
func Except(list, other []query.Attribute) []query.Attribute {
	return filter(list, func(a query.Attribute) bool { return !slices.Contains(other, a) })
}

// Values returns a list without its removals.
func Values(list []query.Attribute) []query.Attribute {
	return filter(list, func(a query.Attribute) bool { return !a.Remove })
}

// Periods returns pmin and pmax of a list.
func Periods(list []query.Attribute) []query.Attribute { return only(list, periodNames) }

func filter(list []query.Attribute, keep func(query.Attribute) bool) (kept []query.Attribute) {
	for _, a := range list {
		if keep(a) {
			kept = append(kept, a)
		}
	}
	return kept
}

func only(list []query.Attribute, names []string) []query.Attribute {
	return filter(list, func(a query.Attribute) bool { return slices.Contains(names, a.Name) })
}

func index(list []query.Attribute, name string) int {
	return slices.IndexFunc(list, func(a query.Attribute) bool { return a.Name == name })
}

// period returns the seconds of pmin or pmax, 0 for none.
func period(list []query.Attribute, name string) (seconds uint64) {
	if i := index(list, name); i >= 0 {
		seconds, _ = strconv.ParseUint(list[i].Value, 10, 32)
	}
	return seconds
}

// Combine lays stronger attributes over weaker ones, and makes the weaker give way where the two
// contradict each other. A device would ignore a pmax below pmin (OMA Core 5.1.2), and Zephyr
// refuses such a pair. The weaker period takes the value of the stronger. Removing it would
// bring the default of the Server object into force, which may be the same number. Of a pair
// from one source, pmax is left out.
func Combine(weaker, stronger []query.Attribute) []query.Attribute {
	list, resource := query.MergeAttributes(weaker, stronger), lwm2m.NewPath(0, 0, 0)
	if len(weaker) > 0 && len(stronger) > 0 && query.CheckAttributes(resource, list) != nil {
		list = query.MergeAttributes(Periods(weaker), stronger)
	}
	if most := period(list, "pmax"); most == 0 || most >= period(list, "pmin") {
		return list
	}
	least, most := index(list, "pmin"), index(list, "pmax")
	switch strongLeast, strongMost := index(stronger, "pmin") >= 0, index(stronger, "pmax") >= 0; {
	case strongLeast == strongMost:
		return slices.Delete(list, most, most+1)
	case strongMost:
		list[least].Value = list[most].Value
	default:
		list[most].Value = list[least].Value
	}
	return list
}

// Override is Combine that keeps the bare names of weaker for the layer below it.
func Override(weaker, stronger []query.Attribute) []query.Attribute {
	bare := filter(weaker, func(a query.Attribute) bool { return a.Remove && index(stronger, a.Name) < 0 })
	return append(bare, Combine(Values(weaker), stronger)...)
}

// thresholds is 1 if a resource has attributes that sharing an observation would lose, else 0.
func thresholds(resources []protocol.MarkedResource) int {
	if slices.ContainsFunc(resources, func(r protocol.MarkedResource) bool { return len(only(r.Attributes, resourceNames)) > 0 }) {
		return 1
	}
	return 0
}

// commonAttributes are those for an observation that resources share. No value comes later or
// more rarely than its own attributes ask: the shortest periods count, and others only if all
// resources agree on them.
func commonAttributes(resources []protocol.MarkedResource) (common []query.Attribute) {
	var pmin, pmax uint64
	first := true
	for _, r := range resources {
		if r.Unit {
			continue
		}
		if first {
			pmin, first = period(r.Attributes, "pmin"), false
			common = Except(r.Attributes, only(r.Attributes, slices.Concat(periodNames, resourceNames)))
		}
		common = Except(common, Except(common, r.Attributes))
		pmin = min(pmin, period(r.Attributes, "pmin"))
		if own := period(r.Attributes, "pmax"); own > 0 && (pmax == 0 || own < pmax) {
			pmax = own
		}
	}
	var periods []query.Attribute
	for i, seconds := range []uint64{pmin, pmax} {
		if seconds > 0 {
			periods = append(periods, query.Attribute{Name: periodNames[i], Value: strconv.FormatUint(seconds, 10)})
		}
	}
	return append(periods, common...)
}

// AttributesKey names the request that sets attributes on a path.
func AttributesKey(p lwm2m.Path, list []query.Attribute) Key {
	sorted := slices.SortedFunc(slices.Values(Values(list)), func(a, b query.Attribute) int { return strings.Compare(a.Name, b.Name) })
	return Key{Kind: Attributes, Path: p, Text: Text(sorted)}
}

// Offer returns as many of the wanted attributes as the device has not rejected. If it has
// rejected each class, the smallest is asked for again after its pause.
func (h *History) Offer(p lwm2m.Path, want []query.Attribute) []query.Attribute {
	for _, class := range [][]string{firstAttributes, periodNames} {
		if r := h.Refused(AttributesKey(p, want)); r == nil || r.Reason != Rejected {
			break
		}
		if fewer := only(want, class); len(fewer) > 0 {
			want = fewer
		}
	}
	return want
}

// Replace returns what must be written to a path after an earlier write, so that it has the wanted
// attributes: a device keeps what a request does not name. Those of LwM2M 1.0 stand first,
// because Zephyr reads only five.
func (h *History) Replace(p lwm2m.Path, earlier, want []query.Attribute) (write []query.Attribute) {
	held := earlier
	if r := h.Refused(AttributesKey(p, earlier)); r != nil && r.Reason == Rejected {
		// The device would refuse to remove what it does not know.
		held = append(Except(earlier, Values(earlier)), Periods(Values(earlier))...)
	}
	for _, a := range held {
		if index(want, a.Name) < 0 {
			write = append(write, query.Attribute{Name: a.Name, Remove: true})
		}
	}
	write = append(write, want...)
	first := only(write, firstAttributes)
	return append(first, Except(write, first)...)
}

// WithRemoval returns a write that removes an attribute, unless it names that already.
func WithRemoval(write []query.Attribute, name string) []query.Attribute {
	if index(write, name) >= 0 {
		return write
	}
	return append([]query.Attribute{{Name: name, Remove: true}}, write...)
}

// SetByHand applies a person's Write-Attributes to what people have set on a path before. A bare
// name gives an attribute that was set by hand back to the plan. A bare name of one that the plan
// has set, which are among held, stays in the result, and keeps the plan from setting it again.
func SetByHand(before, write, held []query.Attribute) []query.Attribute {
	after := filter(before, func(a query.Attribute) bool { return index(write, a.Name) < 0 })
	for _, a := range write {
		planned := index(Values(held), a.Name) >= 0 && index(Values(before), a.Name) < 0
		if !a.Remove || planned || slices.Contains(before, a) {
			after = append(after, a)
		}
	}
	return after
}

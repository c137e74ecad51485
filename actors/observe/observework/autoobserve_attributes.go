package observework

import (
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
	"dormouse/internal/domain/devicetype"
)

// Devices support different notification attributes, and reject a whole Write-Attributes request if it
// contains an unknown attribute. The server then falls back to smaller sets: first the attributes of
// LwM2M 1.0, and then only the periods pmin and pmax.
var (
	firstAttributes = []string{"pmin", "pmax", "gt", "lt", "st"}
	periodNames     = firstAttributes[:2]
	// resourceNames lists the attributes that apply only to a single resource (OMA Core 5.1.2).
	resourceNames = []string{"gt", "lt", "st", "edge"}
)

// AttributesText formats a list of attributes as a query string, such as "pmin=5&pmax=10".
func AttributesText(list []query.Attribute) string {
	return strings.Join(query.AppendAttributes(nil, list), "&")
}

// SameAttributes reports whether two lists have the same attributes, in any order.
func SameAttributes(a, b []query.Attribute) bool { return len(a) == len(b) && len(Except(a, b)) == 0 }

// Except returns the attributes in the first list that the second list lacks or gives a different value.
func Except(list, other []query.Attribute) []query.Attribute {
	return filter(list, func(a query.Attribute) bool { return !slices.Contains(other, a) })
}

// AttributeValues returns the attributes in list that set a value, leaving out the entries that remove an
// attribute.
func AttributeValues(list []query.Attribute) []query.Attribute {
	return filter(list, func(a query.Attribute) bool { return !a.Remove })
}

// AutoPeriods returns only the pmin and pmax attributes in list.
func AutoPeriods(list []query.Attribute) []query.Attribute { return only(list, periodNames) }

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

// period returns the value of the named attribute (pmin or pmax) in seconds, or 0 if list does not
// contain it.
func period(list []query.Attribute, name string) (seconds uint64) {
	if i := index(list, name); i >= 0 {
		seconds, _ = strconv.ParseUint(list[i].Value, 10, 32)
	}
	return seconds
}

// Combine merges two lists of notification attributes. Where they conflict, the second list (stronger) takes
// precedence over the first (weaker).
//
// The result never has a pmax below pmin, because devices ignore such a pmax (OMA Core 5.1.2) and Zephyr
// rejects the pair. If both periods come from the same list, pmax is dropped. Otherwise the weaker list's
// period is set equal to the stronger list's period. Dropping it would activate the Server object's default,
// which may cause the same conflict.
func Combine(weaker, stronger []query.Attribute) []query.Attribute {
	list := query.MergeAttributes(weaker, stronger)
	resource := lwm2m.NewPath(0, 0, 0)
	if len(weaker) > 0 && len(stronger) > 0 && query.CheckAttributes(resource, list) != nil {
		list = query.MergeAttributes(AutoPeriods(weaker), stronger)
	}
	if most := period(list, "pmax"); most == 0 || most >= period(list, "pmin") {
		return list
	}
	least, most := index(list, "pmin"), index(list, "pmax")
	strongLeast := index(stronger, "pmin") >= 0
	strongMost := index(stronger, "pmax") >= 0
	switch {
	case strongLeast == strongMost:
		return slices.Delete(list, most, most+1)
	case strongMost:
		list[least].Value = list[most].Value
	default:
		list[most].Value = list[least].Value
	}
	return list
}

// Override merges two lists of notification attributes like [Combine], but preserves removals, which are
// attribute names without a value. A removal in the weaker list is kept unless the stronger list mentions
// that attribute. It then still takes effect when the result is merged with a third, even weaker list.
func Override(weaker, stronger []query.Attribute) []query.Attribute {
	bare := filter(weaker, func(a query.Attribute) bool { return a.Remove && index(stronger, a.Name) < 0 })
	return append(bare, Combine(AttributeValues(weaker), stronger)...)
}

// thresholds returns 1 if any of the resources has attributes, such as gt or lt, that a shared
// observation would lose. Otherwise it returns 0. The result is used as a sort key.
func thresholds(resources []devicetype.MarkedResource) int {
	if slices.ContainsFunc(resources, func(r devicetype.MarkedResource) bool { return len(only(r.Attributes, resourceNames)) > 0 }) {
		return 1
	}
	return 0
}

// commonAttributes returns the attributes for one observation that covers all the given resources. It
// uses the shortest pmin and pmax, so that no value arrives later or less often than its own attributes
// require. Other attributes are included only if all resources agree on them.
func commonAttributes(resources []devicetype.MarkedResource) (common []query.Attribute) {
	var pmin, pmax uint64
	first := true
	for _, r := range resources {
		if r.Unit {
			continue
		}
		if first {
			pmin = period(r.Attributes, "pmin")
			first = false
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

// AttributesKey returns the AutoKey that identifies a Write-Attributes request for path p in an AutoHistory. The
// order of the attributes does not matter.
func AttributesKey(p lwm2m.Path, list []query.Attribute) AutoKey {
	sorted := slices.SortedFunc(slices.Values(AttributeValues(list)), func(a, b query.Attribute) int { return strings.Compare(a.Name, b.Name) })
	return AutoKey{Kind: AutoAttributes, Path: p, Text: AttributesText(sorted)}
}

// Offer returns the notification attributes to write to path p. It returns all wanted attributes or, if the
// device has rejected those, the largest fallback subset that it has not rejected. If the device has rejected
// every subset, Offer returns the smallest, which is retried after its backoff delay.
func (h *AutoHistory) Offer(p lwm2m.Path, want []query.Attribute) []query.Attribute {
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

// Replace returns the Write-Attributes request that changes the attributes of path p from those in the
// argument earlier to those in the argument want. A device keeps any attribute that a request does not
// mention, so the result explicitly removes the attributes that are no longer wanted. The attributes of LwM2M
// 1.0 come first, because Zephyr reads only the first five.
func (h *AutoHistory) Replace(p lwm2m.Path, earlier, want []query.Attribute) (write []query.Attribute) {
	held := earlier
	if r := h.Refused(AttributesKey(p, earlier)); r != nil && r.Reason == Rejected {
		// The device would reject the removal of an attribute that it does not support.
		held = append(Except(earlier, AttributeValues(earlier)), AutoPeriods(AttributeValues(earlier))...)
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

// WithRemoval adds the removal of the named attribute to a Write-Attributes request, unless the request
// already mentions that attribute.
func WithRemoval(write []query.Attribute, name string) []query.Attribute {
	if index(write, name) >= 0 {
		return write
	}
	return append([]query.Attribute{{Name: name, Remove: true}}, write...)
}

// SetByHand returns the new list of manually set notification attributes for a path, after a user's
// Write-Attributes request. The arguments are the previous manual list (before), the user's request (write),
// and the attributes that the device currently has (held).
//
// If the user removes a manually set attribute, automatic observation controls that attribute again. If the
// user removes an attribute that was set automatically, the removal stays in the list, so that the attribute
// is not set again.
func SetByHand(before, write, held []query.Attribute) []query.Attribute {
	after := filter(before, func(a query.Attribute) bool { return index(write, a.Name) < 0 })
	for _, a := range write {
		planned := index(AttributeValues(held), a.Name) >= 0 && index(AttributeValues(before), a.Name) < 0
		if !a.Remove || planned || slices.Contains(before, a) {
			after = append(after, a)
		}
	}
	return after
}

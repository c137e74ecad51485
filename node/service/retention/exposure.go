package retention

import (
	"cmp"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/service/telemetry"
)

// forever is the period, in days, of data that does not expire. No rule can be that long.
const forever = 2_000_000

// exposure encloses the data that a change may keep for a shorter time. It can include data that the change does not affect,
// so it only decides where to search. The zero value is empty.
type exposure struct {
	kinds             telemetry.Data
	shortest, longest int64        // the range of the data's ages, in days
	sources           []ids.Object // empty for all sources, unless kinds is empty too
}

func (x *exposure) isEmpty() bool { return x.kinds == 0 }

// add widens x so that it also encloses another exposure.
func (x *exposure) add(other exposure) {
	switch {
	case other.isEmpty():
		return
	case x.isEmpty():
		*x = other
		return
	case len(x.sources) == 0 || len(other.sources) == 0:
		x.sources = nil
	default:
		x.sources = append(slices.Clip(x.sources), other.sources...)
	}
	x.kinds |= other.kinds
	x.shortest = min(x.shortest, other.shortest)
	x.longest = max(x.longest, other.longest)
}

// expose compares two policies. Data can only lose time if the rule that gives it its period is removed or shortened, or if
// a new and shorter rule takes precedence over that rule.
func expose(before, after policy) (x exposure) {
	for _, dataType := range platform.RetainedData[1:] {
		old := before.periodsOf(dataType)
		next := after.periodsOf(dataType)
		for _, giver := range old {
			shortest := giver.days
			for _, p := range next {
				if p.overlaps(giver) {
					shortest = min(shortest, p.days)
				}
			}
			if shortest == giver.days {
				continue
			}
			threat := exposure{kinds: dataOf(dataType), shortest: shortest, longest: giver.days, sources: giver.onlySource()}
			if !slices.ContainsFunc(next, func(p period) bool { return p.selectsLike(giver) && p.days >= giver.days }) {
				x.add(threat)
				continue
			}
			for _, p := range next {
				isNew := !slices.ContainsFunc(old, func(o period) bool { return o.selectsLike(p) && o.days <= p.days })
				precedes := giver.isDefault || p.Narrows(&giver.Rule)
				if isNew && precedes && p.days < giver.days && p.overlaps(giver) {
					x.add(exposure{threat.kinds, shortest, giver.days, slices.Concat(p.onlySource(), giver.onlySource())})
				}
			}
		}
	}
	return x
}

// period is a rule or a default, as far as it concerns one kind of data.
type period struct {
	telemetry.Rule // without Since
	days           int64
	isDefault      bool
}

// periodsOf returns the rules and the default that can determine the retention period of a kind of data.
func (p policy) periodsOf(dataType string) (periods []period) {
	hasGeneral := false
	for i := range p.rules {
		r := &p.rules[i]
		c := r.conditions()
		c.Reach = r.reach()
		if c.Data&dataOf(dataType) != 0 {
			periods = append(periods, period{Rule: c, days: r.MaximumAge})
			hasGeneral = hasGeneral || r.isGeneral()
		}
	}
	if hasGeneral {
		return periods
	}
	fallback := period{days: p.defaults.MaximumAge, isDefault: true}
	if dataType == platform.RetainedOperations {
		fallback.days = cmp.Or(p.defaults.OperationMaximumAge, forever)
	}
	return append(periods, fallback)
}

func (p period) selectsLike(other period) bool { return p.Rule == other.Rule }

// onlySource returns the one source whose data can match, or nil.
func (p period) onlySource() []ids.Object {
	if p.Source == 0 || p.Reach != telemetry.OnlySource {
		return nil
	}
	return []ids.Object{p.Source}
}

// overlaps reports whether one item can match both periods. An item can have several fragments, and be in several groups.
func (p period) overlaps(other period) bool {
	typesFit := p.Type == "" || other.Type == "" || p.Type == other.Type
	return typesFit && (p.onlySource() == nil || other.onlySource() == nil || p.Source == other.Source)
}

package devicetype

import (
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/lwm2m"
)

// seriesSource identifies a resource whose mapping produces a measurement series.
type seriesSource struct {
	object, resource uint16
	multiple         bool
}

// indexSeries adds the resources of the protocol p that produce measurements to s.series, keyed by
// series name.
func (s *Set) indexSeries(p *Protocol) {
	for _, r := range p.list {
		if r.Mapping != nil && r.Mapping.Measurement != nil {
			name := r.Mapping.Measurement.Fragment + "." + r.Mapping.Measurement.Series
			s.series[name] = append(s.series[name], seriesSource{p.Object.ID, r.ID, r.Multiple})
		}
	}
}

// SeriesName returns the fragment and series name under which the values at p are stored as measurements. The
// argument to is the resource's measurement mapping. The argument first is true for the one instance whose
// name gets no suffix, which is the instance that reported first.
//
//	mapping      path            series
//	T            the first       T
//	T            /3303/1/5700    T_1
//	T            /3/0/7/2        T_0_2
//	T{instance}  /3303/1/5700    T1
//	T{instance}  /3/0/7/2        T0_2
//
// If another mapping could produce the same name, the object and resource IDs are appended, as in
// T_1_of_3303_5700.
func (s *Set) SeriesName(to *Measurement, p lwm2m.Path, first bool) (fragment, name string) {
	fragment = Expand(to.Fragment, p.Instance())
	name = Expand(to.Series, p.Instance())
	if placeholders(to.Fragment)+placeholders(to.Series) == 0 {
		if first {
			return fragment, name
		}
		name += suffix(p.Instance())
	}
	if p.IsResourceInstance() {
		name += suffix(p.ResourceInstance())
	}
	for s.otherMappingGives(fragment+"."+name, to, p) {
		name += "_of" + suffix(p.Object()) + suffix(p.Resource())
	}
	return fragment, name
}

func suffix(id uint16) string { return "_" + strconv.Itoa(int(id)) }

// otherMappingGives detects a collision of series names. It reports whether an instance of another resource
// could also get the given name, from a mapping that specifies a different series than the argument to. It
// undoes each way in which [Set.SeriesName] builds a name, and looks the result up in s.series.
func (s *Set) otherMappingGives(name string, to *Measurement, p lwm2m.Path) bool {
	own := to.Fragment + "." + to.Series
	mapped := func(series string, single, multiple bool) bool {
		return series != own && slices.ContainsFunc(s.series[series], func(r seriesSource) bool {
			return (r.object != p.Object() || r.resource != p.Resource()) && (r.multiple && multiple || !r.multiple && single)
		})
	}
	for suffixes := range 3 {
		if mapped(name, suffixes != 2, suffixes != 1) {
			return true
		}
		for rest := name; strings.ContainsAny(rest, digits); {
			rest = rest[strings.IndexAny(rest, digits):]
			before := name[:len(name)-len(rest)]
			rest = strings.TrimLeft(rest, digits)
			if mapped(before+Placeholder+rest, suffixes == 0, suffixes == 1) {
				return true
			}
		}
		stem, ok := strings.CutSuffix(strings.TrimRight(name, digits), "_")
		if !ok || len(stem)+1 == len(name) {
			break
		}
		name = stem
	}
	return false
}

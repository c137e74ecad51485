package ui

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/protocol"
)

// sourceOfInstance returns the source of a series whose name contains an instance ID, such as
// heat.T_1, or heat.T1 for the mapping heat.T{instance}. It returns false if no mapping gives that
// name.
func (s *seriesSources) sourceOfInstance(series string) (seriesSource, bool) {
	for _, t := range s.types {
		for _, r := range t.Resources {
			if r.Mapping == nil || r.Mapping.Measurement == nil {
				continue
			}
			instance, resourceInstance, is := parseInstanceSeries(series, r.Mapping.Measurement.Series, t.Object, r.ID)
			if !is {
				continue
			}
			o := seriesSource{t.title(&r) + " " + instance, "/" + strconv.Itoa(t.Object) + "/" + instance + "/" + strconv.Itoa(r.ID), resourceOrder(t.Object, r.ID)}
			if resourceInstance != "" {
				o.name, o.path = o.name+"/"+resourceInstance, o.path+"/"+resourceInstance
			}
			return o, true
		}
	}
	return seriesSource{}, false
}

var instanceIDs = regexp.MustCompile(`^(\d+)(?:_(\d+))?$`)

// parseInstanceSeries extracts the instance IDs from the name of a series, given the name in its
// mapping. It is the inverse of protocol.Set.SeriesName. The last result is false if the mapping
// does not give that name.
func parseInstanceSeries(series, mapped string, object, resource int) (instance, resourceInstance string, is bool) {
	before, after, placed := strings.Cut(mapped, protocol.Placeholder)
	if !placed {
		before += "_"
	}
	rest, is := strings.CutPrefix(strings.TrimSuffix(series, "_of_"+strconv.Itoa(object)+"_"+strconv.Itoa(resource)), before)
	if !is {
		return "", "", false
	}
	behind := strings.TrimLeft(rest, "0123456789")
	suffix, is := strings.CutPrefix(behind, after)
	ids := instanceIDs.FindStringSubmatch(rest[:len(rest)-len(behind)] + suffix)
	if !is || ids == nil {
		return "", "", false
	}
	return ids[1], ids[2], true
}

// excludeNamedInstances corrects the paths shown for series without an instance ID in their name.
// It removes from them each instance that has a series of its own in the list.
func (s *seriesSources) excludeNamedInstances(series []string) {
	taken := map[string]bool{}
	for _, name := range series {
		if _, plain := s.known[name]; !plain {
			taken[s.sourceOf(name).path] = true
		}
	}
	for _, t := range s.types {
		all := t.instances
		for _, r := range t.Resources {
			if r.Mapping == nil || r.Mapping.Measurement == nil {
				continue
			}
			t.instances = slices.DeleteFunc(slices.Clone(all), func(path string) bool { return taken[path+"/"+strconv.Itoa(r.ID)] })
			if o := s.known[r.Mapping.Measurement.Series]; o.order == resourceOrder(t.Object, r.ID) && len(t.instances) > 0 {
				o.path = t.path(&r)
				s.known[r.Mapping.Measurement.Series] = o
			}
		}
	}
}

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
			if !r.isMeasured() {
				continue
			}
			instance, resourceInstance, is := parseInstanceSeries(series, r.Mapping.Measurement.Series, t.Object, r.ID)
			if !is {
				continue
			}
			source := seriesSource{t.title(&r) + " " + instance, "/" + strconv.Itoa(t.Object) + "/" + instance + "/" + strconv.Itoa(r.ID), resourceOrder(t.Object, r.ID)}
			if resourceInstance != "" {
				source.name, source.path = source.name+"/"+resourceInstance, source.path+"/"+resourceInstance
			}
			return source, true
		}
	}
	return seriesSource{}, false
}

var instanceIDs = regexp.MustCompile(`^(\d+)(?:_(\d+))?$`)

// parseInstanceSeries extracts the instance IDs from the name of a series, given the name in its
// mapping. It is the inverse of protocol.Set.SeriesName. The last result is false if the mapping
// does not give that name.
func parseInstanceSeries(series, mapped string, object, resource int) (instance, resourceInstance string, is bool) {
	before, after, hasPlaceholder := strings.Cut(mapped, protocol.Placeholder)
	if !hasPlaceholder {
		before += "_"
	}
	rest, is := strings.CutPrefix(strings.TrimSuffix(series, "_of_"+strconv.Itoa(object)+"_"+strconv.Itoa(resource)), before)
	if !is {
		return "", "", false
	}
	// What is left is the instance ID, the end of the mapped name, and perhaps "_" with the ID of a
	// resource instance.
	afterDigits := strings.TrimLeft(rest, "0123456789")
	digits := rest[:len(rest)-len(afterDigits)]
	suffix, is := strings.CutPrefix(afterDigits, after)
	ids := instanceIDs.FindStringSubmatch(digits + suffix)
	if !is || ids == nil {
		return "", "", false
	}
	return ids[1], ids[2], true
}

// excludeNamedInstances corrects the paths shown for series without an instance ID in their name.
// It removes from them each instance that has a series of its own in the list.
func (s *seriesSources) excludeNamedInstances(series []string) {
	hasOwnSeries := map[string]bool{}
	for _, name := range series {
		if _, plain := s.known[name]; !plain {
			hasOwnSeries[s.sourceOf(name).path] = true
		}
	}
	for _, t := range s.types {
		all := t.instances
		for _, r := range t.Resources {
			if !r.isMeasured() {
				continue
			}
			t.instances = slices.DeleteFunc(slices.Clone(all), func(path string) bool { return hasOwnSeries[path+"/"+strconv.Itoa(r.ID)] })
			if source := s.known[r.Mapping.Measurement.Series]; source.order == resourceOrder(t.Object, r.ID) && len(t.instances) > 0 {
				source.path = t.path(&r)
				s.known[r.Mapping.Measurement.Series] = source
			}
		}
	}
}

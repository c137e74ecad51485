package deviceview

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"dormouse/internal/domain/devicetype"
)

// sourceOfInstance returns the source of a series whose name contains an instance ID, such as
// heat.T_1, or heat.T1 for the mapping heat.T{instance}. It returns false if no mapping gives that
// name.
func (s *SeriesSources) sourceOfInstance(series string) (SeriesSource, bool) {
	for _, t := range s.types {
		for _, r := range t.Resources {
			if !r.IsMeasured() {
				continue
			}
			instance, resourceInstance, is := parseInstanceSeries(series, r.Mapping.Measurement.Series, t.Object, int(r.ID))
			if !is {
				continue
			}
			source := SeriesSource{
				t.Title(&r) + " " + instance, "/" + strconv.Itoa(t.Object) + "/" + instance + "/" + strconv.Itoa(int(r.ID)),
				resourceOrder(t.Object, int(r.ID)),
			}
			if resourceInstance != "" {
				source.Name = source.Name + "/" + resourceInstance
				source.Path = source.Path + "/" + resourceInstance
			}
			return source, true
		}
	}
	return SeriesSource{}, false
}

var instanceIDs = regexp.MustCompile(`^(\d+)(?:_(\d+))?$`)

// parseInstanceSeries extracts the instance IDs from the name of a series, given the name in its
// mapping. It is the inverse of devicetype.Set.SeriesName. The last result is false if the mapping
// does not give that name.
func parseInstanceSeries(series, mapped string, object, resource int) (instance, resourceInstance string, is bool) {
	before, after, hasPlaceholder := strings.Cut(mapped, devicetype.Placeholder)
	if !hasPlaceholder {
		before += "_"
	}
	rest, is := strings.CutPrefix(strings.TrimSuffix(series, "_of_"+strconv.Itoa(object)+"_"+strconv.Itoa(resource)),
		before)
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

// ExcludeNamedInstances corrects the paths that are shown for series without an instance ID in their name. It
// removes each instance that has its own series in the given list. For example, if the list has both heat.T
// and heat.T_1, the paths of heat.T no longer include instance 1.
func (s *SeriesSources) ExcludeNamedInstances(series []string) {
	hasOwnSeries := map[string]bool{}
	for _, name := range series {
		if _, plain := s.Known[name]; !plain {
			hasOwnSeries[s.SourceOf(name).Path] = true
		}
	}
	for _, t := range s.types {
		all := t.Instances
		for _, r := range t.Resources {
			if !r.IsMeasured() {
				continue
			}
			t.Instances = slices.DeleteFunc(slices.Clone(all), func(path string) bool {
				return hasOwnSeries[path+"/"+strconv.Itoa(int(r.ID))]
			})
			if source := s.Known[r.Mapping.Measurement.Series]; source.Order == resourceOrder(t.Object, int(r.ID)) &&
				len(t.Instances) > 0 {
				source.Path = t.Path(&r)
				s.Known[r.Mapping.Measurement.Series] = source
			}
		}
	}
}

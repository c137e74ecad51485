package ui

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/internal/omameter"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

// seriesSources finds the resource that each series of a device comes from, by the mappings of its
// device types.
type seriesSources struct {
	known map[string]seriesSource // by "fragment.series"
	types []objectType

	unknown []int // objects that have no device type
}

// seriesSource is the resource behind a series, with the name to show for it.
type seriesSource struct {
	name, path string
	order      int // sort key from resourceOrder
}

// objectType is an object that a device has registered, with its device type.
type objectType struct {
	Object    int    `json:"objectId"`
	Version   string `json:"version"`
	Name      string `json:"name"`
	Resources []typeResource

	instances []string // paths such as /3303/0
}

func (r *typeResource) isMeasured() bool {
	return r.Mapping != nil && r.Mapping.Measurement != nil
}

// isRecorded reports a resource that is measured. Of a meter object only the decoded payload counts.
func (t *objectType) isRecorded(r typeResource) bool {
	latest, isMeter := omameter.Latest(uint16(t.Object))
	if isMeter {
		return r.ID == int(latest) && r.Mapping != nil && len(r.Mapping.Actions) > 0
	}
	return r.isMeasured()
}

const (
	// maxTypes limits the objects of a device whose types are read.
	maxTypes = 40
	// firstReusableResource is the lowest ID of the resources that many objects share. Their names
	// say little without the object's name.
	firstReusableResource = 2048
	// sensorValue is the ID of the main resource of a sensor object.
	sensorValue = 5700
	// signalSeries is the series of /4/0/2, which the server creates without a mapping.
	signalSeries = "rssi.rssi"
)

// loadSeriesSources reads the device type of each object that a device has registered.
func (v *visit) loadSeriesSources(d *device) (*seriesSources, error) {
	s := &seriesSources{known: map[string]seriesSource{signalSeries: {"Signal", "/4/0/2", resourceOrder(4, 2)}}}
	if !v.can(access.ProtocolRead) {
		return s, nil
	}
	for _, t := range parseRegisteredObjects(d.Registration.Objects) {
		q := nonEmptyQuery("version", t.Version)
		path := backend.ProtocolsPath + "/" + strconv.Itoa(t.Object)
		err := v.get(path, q, &t)
		if isNotFound(err) && len(q) > 0 {
			err = v.get(path, nil, &t)
		}
		if isNotFound(err) {
			if t.Object > 2 && len(t.instances) > 0 { // objects 0 to 2 configure servers, and need no type
				s.unknown = append(s.unknown, t.Object)
			}
			continue
		}
		if err != nil {
			return nil, err
		}
		s.add(t)
	}
	return s, nil
}

// parseRegisteredObjects parses entries such as "/3303/0;ver=1.1", and returns one item for each
// object with all its instances.
func parseRegisteredObjects(registered []string) (types []objectType) {
	for _, text := range registered {
		path, version, _ := strings.Cut(text, ";ver=")
		id, err := strconv.Atoi(strings.Split(path+"/", "/")[1])
		if err != nil {
			continue
		}
		i := slices.IndexFunc(types, func(t objectType) bool { return t.Object == id })
		if i < 0 && len(types) == maxTypes {
			break
		}
		if i < 0 {
			i, types = len(types), append(types, objectType{Object: id})
		}
		if version != "" {
			types[i].Version = version
		}
		if strings.Count(path, "/") > 1 {
			types[i].instances = append(types[i].instances, path)
		}
	}
	return types
}

// add records the series that the mappings of a type create. The first resource that maps to a
// series is its source.
func (s *seriesSources) add(t objectType) {
	s.types = append(s.types, t)
	for _, r := range t.Resources {
		if !r.isMeasured() {
			continue
		}
		if _, other := s.known[r.Mapping.Measurement.Series]; !other {
			s.known[r.Mapping.Measurement.Series] = seriesSource{t.title(&r), t.path(&r), resourceOrder(t.Object, r.ID)}
		}
	}
}

// title returns the name to show for the series of a resource.
func (t *objectType) title(r *typeResource) string {
	switch {
	case r.ID == sensorValue:
		return t.Name
	case r.ID >= firstReusableResource:
		return t.Name + ", " + r.Name
	}
	return r.Name
}

// path returns the paths of a resource in the object's instances. From three instances on, it names
// the first and counts the others.
func (t *objectType) path(r *typeResource) string {
	resource := "/" + strconv.Itoa(r.ID)
	switch len(t.instances) {
	case 0:
		return "/" + strconv.Itoa(t.Object) + "/0" + resource
	case 1, 2:
		return strings.Join(t.instances, resource+", ") + resource
	}
	return t.instances[0] + resource + " and " + words.Count(int64(len(t.instances)-1), "other")
}

// resourceOrder returns a sort key for a resource. The core objects 0 to 9 come last, because the
// others are what a device is for.
func resourceOrder(object, resource int) int {
	if object < 10 {
		object += 1 << 16
	}
	return object<<16 | resource
}

// sourceOf returns the source of a series. If no resource maps to the series, the result is made
// from the series' own name.
func (s *seriesSources) sourceOf(series string) seriesSource {
	if known, is := s.known[series]; is {
		return known
	}
	if instance, is := s.sourceOfInstance(series); is {
		return instance
	}
	fragment, name, _ := strings.Cut(series, ".")
	afterAllResources := resourceOrder(1<<17, 0)
	return seriesSource{name: strings.TrimPrefix(fragment, "c8y_") + ", " + name, path: series, order: afterAllResources}
}

// titleOf returns the name of the resource behind a source without its instance, or "" if the source
// is no resource.
func (s *seriesSources) titleOf(source seriesSource) string {
	for _, t := range s.types {
		for _, r := range t.Resources {
			if r.isMeasured() && resourceOrder(t.Object, r.ID) == source.order {
				return t.title(&r)
			}
		}
	}
	return ""
}

// sort sorts series by the resources that they come from, and then by instance.
func (s *seriesSources) sort(series []string) {
	slices.SortFunc(series, func(a, b string) int {
		const digits = "0123456789" // so that T_2 comes before T_10
		return cmp.Or(cmp.Compare(s.sourceOf(a).order, s.sourceOf(b).order), strings.Compare(strings.TrimRight(a, digits), strings.TrimRight(b, digits)), len(a)-len(b), strings.Compare(a, b))
	})
}

// mappingCandidate is a resource whose values could become a series.
type mappingCandidate struct {
	Name, Path, Value string
	Address           string // link to the mapping form, or "" if the user may not change it
}

// maxMappingCandidates limits the resources that the page suggests.
const maxMappingCandidates = 12

// mappingCandidates lists numeric resources that are not mapped to a measurement. If the device has
// reported any values, it lists only resources that have one.
func (s *seriesSources) mappingCandidates(v *visit, device string) (list []mappingCandidate, err error) {
	var last struct {
		Values []struct {
			Path  string
			Value any
		}
	}
	if err := v.get(platform.ValuesPath(device), nil, &last); err != nil && !isNotFound(err) {
		return nil, err
	}
	reported := map[string]string{}
	for _, value := range last.Values {
		reported[value.Path] = formatIfNumber(value.Value)
	}
	for _, t := range s.types {
		for _, r := range t.Resources {
			path := t.path(&r)
			value, has := reported[path]
			lacksValue := len(reported) > 0 && !has
			if t.Object < 3 || !r.canBecomeSeries() || lacksValue || len(list) == maxMappingCandidates {
				continue
			}
			candidate := mappingCandidate{Name: t.title(&r), Path: path, Value: strings.TrimSpace(value + " " + formatUnit(r.Units))}
			if value == "" {
				candidate.Value = ""
			}
			if v.can(access.ProtocolWrite) {
				candidate.Address = mappingAddress(t.Object, t.Version, r.ID)
			}
			list = append(list, candidate)
		}
	}
	return list, nil
}

// canBecomeSeries reports whether the resource is a readable number that is not yet mapped to a
// measurement.
func (r *typeResource) canBecomeSeries() bool {
	switch r.Type {
	case "Integer", "Unsigned Integer", "Float":
		return strings.Contains(r.Operations, "R") && !r.isMeasured()
	}
	return false
}

// formatIfNumber formats a JSON number. It returns "" for any other value.
func formatIfNumber(value any) string {
	if n, is := value.(float64); is {
		return words.Decimal(n)
	}
	return ""
}

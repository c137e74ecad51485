package deviceview

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// SeriesSources finds the resource that each series of a device comes from, by the mappings of its
// device types.
type SeriesSources struct {
	Known map[string]SeriesSource // by "fragment.series"
	types []objectview.ObjectType

	unknown []int // objects that have no device type
}

// SeriesSource is the resource that a series comes from, with the name to show for it.
type SeriesSource struct {
	Name, Path string
	Order      int // sort key from resourceOrder
}

// LoadSeriesSources reads the device type of each object that a device has registered.
func LoadSeriesSources(v *web.Visit, d *Device) (*SeriesSources, error) {
	s := &SeriesSources{Known: map[string]SeriesSource{objectview.SignalSeries: {"Signal", "/4/0/2", resourceOrder(4, 2)}}}
	if !v.CanInScope(access.ProtocolRead) {
		return s, nil
	}
	for _, t := range objectview.ParseRegisteredObjects(d.Registration.Objects) {
		q := web.NonEmptyQuery("version", t.Version)
		path := api.ProtocolsPath + "/" + strconv.Itoa(t.Object)
		var stored objectview.DeviceType
		err := v.Get(path, q, &stored)
		if web.IsNotFound(err) && len(q) > 0 {
			err = v.Get(path, nil, &stored)
		}
		if web.IsNotFound(err) {
			if t.Object > 2 && len(t.Instances) > 0 { // objects 0 to 2 configure servers, and need no type
				s.unknown = append(s.unknown, t.Object)
			}
			continue
		}
		if err != nil {
			return nil, err
		}
		t.Version, t.Name, t.Resources = stored.Version, stored.Name, stored.Resources
		s.Add(t)
	}
	return s, nil
}

// Add records the series that the mappings of a type create. The first resource that maps to a
// series is its source.
func (s *SeriesSources) Add(t objectview.ObjectType) {
	s.types = append(s.types, t)
	for _, r := range t.Resources {
		if !r.IsMeasured() {
			continue
		}
		if _, other := s.Known[r.Mapping.Measurement.Series]; !other {
			s.Known[r.Mapping.Measurement.Series] = SeriesSource{t.Title(&r), t.Path(&r), resourceOrder(t.Object, int(r.ID))}
		}
	}
}

// resourceOrder returns a sort key for a resource. The core objects 0 to 9 sort last, because users are
// mainly interested in a device's application objects, such as its sensors.
func resourceOrder(object, resource int) int {
	if object < 10 {
		object += 1 << 16
	}
	return object<<16 | resource
}

// SourceOf returns the source of a series. If no resource maps to the series, the result is derived from the
// name of the series.
func (s *SeriesSources) SourceOf(series string) SeriesSource {
	if known, is := s.Known[series]; is {
		return known
	}
	if instance, is := s.sourceOfInstance(series); is {
		return instance
	}
	fragment, name, _ := strings.Cut(series, ".")
	afterAllResources := resourceOrder(1<<17, 0)
	return SeriesSource{Name: strings.TrimPrefix(fragment, "c8y_") + ", " + name, Path: series, Order: afterAllResources}
}

// TitleOf returns the name of a source's resource, without the instance ID. It returns "" if the source is
// not a resource.
func (s *SeriesSources) TitleOf(source SeriesSource) string {
	for _, t := range s.types {
		for _, r := range t.Resources {
			if r.IsMeasured() && resourceOrder(t.Object, int(r.ID)) == source.Order {
				return t.Title(&r)
			}
		}
	}
	return ""
}

// Sort sorts series by the resources that they come from, and then by instance.
func (s *SeriesSources) Sort(series []string) {
	slices.SortFunc(series, func(a, b string) int {
		const digits = "0123456789" // so that T_2 comes before T_10
		return cmp.Or(cmp.Compare(s.SourceOf(a).Order, s.SourceOf(b).Order),
			strings.Compare(strings.TrimRight(a, digits), strings.TrimRight(b, digits)), len(a)-len(b),
			strings.Compare(a, b))
	})
}

// MappingCandidate is a resource whose values could become a series.
type MappingCandidate struct {
	Name, Path, Value string
	Address           string // link to the mapping form, or "" if the user may not change it
}

// maxMappingCandidates limits the resources that the page suggests.
const maxMappingCandidates = 12

// MappingCandidates lists numeric resources that are not mapped to a measurement. If the device has
// reported any values, it lists only resources that have one.
func (s *SeriesSources) MappingCandidates(v *web.Visit, device string) (list []MappingCandidate, err error) {
	var last platform.Page[platform.LastValueJSON]
	if err := v.Get(platform.ValuesPath(device), nil, &last); err != nil && !web.IsNotFound(err) {
		return nil, err
	}
	reported := map[string]string{}
	for _, value := range last.Items {
		reported[value.Path] = formatIfNumber(value.Value)
	}
	for _, t := range s.types {
		for _, r := range t.Resources {
			path := t.Path(&r)
			value, has := reported[path]
			lacksValue := len(reported) > 0 && !has
			if t.Object < 3 || !r.CanBecomeSeries() || lacksValue || len(list) == maxMappingCandidates {
				continue
			}
			candidate := MappingCandidate{
				Name: t.Title(&r), Path: path, Value: strings.TrimSpace(value + " " + objectview.FormatUnit(r.Units)),
			}
			if value == "" {
				candidate.Value = ""
			}
			if v.Can(access.ProtocolWrite) {
				candidate.Address = web.MappingURL(t.Object, t.Version, int(r.ID))
			}
			list = append(list, candidate)
		}
	}
	return list, nil
}

// formatIfNumber formats a JSON number. It returns "" for any other value.
func formatIfNumber(value json.RawMessage) string {
	n, err := strconv.ParseFloat(string(value), 64)
	if err == nil {
		return words.Decimal(n)
	}
	return ""
}

package alarmrules

import (
	"cmp"
	"strconv"
	"strings"
	"sync"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/codec/lwm2m"
	"dormouse/codec/omameter"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/service/devicetypes"
)

// maxCachedLabels is the maximum number of resource labels (name and unit) that a node caches for one alarm
// rule. If the rule reads more resource instances than that, the other labels are recomputed for each alarm
// text.
const maxCachedLabels = 64

// labelCache caches the names and units of the resources that one alarm rule reads, by path. They are needed
// often, because the text of an open alarm is rebuilt for each new reading, on the shard's event loop.
type labelCache struct {
	mu      sync.Mutex
	changed int64 // when the node last saw an object definition change, in Unix nanoseconds
	byPath  map[lwm2m.Path]alarmrule.Label
}

// labeller returns a function that looks up a resource's name and unit for the alarm texts of rule d. It is
// meant for the field alarmrule.Rule.LabelOf. The function caches its results, and discards them when device
// types or decoders change.
func (s *Service) labeller(d *alarmrule.Definition) func(lwm2m.Path) alarmrule.Label {
	var cache labelCache
	return func(p lwm2m.Path) alarmrule.Label {
		changed := s.env.ProtocolsChanged(time.Now()).UnixNano()
		cache.mu.Lock()
		defer cache.mu.Unlock()
		if cache.byPath == nil || cache.changed != changed {
			cache.changed = changed
			cache.byPath = map[lwm2m.Path]alarmrule.Label{}
		}
		label, found := cache.byPath[p]
		if !found {
			label = s.labelOf(d, p)
		}
		if len(cache.byPath) < maxCachedLabels {
			cache.byPath[p] = label
		}
		return label
	}
}

// labelOf returns the name and unit of the resource or decoded field that the alarm rule d reads at
// path p. The unit is that of the measurement series to which the value is mapped or, failing that, the
// unit in the resource's definition.
func (s *Service) labelOf(d *alarmrule.Definition, p lwm2m.Path) (l alarmrule.Label) {
	models := s.env.ModelOf(s.tenant)
	instance := ""
	if p.Instance() > 0 {
		instance = strconv.Itoa(int(p.Instance()))
	}
	var objectName string
	if o := models.Object(p.Object(), lwm2m.Version{}); o != nil {
		objectName = o.Name
	}
	to := new(devicetype.Mapping)
	if r := s.env.ProtocolsOf(s.tenant).Resource(p, lwm2m.Version{}); r != nil && r.Mapping != nil {
		to = r.Mapping
	}
	if d.Field != "" {
		l = s.fieldLabel(d.Field, objectName, to)
		if d.Path.HasStar() {
			l.Name = strings.TrimSpace(l.Name + " " + instance)
		}
		return l
	}
	r := models.Resource(p.Object(), lwm2m.Version{}, p.Resource())
	if r == nil { // for example, the object is in the registry, but the tenant has not added its definition
		if objectName != "" {
			l.Name = strings.TrimSpace(devicetypes.Phrase(objectName)+" "+instance) + ": resource " + strconv.Itoa(int(p.Resource()))
		}
		return l
	}
	l = alarmrule.Label{Name: devicetypes.ResourceLabel(objectName, instance, r.ID, r.Name), Unit: devicetypes.SuggestUnit(r.Units), IsBoolean: r.Type == lwm2m.KindBoolean}
	if p.IsResourceInstance() {
		l.Name += " " + strconv.Itoa(int(p.ResourceInstance()))
	}
	if to.Measurement != nil {
		l.Unit = cmp.Or(to.Measurement.Unit, l.Unit)
	}
	l.UnitFromDevice = (to.UnitFromDevice || l.Unit == "" && devicetypes.HasSensorUnits(r.ID)) && !models.Secret(p.Prefix(2).Child(devicetype.SensorUnits))
	return l
}

// fieldLabel returns the name and unit that alarm texts show for a field that a decoder extracts from a
// payload. They come from the measurement series that stores the field. Without such a series, the label is
// derived from the name of the field or of its LwM2M object. The parameter named to is the mapping of the
// resource that carries the payload.
func (s *Service) fieldLabel(field, objectName string, to *devicetype.Mapping) alarmrule.Label {
	decoders := []string{}
	for _, action := range to.Actions {
		if action.Decoder != "" {
			decoders = append(decoders, action.Decoder)
		}
	}
	for _, decoder := range append(decoders, omameter.Name) { // always try the meter decoder, because a meter's payloads may arrive at another path
		if m := s.FieldMeasurement(s.tenant, decoder, field); m != nil {
			return alarmrule.Label{Name: devicetypes.SeriesLabel(m.Fragment, m.Series), Unit: m.Unit}
		}
	}
	if strings.Trim(field, "0123456789_") == "" && objectName != "" { // the meter decoder's fields have numbers instead of names
		return alarmrule.Label{Name: devicetypes.Phrase(objectName)}
	}
	return alarmrule.Label{Name: devicetypes.Phrase(strings.NewReplacer("[]", "", ".", " ").Replace(field))}
}

package ui

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"

	"dormouse/actors/access"
	"dormouse/codec/lwm2m"
	"dormouse/internal/omameter"
	"dormouse/node/internal/devicedata/suggest"
)

// registryObjects is the API's list of the built-in registry, which never changes.
var registryObjects = sync.OnceValue(suggest.Registry)

// recordOffer is a button that records an object of the registry.
type recordOffer struct {
	Object        int
	Name, Records string // Records names the resources, and is "" if there are none
}

func newRecordOffer(o *suggest.RegistryObject) recordOffer {
	return recordOffer{int(o.ObjectID), o.Name, strings.Join(o.Records, ", ")}
}

// offerGroup is a part of the registry under one heading.
type offerGroup struct {
	Name   string
	Offers []recordOffer
}

// The registry has the objects of the LwM2M specifications below firstApplicationObject.
const firstApplicationObject = 500

// registryOffers returns a button for each object of the registry, in groups by their IDs.
var registryOffers = sync.OnceValue(func() []offerGroup {
	groups := []offerGroup{{Name: "Sensors and actuators"}, {Name: "Meters, buildings and cities"}, {Name: "The device itself"}, {Name: "Lighting control and radio diagnostics"}}
	for _, o := range registryObjects() {
		group := 1
		switch id := o.ObjectID; {
		case id < firstApplicationObject:
			group = 2
		case id >= 3200 && id <= 3350:
			group = 0
		case id > 3350 && id <= 3406:
			group = 3
		}
		groups[group].Offers = append(groups[group].Offers, newRecordOffer(&o))
	}
	return groups
})

// record has the API store the suggested mappings of an object. version may be "".
func (v *visit) record(object, version string, dryRun bool) (*suggest.RecordedType, error) {
	query := nonEmptyQuery("dryRun", strconv.FormatBool(dryRun), "version", version)
	if _, err := strconv.ParseUint(object, 10, 16); err != nil {
		return nil, invalidInput("“%s” is not a valid object ID. Enter a number such as 3303.", object)
	}
	var result suggest.Recorded
	if err := v.do(http.MethodPost, suggest.RecordPath(object)+"?"+query.Encode(), nil, &result); err != nil {
		return nil, err
	}
	return &result.Types[len(result.Types)-1], nil
}

// recordedAddress returns the page of a type that was just recorded. Its parameter "recorded" lists
// the resources that got a mapping.
func recordedAddress(t *suggest.RecordedType) string {
	var added []string
	for _, r := range t.Resources {
		if !r.Kept {
			added = append(added, strconv.Itoa(int(r.ID)))
		}
	}
	return typeAddress(int(t.ObjectID), t.Version) + "?recorded=" + strings.Join(added, ",")
}

// recordedNote says what the click did that has led to the page of a type, or returns "".
func (v *visit) recordedNote() string {
	if !v.URL.Query().Has("recorded") || !v.can(access.ProtocolWrite) {
		return ""
	}
	t, err := v.record(v.PathValue("object"), v.PathValue("version"), true)
	if err != nil {
		return "" // the table shows the mappings all the same
	}
	added := strings.Split(v.URL.Query().Get("recorded"), ",")
	t.Resources = slices.DeleteFunc(t.Resources, func(r suggest.RecordedResource) bool { return !r.Kept }) // unmapped since
	for i, r := range t.Resources {
		t.Resources[i].Kept = !slices.Contains(added, strconv.Itoa(int(r.ID)))
	}
	return t.Describe()
}

// recordFromRegistry is the action of a button on the list of types.
func recordFromRegistry(v *visit) (string, error) {
	t, err := v.record(v.PostFormValue("object"), "", false)
	if err != nil {
		return "", err
	}
	return recordedAddress(t), nil
}

// recordOfDevice records an object in the version that the page's device has. It leads to the
// device's charts, or to the type if no chart will come.
func recordOfDevice(v *visit) (string, error) {
	device, object := v.PathValue("id"), atoiOrZero(v.PostFormValue("object"))
	found, err := v.deviceObjects(device, object)
	if err != nil {
		return "", err
	}
	i := slices.IndexFunc(found.Objects, func(o deviceObject) bool { return strconv.Itoa(o.ObjectID) == v.PostFormValue("object") })
	if i < 0 {
		return "", invalidInput("The device has no object %s.", v.PostFormValue("object"))
	}
	t, err := v.record(strconv.Itoa(object), found.Objects[i].Version, false)
	if err != nil {
		return "", err
	}
	if !v.can(access.DataRead) || !slices.ContainsFunc(t.Resources, func(r suggest.RecordedResource) bool { return r.Series != "" || r.Decoder != "" }) {
		return recordedAddress(t), nil
	}
	return deviceAddress(device, "measurements"), nil
}

// recordOffers returns a button for each object of the device that has numbers to record, and no
// measurement yet. What the device is for comes first.
func (s *seriesSources) recordOffers() (offers []recordOffer) {
	for _, o := range registryObjects() {
		id := int(o.ObjectID)
		unrecorded := slices.Contains(s.unknown, id) || slices.ContainsFunc(s.types, func(t objectType) bool {
			return t.Object == id && len(t.instances) > 0 && !slices.ContainsFunc(t.Resources, t.isRecorded)
		})
		if unrecorded && len(o.Records) > 0 {
			offers = append(offers, newRecordOffer(&o))
		}
	}
	core := slices.IndexFunc(offers, func(o recordOffer) bool { return o.Object >= firstApplicationObject })
	return slices.Concat(offers[max(core, 0):], offers[:max(core, 0)])
}

// undefinedObjects returns the device's objects that neither a type nor the registry defines.
func (s *seriesSources) undefinedObjects() []int {
	return slices.DeleteFunc(slices.Clone(s.unknown), func(id int) bool {
		return slices.ContainsFunc(registryObjects(), func(o suggest.RegistryObject) bool { return int(o.ObjectID) == id })
	})
}

// withoutValues returns the device's objects that are observed for measurements, and have
// none of the given series yet.
func (s *seriesSources) withoutValues(series []string) (types []objectType) {
	for _, t := range s.types {
		observed := slices.ContainsFunc(t.Resources, func(r typeResource) bool { return r.isMeasured() && r.Mapping.Observe })
		if t.Object == omameter.IntervalDelivery || omameter.HasIntervals(uint16(t.Object)) { // any series may be the decoder's
			observed = observed || len(series) == 0 && slices.ContainsFunc(t.Resources, t.isRecorded)
		}
		reported := slices.ContainsFunc(series, func(name string) bool {
			return strings.HasPrefix(s.sourceOf(name).path, "/"+strconv.Itoa(t.Object)+"/")
		})
		if observed && !reported && len(t.instances) > 0 {
			types = append(types, t)
		}
	}
	return types
}

// splitAwaited returns the names of the objects whose measurements may still come, and the measured
// resources that cannot be observed.
func splitAwaited(types []objectType, observed []autoObserved) (names []string, failed []autoObserved) {
	for _, t := range types {
		measured := slices.DeleteFunc(slices.Clone(observed), func(a autoObserved) bool {
			p, err := lwm2m.ParsePath(a.Path)
			return err != nil || int(p.Object()) != t.Object ||
				!slices.ContainsFunc(t.Resources, func(r typeResource) bool {
					return r.ID == int(p.Resource()) && (r.isMeasured() || t.isRecorded(r))
				})
		})
		refused := slices.DeleteFunc(slices.Clone(measured), func(a autoObserved) bool { return !a.failed() })
		if len(measured) == 0 || len(refused) < len(measured) {
			names = append(names, t.Name)
		}
		failed = append(failed, refused...)
	}
	return names, failed
}

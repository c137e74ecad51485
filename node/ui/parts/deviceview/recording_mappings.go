package deviceview

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"

	"dormouse/codec/lwm2m"
	"dormouse/codec/omameter"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/devicetypes"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
)

// registryObjects returns the objects of the built-in registry, as the API lists them. The list never
// changes.
var registryObjects = sync.OnceValue(devicetypes.Registry)

// RecordOffer is a button that starts recording an object of the registry, by creating the suggested mappings
// for the object.
type RecordOffer struct {
	Object        int
	Name, Records string // Records names the resources, and is "" if there are none
}

func newRecordOffer(o *devicetypes.RegistryObject) RecordOffer {
	return RecordOffer{int(o.ObjectID), o.Name, strings.Join(o.Records, ", ")}
}

// OfferGroup is a part of the registry under one heading.
type OfferGroup struct {
	Name   string
	Offers []RecordOffer
}

// FirstApplicationObject is the lowest ID of an application object. Objects with lower IDs are defined by the
// LwM2M specifications.
const FirstApplicationObject = 500

// RegistryOffers returns a button for each object of the registry, in groups by their IDs.
var RegistryOffers = sync.OnceValue(func() []OfferGroup {
	groups := []OfferGroup{
		{Name: "Sensors and actuators"}, {Name: "Meters, buildings and cities"}, {Name: "The device itself"},
		{Name: "Lighting control and radio diagnostics"},
	}
	for _, o := range registryObjects() {
		group := 1
		switch id := o.ObjectID; {
		case id < FirstApplicationObject:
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

// Record asks the API to store the suggested mappings of an object. version may be "". With dryRun, the API
// only reports what it would store.
func Record(v *web.Visit, object, version string, dryRun bool) (*devicetypes.RecordedType, error) {
	query := web.NonEmptyQuery("dryRun", strconv.FormatBool(dryRun), "version", version)
	if _, err := strconv.ParseUint(object, 10, 16); err != nil {
		return nil, web.InvalidInput("“%s” is not a valid object ID. Enter a number such as 3303.", object)
	}
	var result devicetypes.Recorded
	if err := v.Do(http.MethodPost, devicetypes.RecordPath(object)+"?"+query.Encode(), nil, &result); err != nil {
		return nil, err
	}
	return &result.Types[len(result.Types)-1], nil
}

// recordedAddress returns the URL of the page of a device type for which Record has just stored mappings. The
// URL parameter "recorded" lists the resources that got a new mapping.
func recordedAddress(t *devicetypes.RecordedType) string {
	var added []string
	for _, r := range t.Resources {
		if !r.Kept {
			added = append(added, strconv.Itoa(int(r.ID)))
		}
	}
	return web.DeviceTypeURL(int(t.ObjectID), t.Version) + "?recorded=" + strings.Join(added, ",")
}

// RecordedNote describes the mappings that were just created, if a record button has redirected the user to
// the page of a device type. Otherwise it returns "".
func RecordedNote(v *web.Visit) string {
	if !v.URL.Query().Has("recorded") || !v.Can(access.ProtocolWrite) {
		return ""
	}
	t, err := Record(v, v.PathValue("object"), v.PathValue("version"), true)
	if err != nil {
		return "" // the page's table still shows the mappings
	}
	added := strings.Split(v.URL.Query().Get("recorded"), ",")
	// Leave out the resources whose mapping has been removed in the meantime.
	t.Resources = slices.DeleteFunc(t.Resources, func(r devicetypes.RecordedResource) bool { return !r.Kept })
	for i, r := range t.Resources {
		t.Resources[i].Kept = !slices.Contains(added, strconv.Itoa(int(r.ID)))
	}
	return t.Describe()
}

// RecordFromRegistry is the form action of the record buttons on the list of device types.
func RecordFromRegistry(v *web.Visit) (string, error) {
	t, err := Record(v, v.PostFormValue("object"), "", false)
	if err != nil {
		return "", err
	}
	return recordedAddress(t), nil
}

// RecordOfDevice is the form action of the record buttons on a device's page. It stores the suggested
// mappings for the version of the object that the device has. It redirects to the device's charts, or to the
// device type if the mappings produce no measurements or the user may not read them.
func RecordOfDevice(v *web.Visit) (string, error) {
	device := v.PathValue("id")
	object := web.AtoiOrZero(v.PostFormValue("object"))
	found, err := objectview.LoadObjects(v, device, object)
	if err != nil {
		return "", err
	}
	i := slices.IndexFunc(found.Objects, func(o devicetype.ListedJSON) bool {
		return strconv.Itoa(int(o.Object)) == v.PostFormValue("object")
	})
	if i < 0 {
		return "", web.InvalidInput("The device has no object %s.", v.PostFormValue("object"))
	}
	t, err := Record(v, strconv.Itoa(object), found.Objects[i].Version, false)
	if err != nil {
		return "", err
	}
	if !v.Can(access.DataRead) ||
		!slices.ContainsFunc(t.Resources,
			func(r devicetypes.RecordedResource) bool { return r.Series != "" || r.Decoder != "" }) {
		return recordedAddress(t), nil
	}
	return web.DeviceURL(device, "measurements"), nil
}

// RecordOffers returns a button for each object of the device that has numeric resources to record, but
// produces no measurements yet. Application objects come before the objects of the LwM2M specifications.
func (s *SeriesSources) RecordOffers() (offers []RecordOffer) {
	for _, o := range registryObjects() {
		id := int(o.ObjectID)
		unrecorded := slices.Contains(s.unknown, id) || slices.ContainsFunc(s.types, func(t objectview.ObjectType) bool {
			return t.Object == id && len(t.Instances) > 0 && !slices.ContainsFunc(t.Resources, t.IsRecorded)
		})
		if unrecorded && len(o.Records) > 0 {
			offers = append(offers, newRecordOffer(&o))
		}
	}
	core := slices.IndexFunc(offers, func(o RecordOffer) bool { return o.Object >= FirstApplicationObject })
	return slices.Concat(offers[max(core, 0):], offers[:max(core, 0)])
}

// UndefinedObjects returns the device's objects that neither a type nor the registry defines.
func (s *SeriesSources) UndefinedObjects() []int {
	return slices.DeleteFunc(slices.Clone(s.unknown), func(id int) bool {
		return slices.ContainsFunc(registryObjects(),
			func(o devicetypes.RegistryObject) bool { return int(o.ObjectID) == id })
	})
}

// WithoutValues returns the device's objects that are observed for measurements, but have not yet produced
// any of the given series.
func (s *SeriesSources) WithoutValues(series []string) (types []objectview.ObjectType) {
	for _, t := range s.types {
		observed := slices.ContainsFunc(t.Resources,
			func(r objectview.TypeResource) bool { return r.IsMeasured() && r.Mapping.Observe })
		// A meter object's measurements come from a decoder, which could have produced any of the series. So
		// the object counts as having no values only if the device has no series at all.
		if t.Object == omameter.IntervalDelivery || omameter.HasIntervals(uint16(t.Object)) {
			observed = observed || len(series) == 0 && slices.ContainsFunc(t.Resources, t.IsRecorded)
		}
		reported := slices.ContainsFunc(series, func(name string) bool {
			return strings.HasPrefix(s.SourceOf(name).Path, "/"+strconv.Itoa(t.Object)+"/")
		})
		if observed && !reported && len(t.Instances) > 0 {
			types = append(types, t)
		}
	}
	return types
}

// SplitAwaited returns the names of the objects whose measurements may still arrive, and the resources that
// are mapped to measurements but could not be observed.
func SplitAwaited(
	types []objectview.ObjectType, observed []api.AutoObserved,
) (names []string, failed []api.AutoObserved) {
	for _, t := range types {
		measured := slices.DeleteFunc(slices.Clone(observed), func(a api.AutoObserved) bool {
			p, err := lwm2m.ParsePath(a.Path)
			return err != nil || int(p.Object()) != t.Object ||
				!slices.ContainsFunc(t.Resources, func(r objectview.TypeResource) bool {
					return r.ID == p.Resource() && (r.IsMeasured() || t.IsRecorded(r))
				})
		})
		refused := slices.DeleteFunc(slices.Clone(measured),
			func(a api.AutoObserved) bool { return !a.Failed() })
		if len(measured) == 0 || len(refused) < len(measured) {
			names = append(names, t.Name)
		}
		failed = append(failed, refused...)
	}
	return names, failed
}

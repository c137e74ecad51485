package fleet

import (
	"cmp"
	"context"
	"encoding/binary"
	"maps"
	"slices"
	"strings"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/service/groups"
	"dormouse/node/service/searchindex"
)

const (
	// maxShownBytes is the maximum length of a string or opaque value in a device list. For a
	// multi-instance resource, no more instances are added once their values have reached this total
	// size.
	maxShownBytes = 256
	// maxShownInstances is the maximum number of instances of a multi-instance resource that a device
	// list shows.
	maxShownInstances = 16
)

// addValues adds the last known values that the search requests to the result entry d. It returns the
// device's value of the resource that the search sorts by.
func (l *searcher) addValues(id ids.Endpoint, d *api.FoundDevice) (sortedBy lwm2m.Value, err error) {
	for _, path := range l.resources {
		shown, first, err := l.readFoundValue(id, path)
		if err != nil {
			return sortedBy, err
		}
		registry := l.env.ModelOf(l.whose.tenant)
		if first.Kind() == lwm2m.KindNone || registry.Secret(path) {
			continue
		}
		if path == l.search.Resource {
			sortedBy = first
		}
		if shown.Unit, err = l.unitOf(id, path, registry); err != nil {
			return sortedBy, err
		}
		if d.Values == nil {
			d.Values = map[string]api.FoundValue{}
		}
		d.Values[path.String()] = shown
	}
	return sortedBy, nil
}

// readFoundValue returns a device's last known value of a resource, or the values of its instances, in the
// form that the device list shows. The result named first is the value to sort the device by, or the zero
// Value if there is none. For a multi-instance resource, it is the value of the lowest instance.
func (v view) readFoundValue(id ids.Endpoint, path lwm2m.Path) (shown api.FoundValue, first lwm2m.Value, err error) {
	last, found, err := v.readLastValue(id, path)
	if found && last.Value.Kind() != lwm2m.KindNone {
		return newFoundValue(&last), last.Value, nil
	}
	prefix := searchindex.InstancePrefix(id, path)
	size := 0
	if err != nil || prefix == nil {
		return shown, first, err
	}
	err = v.state.Scan(v.env.Shards.Of(id), wire.ClassValue, prefix, wire.PrefixEnd(prefix), false, func(key, record []byte) bool {
		last, malformed := endpoint.ParseLastValue(record)
		if malformed != nil || last.Value.Kind() == lwm2m.KindNone || len(key) != len(prefix)+2 {
			return true
		}
		shown.Cut = len(shown.Instances) == maxShownInstances || size >= maxShownBytes
		if shown.Cut {
			return false
		}
		one := newFoundValue(&last)
		if shown.Instances == nil {
			shown.Type = one.Type
			first = last.Value
		}
		shown.Time = timing.Max(shown.Time, one.Time)
		shown.Outdated = shown.Outdated || one.Outdated
		size += len(one.Value)
		shown.Instances = append(shown.Instances, api.FoundInstance{ID: binary.BigEndian.Uint16(key[len(prefix):]), Value: one.Value, Likely: one.Likely, Cut: one.Cut})
		return true
	})
	return shown, first, err
}

// newFoundValue converts a last known value to the form that a device list shows, truncated to
// maxShownBytes. It does not set the unit.
func newFoundValue(last *endpoint.LastValue) api.FoundValue {
	v := last.Value
	shown := api.FoundValue{Type: v.Kind().String(), Time: apiTime(last.Time()), Outdated: last.Outdated}
	if number, text := v.Likely(); text != "" || number.Kind() != lwm2m.KindNone {
		shown.Likely = cmp.Or(text, number.String())
		shown.Likely = strings.ToValidUTF8(shown.Likely[:min(len(shown.Likely), maxShownBytes)], "")
	}
	shown.Cut = len(v.Text()) > maxShownBytes
	if shown.Cut && v.Kind() == lwm2m.KindOpaque {
		v = lwm2m.Opaque([]byte(v.Text()[:maxShownBytes]))
	} else if shown.Cut {
		v = lwm2m.String(strings.ToValidUTF8(v.Text()[:maxShownBytes], ""))
	}
	shown.Value = platform.AppendValue(nil, v)
	return shown
}

// readLastValue returns a device's last known value of a resource. found is false if the record is
// missing or malformed.
func (v view) readLastValue(id ids.Endpoint, path lwm2m.Path) (last endpoint.LastValue, found bool, err error) {
	record, found, err := v.get(v.env.Shards.Of(id), wire.ClassValue, wire.ValueKey(id, path))
	if err != nil || !found {
		return last, false, err
	}
	last, malformed := endpoint.ParseLastValue(record)
	return last, malformed == nil, nil
}

// unitOf returns the unit that the device has reported for a resource or, failing that, the unit from
// the resource's definition.
func (v view) unitOf(id ids.Endpoint, path lwm2m.Path, registry *model.Registry) (string, error) {
	if devicetype.IsInSensorUnits(path.Resource()) {
		last, _, err := v.readLastValue(id, path.Prefix(2).Child(devicetype.SensorUnits))
		if unit := devicetype.UnitText(last.Value); err != nil || unit != "" {
			return unit, err
		}
	}
	return describeResource(registry, path).Unit, nil
}

// describeResource returns the object name, resource name and unit of a path from the object
// definitions. Some definitions have a whole sentence in place of the unit; such a unit is omitted.
func describeResource(registry *model.Registry, path lwm2m.Path) api.Resource {
	described := api.Resource{Path: path.String()}
	if o := registry.Object(path.Object(), lwm2m.Version{}); o != nil {
		described.Object = o.Name
	}
	if r := registry.Resource(path.Object(), lwm2m.Version{}, path.Resource()); r != nil {
		described.Name = r.Name
		if strings.Count(r.Units, " ") < 2 {
			described.Unit = r.Units
		}
	}
	return described
}

// groupNames returns the sorted names of the groups of which the device is a direct member.
func (l *searcher) groupNames(id ids.Endpoint) (names []string, err error) {
	prefix := groups.Prefix(id.Object(), platform.AssetParents)
	err = l.state.Scan(l.env.Shards.Of(id), wire.ClassRelation, prefix, wire.PrefixEnd(prefix), false, func(key, _ []byte) bool {
		if link, ok := groups.ParseKey(key); ok && l.args.Tree[link.Other].Name != "" {
			names = append(names, l.args.Tree[link.Other].Name)
		}
		return true
	})
	slices.SortFunc(names, search.CompareTexts)
	return names, err
}

// Resources suggests LwM2M resources to show or filter by in the device list. It returns the resources that a
// sample of the devices matching s have reported. If name is not empty, it adds all resources from the object
// definitions, and returns only the resources that match name. The sample consists of the first devices by
// ID, which is unbiased because IDs are hashes. Resources implements api.ResourceFinder.
func (f *Fleet) Resources(ctx context.Context, s search.Search, name string) (api.Resources, error) {
	sample, err := f.Find(ctx, s.SortedBy(search.ByID, lwm2m.Path{}), api.Page{Size: api.ResourceSample})
	if err != nil {
		return api.Resources{}, err
	}
	v := f.request()
	registry := f.env.ModelOf(f.whose.tenant)
	devices := map[lwm2m.Path]int{} // number of sampled devices that have a value
	err = listing.ReadAll(ctx, v.state, sample.Devices, func(d api.FoundDevice) error {
		id, err := ids.ParseObject(d.ID)
		if err != nil {
			return err
		}
		hasValue, err := v.resourcesWithValues(id.Endpoint())
		for path := range hasValue {
			if path.IsResource() {
				devices[path]++
			}
		}
		return err
	})
	if err != nil {
		return api.Resources{}, err
	}
	if name != "" {
		addDefinedResources(devices, registry)
	}
	found := api.Resources{Resources: []api.Resource{}, Sampled: len(sample.Devices), Unknown: s.Unknown}
	reportedFirst := func(a, b lwm2m.Path) int {
		return cmp.Or(cmp.Compare(min(devices[b], 1), min(devices[a], 1)), a.Compare(b))
	}
	for _, path := range slices.SortedFunc(maps.Keys(devices), reportedFirst) {
		r := describeResource(registry, path)
		r.Devices = devices[path]
		if registry.Secret(path) || !isNamed(&r, name) {
			continue
		}
		found.More = len(found.Resources) == api.MaxResources
		if found.More {
			break
		}
		found.Resources = append(found.Resources, r)
	}
	return found, nil
}

// addDefinedResources extends a map that counts, for each resource path, the devices that have reported it.
// It adds every readable resource in the registry with a count of zero, using object instance 0 in the path.
// Existing counts are not changed.
func addDefinedResources(devices map[lwm2m.Path]int, registry *model.Registry) {
	for _, o := range registry.Objects() {
		for _, r := range o.Resources {
			if r.Operations&model.Read != 0 {
				devices[lwm2m.NewPath(o.ID, 0, r.ID)] += 0
			}
		}
	}
}

// isNamed reports whether every word of name occurs, ignoring case, in the resource's name, its
// object's name or its path.
func isNamed(r *api.Resource, name string) bool {
	text := strings.ToLower(r.Object + " " + r.Name + " " + r.Path)
	return !slices.ContainsFunc(strings.Fields(strings.ToLower(name)), func(word string) bool { return !strings.Contains(text, word) })
}

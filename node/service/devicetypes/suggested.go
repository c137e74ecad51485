package devicetypes

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

var _ Recorder = (*Service)(nil)

// Record sets up a tenant to store the values of an LwM2M object, by creating the device type and the
// suggested mappings. It implements Recorder.
//
// Record never replaces an existing definition or mapping, so it cannot overwrite a concurrent change. If
// such a change causes a conflict, Record plans the edits again and retries once.
func (s *Service) Record(ctx context.Context, by *access.Principal, object uint16, v lwm2m.Version, dryRun bool) (Recorded, error) {
	for retried := false; ; retried = true {
		result, edits, err := s.planRecording(by.Tenant, object, v)
		if err != nil || dryRun || len(edits) == 0 {
			return result, err
		}
		if err := s.ensureMeterDecoder(ctx, by, result); err != nil {
			return result, err
		}
		err = s.define(ctx, by, edits...)
		if retried || !errors.Is(err, api.ErrConflict) {
			return result, err
		}
	}
}

// planRecording works out which device types and mappings [Service.Record] must create so that a tenant
// stores the values of an object. It returns the summary for the caller and the edits to apply.
func (s *Service) planRecording(tenant string, object uint16, v lwm2m.Version) (result Recorded, edits []system.Edit, err error) {
	set := s.Set(access.Stored(tenant))
	objects, err := definitionsToRecord(set, object, v)
	if err != nil {
		return result, nil, err
	}
	mapped, err := s.withDefinitions(tenant, objects)
	if err != nil {
		return result, nil, err
	}
	for _, o := range objects {
		key := devicetype.KeyOf(o)
		t := RecordedType{ObjectID: o.ID, Version: o.Version.String(), Name: o.Name, Resources: []RecordedResource{}}
		t.Created = set.Protocol(o.ID, o.Version) == nil
		if t.Created {
			edits = append(edits, definitions.Creating(key.String(), definition{devicetype.Definition{Object: o, Created: now(), Updated: now()}}))
		}
		edits = append(edits, planMappings(&t, mapped.Protocol(o.ID, o.Version), seriesOfOthers(set, o))...)
		t.Text = t.Describe()
		result.Types = append(result.Types, t)
	}
	return result, edits, nil
}

// planMappings returns the edits that create the suggested mappings for the unmapped resources of the device
// type p, and lists the suggested resources in t. The argument taken is the set of measurement series names
// that are already in use. planMappings adds the names that it assigns.
func planMappings(t *RecordedType, p *devicetype.Protocol, taken map[string]bool) (edits []system.Edit) {
	resources := SuggestPayloads(p.Object)
	mappingOf := PayloadMapping
	if resources == nil {
		resources = SuggestResources(p.Object)
		mappingOf = func(r *model.Resource) devicetype.Mapping {
			m := SuggestMapping(p.Object, r, func(series string) bool { return taken[series] })
			// Several values of one instance are cheaper in one notification.
			m.ObserveAlone = len(resources) == 1
			return m
		}
	}
	for _, r := range resources {
		m := p.Resource(r.ID).Mapping
		resource := RecordedResource{ID: r.ID, Name: r.Name, Kept: m != nil}
		if m == nil {
			m = new(mappingOf(r))
			edits = append(edits, mappings.Creating(mappingName(devicetype.KeyOf(p.Object), r.ID), mapping{*m}))
		}
		if m.Measurement != nil {
			resource.Series = m.Measurement.Fragment + "." + m.Measurement.Series
			taken[resource.Series] = true
		}
		for _, a := range m.Actions {
			resource.Decoder = cmp.Or(resource.Decoder, a.Decoder)
		}
		t.Resources = append(t.Resources, resource)
	}
	return edits
}

// definitionsToRecord returns the object definitions for which [Service.Record] should create mappings. For a
// specific version v, that is the tenant's definition if there is one, and otherwise the built-in registry's.
// If v is zero, it is the newest definition of each major version, because a mapping applies only within its
// major version.
func definitionsToRecord(set *devicetype.Set, object uint16, v lwm2m.Version) (list []*model.Object, err error) {
	known := set.Registry().Versions(object)
	if len(known) == 0 {
		return nil, api.Refuse(api.ErrNotFound, "The built-in registry has no object %d. Upload the object's definition file.", object)
	}
	var names []string
	for i, o := range known {
		names = append(names, o.Version.String())
		newestOfMajor := i == len(known)-1 || known[i+1].Version.Major != o.Version.Major
		if v.IsZero() && !newestOfMajor || !v.IsZero() && o != set.Registry().Object(object, actualVersion(v)) {
			continue
		}
		if p := set.Protocol(object, o.Version); p != nil {
			o = p.Object
		}
		list = append(list, o)
	}
	if len(list) == 0 {
		return nil, api.Refuse(api.ErrNotFound, "There is no version %s of object %d (known versions: %s). Upload the definition file of that version.", v, object, strings.Join(names, ", "))
	}
	return list, nil
}

// withDefinitions returns a set of device types that combines the given object definitions with the
// stored mappings that would apply to them. A mapping outlives its definition, so even a new device
// type may already have mappings.
func (s *Service) withDefinitions(tenant string, objects []*model.Object) (*devicetype.Set, error) {
	var uploads [2]devicetype.Uploads
	for i, name := range []string{tenant, access.Management} {
		stored, _, err := mappings.All(s.group, name, nil)
		if err != nil {
			return nil, err
		}
		all, err := joined(nil, stored, nil)
		if err != nil {
			return nil, err
		}
		if all != nil {
			uploads[i] = *all
		}
	}
	uploads[0].Objects = objects
	return devicetype.NewSet(&uploads[0], &uploads[1]), nil
}

// seriesOfOthers returns the names of the measurement series that existing mappings use. New mappings for the
// object o must avoid these names, because two resources with the same series would mix their values. The
// exception, which is left out of the result, is a series that the same resource uses in another major
// version of o.
func seriesOfOthers(set *devicetype.Set, o *model.Object) map[string]bool {
	taken := map[string]bool{}
	for _, p := range set.Protocols() {
		for _, r := range p.Object.Resources {
			m := p.Resource(r.ID).Mapping
			sameResource := p.Object.ID == o.ID && slices.ContainsFunc(o.Resources, func(own model.Resource) bool { return own.ID == r.ID && own.Name == r.Name })
			if m != nil && m.Measurement != nil && !(sameResource && p.Object.Version.Major != o.Version.Major) {
				taken[m.Measurement.Fragment+"."+m.Measurement.Series] = true
			}
		}
	}
	return taken
}

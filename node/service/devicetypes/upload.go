package devicetypes

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/groups"
)

// Upload parses an LwM2M object definition file and stores all of its objects or none. If an object's ID
// already belongs to a different object, Upload returns api.ErrConflict unless how.Replace is set. The
// method implements api.Protocols.
func (s *Service) Upload(ctx context.Context, by *access.Principal, file []byte, how api.ProtocolUpload) (u api.UploadedProtocols, err error) {
	read, err := model.ReadDDF(file)
	if err != nil {
		return u, api.Refuse(api.ErrUnprocessable, "Nothing was stored: %s.", strings.TrimSuffix(strings.TrimPrefix(err.Error(), model.ErrDDF.Error()+": "), "."))
	}
	u = api.UploadedProtocols{Objects: s.Set(access.Stored(by.Tenant)).Plan(read.Objects), Remarks: read.Remarks}
	if how.DryRun {
		return u, nil
	}
	if !how.Replace {
		if err := checkIDConflicts(u.Objects); err != nil {
			return u, err
		}
	}
	edits, err := s.edits(by.Tenant, u.Objects)
	if err != nil || len(edits) == 0 {
		return u, err
	}
	released, err := s.releaseSecrets(how.Consent, by.Tenant, read.Objects)
	if err != nil {
		return u, err
	}
	return u, s.define(ctx, by, slices.Concat(edits, released)...)
}

// checkIDConflicts returns a conflict error if an uploaded LwM2M object has an ID that already belongs to a
// different object. There is no conflict if the tenant has already stored an object with the uploaded name
// under that ID, so the tenant can keep updating it.
func checkIDConflicts(list []devicetype.Upload) error {
	var texts []string
	for _, u := range list {
		if u.Other != "" && (u.Stored == nil || u.Stored.Object.Name != u.Object.Name) {
			texts = append(texts, fmt.Sprintf("%s has the same object ID as the existing object definition %q", label(u.Object), u.Other))
		}
	}
	if len(texts) == 0 {
		return nil
	}
	return api.Refuse(api.ErrConflict, "Nothing was stored: %s. Data from devices that use the existing definition would be misinterpreted. "+
		"Use %s to store the file anyway.", strings.Join(texts, "; "), platform.Field("replace=true"))
}

// edits returns the edits that store the uploaded object definitions, skipping definitions that equal
// the tenant's stored ones. It returns an error if a definition exceeds maxStored.
func (s *Service) edits(tenant string, list []devicetype.Upload) (edits []system.Edit, err error) {
	for _, u := range list {
		name := devicetype.KeyOf(u.Object).String()
		old, found, err := definitions.Get(s.group, tenant, name)
		if err != nil {
			return nil, err
		}
		if found && len(devicetype.Compare(old.Record.Object, u.Object)) == 0 {
			continue
		}
		d := definition{devicetype.Definition{Object: u.Object, Created: now(), Updated: now()}}
		if found {
			d.Created = old.Record.Created
		}
		if n := len(d.Append(nil)); n > maxStored {
			return nil, api.Refuse(api.ErrTooLarge, "Nothing was stored: %s needs %d bytes, but the limit for one object is %d.", label(u.Object), n, maxStored)
		}
		edits = append(edits, definitions.Storing(name, d, 0))
	}
	return edits, nil
}

// maxStored is the maximum size in bytes of an encoded object definition. It allows for base64, which
// turns three bytes into four.
const maxStored = (system.MaxDefinition - 100) / 4 * 3

// define commits edits to device types or mappings, and ensures that the next call of Set sees the
// change. After a change by the management tenant, it notifies the affected tenants.
func (s *Service) define(ctx context.Context, by *access.Principal, edits ...system.Edit) error {
	before := s.Set(access.Stored(by.Tenant))
	defer func() { // a change that has returned an error may have been committed too
		s.invalidateCache()
		s.announceObservations(ctx, by.Tenant, before, s.Set(access.Stored(by.Tenant)))
	}()
	if by.Tenant == access.Management {
		return s.defineInherited(ctx, by, edits)
	}
	_, err := s.group.Define(ctx, by, edits...)
	return err
}

// RemoveProtocol deletes the tenant's own definition and mappings of an object version. It returns
// api.ErrConflict if the version is ambiguous, or if the device type is inherited or built in. The
// method implements api.Protocols.
func (s *Service) RemoveProtocol(ctx context.Context, by *access.Principal, object uint16, v lwm2m.Version) error {
	edits := map[devicetype.Key][]system.Edit{}
	of := func(k devicetype.Key) bool { return k.Object == object && devicetype.Selects(v, k.Version) }
	d, _, err := definitions.All(s.group, by.Tenant, nil)
	if err != nil {
		return err
	}
	m, _, err := mappings.All(s.group, by.Tenant, nil)
	if err != nil {
		return err
	}
	for name := range d {
		if k, err := devicetype.ParseKey(name); err != nil {
			return err
		} else if of(k) {
			edits[k] = append(edits[k], definitions.Removing(name, 0))
		}
	}
	for name := range m {
		if k, _, err := parseMappingName(name); err != nil {
			return err
		} else if of(k) {
			edits[k] = append(edits[k], mappings.Removing(name, 0))
		}
	}
	switch len(edits) {
	case 0:
		return s.notOwnedError(by.Tenant, object, v)
	case 1:
		for key, list := range edits {
			var kept []system.Edit
			if removed, isDefined := d[key.String()]; isDefined {
				kept, err = s.keepSecrets(by.Tenant, removed.Record.Object)
			}
			if err == nil {
				list[0], err = s.withInheritors(list[0], by.Tenant, key.Object, anyResource)
			}
			if err == nil {
				err = s.define(ctx, by, slices.Concat(list, kept)...)
			}
		}
		return err
	}
	var several []string
	for _, k := range slices.SortedFunc(maps.Keys(edits), func(a, b devicetype.Key) int { return a.Compare(b) }) {
		several = append(several, k.Version.String())
	}
	return api.Refuse(api.ErrConflict, "Object %d has several versions (%s). Select one by %s.", object, strings.Join(several, ", "), platform.Field("version="))
}

// notOwnedError returns the error that explains why a tenant cannot remove a device type that it has not
// stored: the type does not exist, is built in, or belongs to the management tenant.
func (s *Service) notOwnedError(tenant string, object uint16, v lwm2m.Version) error {
	p, err := find(s.Set(access.Stored(tenant)), object, v)
	switch {
	case err != nil:
		return err
	case p.Origin == devicetype.BuiltIn:
		return api.Refuse(api.ErrConflict, "%s is built in and cannot be removed.", label(p.Object))
	}
	return api.Refuse(api.ErrConflict, "%s belongs to the tenant %s, and only that tenant can remove it.", label(p.Object), access.Management)
}

// Map validates and stores the tenant's mapping for one resource, given as JSON in raw. If raw is nil,
// Map deletes the tenant's own mapping, so that an inherited mapping applies again. The method
// implements api.Protocols.
func (s *Service) Map(ctx context.Context, by *access.Principal, object uint16, v lwm2m.Version, resource uint16, raw []byte) (m devicetype.Mapping, err error) {
	m, edit, err := s.planMapping(ctx, by.Tenant, object, v, resource, raw)
	if err != nil {
		return m, err
	}
	return m, s.define(ctx, by, edit)
}

// planMapping validates the mapping of one resource, and returns the edit that stores it, or that removes it if raw
// is nil. An edit of the management tenant is also recorded in the audit log of each tenant that decodes the resource
// through the inherited mapping.
func (s *Service) planMapping(ctx context.Context, tenant string, object uint16, v lwm2m.Version, resource uint16,
	raw []byte) (m devicetype.Mapping, e system.Edit, err error) {
	p, err := find(s.Set(access.Stored(tenant)), object, v)
	if err != nil {
		return m, e, err
	}
	r := p.Resource(resource)
	name := mappingName(devicetype.KeyOf(p.Object), resource)
	if raw == nil {
		_, found, err := mappings.Get(s.group, tenant, name)
		if err == nil && !found {
			err = api.Refuse(api.ErrNotFound, "The tenant has no mapping of its own for resource %d of %s.", resource, label(p.Object))
		}
		if err != nil {
			return m, e, err
		}
		e, err = s.withInheritors(mappings.Removing(name, 0), tenant, object, int(resource))
		return m, e, err
	}
	if r == nil {
		return m, e, api.Refuse(api.ErrNotFound, "%s has no resource %d.", label(p.Object), resource)
	}
	if m, err = devicetype.ParseMapping(raw, r.Resource); err != nil {
		if faults, ok := errors.AsType[devicetype.Faults](err); ok {
			err = api.Refuse(api.ErrUnprocessable, "%v", &platform.Message{Text: faults.Error(), Mentions: []platform.Mention{{Field: faults[0].Member}}})
		}
		return m, e, err
	}
	if err := s.checkDecodersExist(tenant, m.Actions); err != nil {
		return m, e, err
	}
	for _, a := range m.Actions {
		if _, err := groups.ParseSelection(groups.InFilterField, a.Filter); err != nil {
			return m, e, err
		}
		if err := search.CheckLevelForMessages(a.Filter, s.group.FormatLevel()); err != nil {
			return m, e, err
		}
	}
	if err := s.bind(ctx, tenant, name, &m); err != nil {
		return m, e, err
	}
	e, err = s.withInheritors(mappings.Storing(name, mapping{m}, 0), tenant, object, int(resource))
	return m, e, err
}

// checkDecodersExist returns an error if any of the actions refers to a decoder that the tenant does not have.
func (s *Service) checkDecodersExist(tenant string, actions []devicetype.Action) error {
	var known, missing []string
	for _, a := range actions {
		if a.Decoder == "" {
			continue
		}
		if known == nil && s.decoders != nil {
			var err error
			if known, err = s.decoders(access.Stored(tenant)); err != nil {
				return err
			}
		}
		if !slices.Contains(known, a.Decoder) {
			missing = append(missing, strconv.Quote(a.Decoder))
		}
	}
	if len(missing) == 0 {
		return nil
	}
	return api.RefuseField(api.ErrUnprocessable, "customActions", "the decoder %s does not exist. Add it at %s first.", strings.Join(missing, ", "), api.DecodersPath)
}

// Decoded returns the resources, such as "3303/5700", whose mappings in a tenant use the given decoder.
// tenant is the name as stored in records.
func (s *Service) Decoded(tenant, decoder string) (list []string) {
	for _, p := range s.Set(tenant).Protocols() {
		for i := range p.Object.Resources {
			r := p.Resource(p.Object.Resources[i].ID)
			if r.Mapping != nil && slices.ContainsFunc(r.Mapping.Actions, func(a devicetype.Action) bool { return a.Decoder == decoder }) {
				list = append(list, fmt.Sprintf("%d/%d", p.Object.ID, r.ID))
			}
		}
	}
	return list
}

package devicetype

import (
	"slices"
	"strconv"

	"dormouse/codec/jsontext"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
)

// Listed is an LwM2M object that a device has registered, together with the server's definition of it.
type Listed struct {
	Object     uint16
	Version    lwm2m.Version // the version that the device implements
	Instances  []uint16
	Definition *model.Object // the definition used to interpret the object; nil if there is none
	Resources  []model.Resource
}

// Listing returns the Listed entry for version v of an object, without instances. Its Resources also
// include those of other definitions with the same major version, because devices often implement
// resources from a later version than they announce.
func Listing(r *model.Registry, object uint16, v lwm2m.Version) Listed {
	l := Listed{Object: object, Version: v, Definition: r.Object(object, v)}
	if l.Definition == nil {
		return l
	}
	l.Resources = slices.Clone(l.Definition.Resources)
	for _, o := range slices.Backward(r.Versions(object)) {
		if o.Version.Major != l.Definition.Version.Major {
			continue
		}
		for _, other := range o.Resources {
			if !slices.ContainsFunc(l.Resources, func(r model.Resource) bool { return r.ID == other.ID }) {
				l.Resources = append(l.Resources, other)
			}
		}
	}
	slices.SortFunc(l.Resources, func(a, b model.Resource) int { return int(a.ID) - int(b.ID) })
	return l
}

// AppendListed appends l to dst in the API's JSON format:
//
//	{"objectId","version","instances":[0],"name","description","urn","multipleInstances","resources":[…]}
//
// The fields after "instances" are omitted if the object has no definition. "resources" is included
// only if resources is true.
func AppendListed(dst []byte, l *Listed, resources bool) []byte {
	dst = strconv.AppendUint(jsontext.AppendMember(append(dst, '{'), "objectId"), uint64(l.Object), 10)
	dst = appendTexts(dst, "version", l.Version.String())
	dst = appendList(jsontext.AppendMember(dst, "instances"), l.Instances, func(dst []byte, id uint16) []byte { return strconv.AppendUint(dst, uint64(id), 10) })
	if l.Definition == nil {
		return append(dst, '}')
	}
	dst = appendOptional(dst, "name", l.Definition.Name, "description", l.Definition.Description, "urn", l.Definition.URN)
	dst = strconv.AppendBool(jsontext.AppendMember(dst, "multipleInstances"), l.Definition.Multiple)
	if resources {
		dst = appendList(jsontext.AppendMember(dst, "resources"), l.Resources, func(dst []byte, r model.Resource) []byte { return appendResource(dst, Resource{Resource: &r}) })
	}
	return append(dst, '}')
}

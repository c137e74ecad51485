package devicetype

import (
	"slices"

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

// ListedJSON is a device's object as the API shows it. The fields after Instances are omitted if the object has no
// definition.
type ListedJSON struct {
	Object      uint16         `json:"objectId"`
	Version     string         `json:"version"`
	Instances   []uint16       `json:"instances"`
	Name        string         `json:"name,omitempty"`
	Description string         `json:"description,omitempty"`
	URN         string         `json:"urn,omitempty"`
	Multiple    *bool          `json:"multipleInstances,omitempty"`
	Resources   []ResourceJSON `json:"resources,omitzero"`
}

// JSON returns l as the API shows it.
func (l *Listed) JSON(withResources bool) ListedJSON {
	shown := ListedJSON{Object: l.Object, Version: l.Version.String(), Instances: append([]uint16{}, l.Instances...)}
	d := l.Definition
	if d == nil {
		return shown
	}
	shown.Name, shown.Description, shown.URN, shown.Multiple = d.Name, d.Description, d.URN, new(d.Multiple)
	if withResources {
		shown.Resources = []ResourceJSON{}
		for i := range l.Resources {
			shown.Resources = append(shown.Resources, Resource{Resource: &l.Resources[i]}.shown())
		}
	}
	return shown
}

package devicetype

import (
	"cmp"
	"slices"
	"sync"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
)

// Uploads holds the object definitions and mappings that one tenant has stored.
type Uploads struct {
	Objects  []*model.Object
	Mappings map[Key]Mappings // may also refer to inherited or built-in definitions
	Secrets  model.Secrets    // the secret resources of definitions that have been removed
}

// Origin tells where a definition or mapping comes from: built in, the management tenant, or the tenant
// itself.
type Origin uint8

const (
	BuiltIn    Origin = iota // available without an upload: Device, Connectivity Monitoring, Firmware Update and Location
	Management               // inherited from the management tenant
	Own
)

// String returns the origin's name in the API's JSON.
func (o Origin) String() string { return [...]string{"BUILT_IN", "MANAGEMENT", "OWN"}[o] }

// builtIn lists the IDs of the objects that have a protocol even if no definition was uploaded.
var builtIn = []uint16{3, 4, 5, 6}

// Protocol is the definition of one version of an LwM2M object, together with the mappings of its
// resources.
type Protocol struct {
	Object *model.Object
	Origin Origin
	list   []Resource // in the same order as Object.Resources
}

// Resource is the definition of one resource of a Protocol, together with its effective mapping.
type Resource struct {
	*model.Resource
	Mapping *Mapping // nil if the resource has no mapping
	From    Source   // where the mapping comes from
}

// Source identifies the tenant and the object version for which a mapping was created.
type Source struct {
	Origin  Origin        // Own or Management
	Version lwm2m.Version // the object version that the mapping was created for
}

// Resource returns the resource with the given ID, or nil if the object does not define it. The caller
// must not modify the result.
func (p *Protocol) Resource(id uint16) *Resource {
	i, ok := slices.BinarySearchFunc(p.list, id, func(r Resource, id uint16) int { return cmp.Compare(r.ID, id) })
	if !ok {
		return nil
	}
	return &p.list[i]
}

func versionOf(p *Protocol) lwm2m.Version { return p.Object.Version }

// versions holds the uploaded and the built-in protocols of one object, each sorted by version.
type versions struct{ uploaded, builtIn []*Protocol }

// Set holds the effective device protocols of a tenant. It is immutable and therefore safe for
// concurrent use. A new Set is built after each upload.
type Set struct {
	objects  map[uint16]versions
	registry *model.Registry
	observes map[uint16]bool           // objects with a resource that is marked autoObserve
	series   map[string][]seriesSource // keyed by "fragment.series", as written in the mappings
	alarms   map[alarmKey][]AlarmSource

	hasDeviceFilters bool
}

// NewSet builds a tenant's effective protocols from its own uploads, those of the management tenant and
// the built-in objects, in that order of precedence.
//
// Mappings are resolved for each resource separately. If neither tenant has a mapping for this version
// of the object, the mapping of the nearest version with the same major number applies, so that data
// keeps flowing after a newer definition is uploaded.
//
// Either argument may be nil. The caller must not modify the arguments afterwards.
func NewSet(own, management *Uploads) *Set {
	if own == nil {
		own = &Uploads{}
	}
	if management == nil {
		management = &Uploads{}
	}
	uploaded := model.NewRegistry(management.Objects...).With(own.Objects...)
	registry := model.Core().With(uploaded.Objects()...).WithSecrets(management.Secrets).WithSecrets(own.Secrets)
	s := &Set{objects: make(map[uint16]versions), registry: registry, observes: make(map[uint16]bool)}
	mappings := layers(own, management)
	for _, o := range model.Core().Objects() {
		if slices.Contains(builtIn, o.ID) {
			v := s.objects[o.ID]
			v.builtIn = append(v.builtIn, newProtocol(o, BuiltIn, mappings[o.ID]))
			s.objects[o.ID] = v
		}
	}
	for _, o := range uploaded.Objects() {
		origin := Management
		if slices.Contains(own.Objects, o) {
			origin = Own
		}
		v := s.objects[o.ID]
		v.uploaded = append(v.uploaded, newProtocol(o, origin, mappings[o.ID]))
		s.objects[o.ID] = v
	}
	s.series = make(map[string][]seriesSource)
	s.alarms = make(map[alarmKey][]AlarmSource)
	for _, p := range s.Protocols() {
		s.indexSeries(p)
		s.indexAlarms(p)
		s.hasDeviceFilters = s.hasDeviceFilters || slices.ContainsFunc(p.list, Resource.hasDeviceFilter)
	}
	for id, v := range s.objects {
		if slices.ContainsFunc(v.uploaded, (*Protocol).observes) || slices.ContainsFunc(v.builtIn, (*Protocol).observes) {
			s.observes[id] = true
		}
	}
	return s
}

// HasDeviceFilters reports whether the decoder of any mapping has a device filter.
func (s *Set) HasDeviceFilters() bool { return s.hasDeviceFilters }

func (r Resource) hasDeviceFilter() bool {
	return r.Mapping != nil && slices.ContainsFunc(r.Mapping.Actions, func(a Action) bool { return a.Filter != "" })
}

func (p *Protocol) observes() bool {
	return slices.ContainsFunc(p.list, func(r Resource) bool { return r.Mapping != nil && r.Mapping.AutoObserve })
}

// layer holds the mappings that one tenant has stored for one version of an object.
type layer struct {
	version lwm2m.Version
	own     bool
	list    Mappings
}

// layers collects the mappings stored by a tenant and by the management tenant, keyed by object ID. A layer
// holds one tenant's mappings for one object version. Each list is sorted by version, with the tenant's own
// layer before the management tenant's layer of the same version.
func layers(own, management *Uploads) map[uint16][]layer {
	out := make(map[uint16][]layer)
	for _, u := range []*Uploads{own, management} {
		for key, list := range u.Mappings {
			out[key.Object] = append(out[key.Object], layer{key.Version, u == own, list})
		}
	}
	for _, list := range out {
		slices.SortFunc(list, func(a, b layer) int {
			switch {
			case a.version != b.version && a.version.Less(b.version):
				return -1
			case a.version != b.version:
				return 1
			case a.own:
				return -1
			}
			return 1
		})
	}
	return out
}

// newProtocol builds the Protocol for the definition o, choosing each resource's mapping from the given
// layers.
func newProtocol(o *model.Object, origin Origin, mappings []layer) *Protocol {
	p := &Protocol{Object: o, Origin: origin, list: make([]Resource, len(o.Resources))}
	for i := range o.Resources {
		r := &o.Resources[i]
		p.list[i].Resource = r
		if l := layerOf(r.ID, o.Version, mappings); l != nil {
			p.list[i].Mapping = l.list.Get(r.ID)
			p.list[i].From = Source{Management, l.version}
			if l.own {
				p.list[i].From.Origin = Own
			}
		}
	}
	return p
}

// layerOf selects which stored set of mappings (layer) supplies the mapping of resource id in object version
// v. Among the layers that map the resource and have the same major version, it returns the one whose version
// is nearest to v, or nil if there is none.
func layerOf(id uint16, v lwm2m.Version, mappings []layer) *layer {
	var having []layer
	for _, l := range mappings {
		if l.version.Major == v.Major && l.list.Get(id) != nil && (len(having) == 0 || having[len(having)-1].version != l.version) {
			having = append(having, l)
		}
	}
	i := model.Nearest(having, v, func(l layer) lwm2m.Version { return l.version })
	if i < 0 {
		return nil
	}
	return &having[i]
}

// Registry returns the built-in object definitions overlaid with the uploaded ones. It is used to look
// up the types of a device's resources.
func (s *Set) Registry() *model.Registry { return s.registry }

// Protocol returns the protocol that best matches version v of an object, as chosen by model.Nearest,
// or nil if there is none. Uploaded protocols take precedence over built-in ones.
func (s *Set) Protocol(object uint16, v lwm2m.Version) *Protocol {
	of := s.objects[object]
	if i := model.Nearest(of.uploaded, v, versionOf); i >= 0 {
		return of.uploaded[i]
	}
	if i := model.Nearest(of.builtIn, v, versionOf); i >= 0 {
		return of.builtIn[i]
	}
	return nil
}

// Resource returns the definition and mapping of the resource at p for a device that implements version
// v of the object, or nil if the resource is undefined. If that version lacks the resource, other
// versions with the same major number are searched, newest first, because devices often implement more
// than they announce.
func (s *Set) Resource(p lwm2m.Path, v lwm2m.Version) *Resource {
	best := s.Protocol(p.Object(), v)
	if best == nil || p.Len() < 3 {
		return nil
	}
	if r := best.Resource(p.Resource()); r != nil {
		return r
	}
	of := s.objects[p.Object()]
	for _, list := range [][]*Protocol{of.uploaded, of.builtIn} {
		for _, other := range slices.Backward(list) {
			if other.Object.Version.Major != best.Object.Version.Major {
				continue
			}
			if r := other.Resource(p.Resource()); r != nil {
				return r
			}
		}
	}
	return nil
}

// Observes reports whether any resource of the given object is marked autoObserve.
func (s *Set) Observes(object uint16) bool { return s.observes[object] }

// InRegistry reports whether p is a standard resource of an object that has a device protocol in the set. A
// resource is standard if the OMA registry defines it in some version of that object, or as a reusable
// resource.
func (s *Set) InRegistry(p lwm2m.Path, v lwm2m.Version) bool {
	if s.Protocol(p.Object(), v) == nil {
		return false
	}
	has := func(o *model.Object) bool { return o.Resource(p.Resource()) != nil }
	return reusable()[p.Resource()] || slices.ContainsFunc(model.Core().Versions(p.Object()), has)
}

// reusable returns the set of IDs of the OMA registry's reusable resources, which have the same meaning in
// every object.
var reusable = sync.OnceValue(func() map[uint16]bool {
	ids := map[uint16]bool{}
	for _, o := range model.Core().Objects() {
		for i := range o.Resources {
			if id := o.Resources[i].ID; id >= 2048 && id <= 26240 {
				ids[id] = true
			}
		}
	}
	return ids
})

// Protocols returns all protocols of the set, sorted by object ID. For each object, the uploaded
// protocols precede the built-in ones, and each group is sorted by version.
func (s *Set) Protocols() []*Protocol {
	var out []*Protocol
	for _, v := range s.objects {
		out = append(append(out, v.uploaded...), v.builtIn...)
	}
	slices.SortStableFunc(out, func(a, b *Protocol) int { return cmp.Compare(a.Object.ID, b.Object.ID) })
	return out
}

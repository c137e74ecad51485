package devicetype

import (
	"slices"

	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/omameter"
	"dormouse/codec/query"
	"dormouse/internal/domain/rule"
)

// Marked describes an object of a device that the server observes automatically: its registered
// instances, and its resources that are marked autoObserve.
type Marked struct {
	Object    uint16
	Instances []uint16
	Resources []MarkedResource
	// ValuesAlone says that the mappings ask for their resources to be observed alone (Mapping.ObserveAlone), and that no
	// mapping, alarm rule or setting needs another resource of the instance.
	ValuesAlone bool
}

// maxInstancesAlone limits Marked.ValuesAlone, which costs two requests for each instance after every Register.
const maxInstancesAlone = 4

// MarkedResource is a resource that the server observes automatically in every instance of its object.
type MarkedResource struct {
	ID         uint16
	Attributes []query.Attribute // the notification attributes from the resource's mapping
	Unit       bool              // not marked itself, but observed because marked resources take their unit from it
	ForRule    bool              // needed only by an alarm rule, so it must not displace a recorded resource
	Alone      bool              // an alarm rule counts its readings, so changes of other resources should not repeat it
}

// Marked returns the objects and resources to observe automatically on a device that registered the
// given object list, sorted by object ID. enabler is the device's LwM2M version.
func (s *Set) Marked(list link.ObjectList, enabler lwm2m.Version) (out []Marked) {
	if len(s.observes) == 0 {
		return nil // the common case: nothing is marked autoObserve
	}
	for i := 0; i < len(list.Objects); {
		m := Marked{Object: list.Objects[i].Path.Object()}
		if !s.observes[m.Object] {
			i++
			continue
		}
		for ; i < len(list.Objects) && list.Objects[i].Path.Object() == m.Object; i++ {
			if list.Objects[i].Path.Len() == 2 {
				m.Instances = append(m.Instances, list.Objects[i].Path.Instance())
			}
		}
		version := link.VersionOf(m.Object, list.Version(m.Object), enabler)
		m.Resources = s.markedResources(m.Object, version)
		m.ValuesAlone = len(m.Resources) > 0 && len(m.Instances) <= maxInstancesAlone &&
			!slices.ContainsFunc(s.Protocol(m.Object, version).list, needsInstance)
		if s.isDelivered(m.Object, out, list, enabler) {
			latest, _ := omameter.Latest(m.Object)
			m.Resources = slices.DeleteFunc(m.Resources, func(r MarkedResource) bool { return r.ID == latest })
		}
		if len(m.Instances) > 0 && len(m.Resources) > 0 {
			out = append(out, m)
		}
	}
	return out
}

// needsInstance reports whether the mapping of a resource may rely on an observation of the whole instance.
func needsInstance(r Resource) bool {
	m := r.Mapping
	if m == nil || !m.Maps() {
		return false
	}
	comparesResources := m.Alarm != nil && m.Alarm.When != nil && m.Alarm.When.Type == rule.ObjectLink
	return !m.AutoObserve || !m.ObserveAlone || comparesResources
}

// isDelivered reports whether an OMA meter object needs no observation of its own, because its payloads
// arrive through a delivery object (a meter object that relays the payloads of others) that is observed and
// decoded.
//
// The argument earlier lists the objects chosen for observation so far. Objects are processed in order of ID
// and delivery objects have lower IDs, so the list already includes the delivery object if the device has an
// instance of it.
func (s *Set) isDelivered(object uint16, earlier []Marked, list link.ObjectList, enabler lwm2m.Version) bool {
	delivery, ok := omameter.DeliveryOf(object)
	if !ok || !slices.ContainsFunc(earlier, func(m Marked) bool { return m.Object == delivery }) {
		return false
	}
	r := s.Protocol(delivery, link.VersionOf(delivery, list.Version(delivery), enabler)).Resource(omameter.Delivered)
	return r != nil && r.Mapping != nil && r.Mapping.AutoObserve && r.Mapping.Decoder(omameter.Name) != nil
}

// markedResources returns the resources to observe automatically in version v of an object: those whose
// mapping has autoObserve set. It adds the unit resource (SensorUnits) if one of those mappings takes its
// unit from the device.
func (s *Set) markedResources(object uint16, v lwm2m.Version) (list []MarkedResource) {
	p := s.Protocol(object, v)
	if p == nil {
		return nil
	}
	units := slices.ContainsFunc(p.list, func(r Resource) bool { return r.Mapping != nil && r.Mapping.AutoObserve && r.Mapping.UnitFromDevice })
	for _, r := range p.list {
		if r.Mapping != nil && r.Mapping.AutoObserve {
			list = append(list, MarkedResource{ID: r.ID, Attributes: r.Mapping.Attributes})
		} else if units && r.ID == SensorUnits {
			list = append(list, MarkedResource{ID: r.ID, Unit: true})
		}
	}
	return list
}

// Observation is a path that the server observes automatically, with the notification attributes from
// its mapping.
type Observation struct {
	Path       lwm2m.Path
	Attributes []query.Attribute
}

// Observed returns the sorted paths that the server would observe on a device that accepts every Observe
// request. The server plans its real observations from [Set.Marked] instead, so that it can adapt to rejected
// requests.
//
// An object with several instances is observed as a whole, and so is an instance with several resources to
// observe. However, resources are observed individually in meter objects, and in objects in which a resource
// has notification attributes.
func (s *Set) Observed(list link.ObjectList, enabler lwm2m.Version) (out []Observation) {
	for _, m := range s.Marked(list, enabler) {
		switch _, isMeter := omameter.Latest(m.Object); {
		case isMeter || m.ValuesAlone || len(m.Instances)*len(m.Resources) == 1 || slices.ContainsFunc(m.Resources, hasAttributes):
			for _, instance := range m.Instances {
				for _, r := range m.Resources {
					out = append(out, Observation{lwm2m.NewPath(m.Object, instance, r.ID), r.Attributes})
				}
			}
		case len(m.Instances) > 1:
			out = append(out, Observation{Path: lwm2m.NewPath(m.Object)})
		default:
			out = append(out, Observation{Path: lwm2m.NewPath(m.Object, m.Instances[0])})
		}
	}
	return out
}

func hasAttributes(r MarkedResource) bool { return len(r.Attributes) > 0 }

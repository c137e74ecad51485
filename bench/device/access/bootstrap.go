package access

import (
	"slices"
	"strconv"

	"dormouse/codec/coap"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"

	"dormouse/bench/device/objects"
)

// Resources of the objects that a bootstrap server writes.
const (
	securityBootstrap = 1  // /0/x/1
	securityShortID   = 10 // /0/x/10
	serverTrigger     = 9  // /1/x/9
)

// writable reports the objects that a bootstrap server may change here.
func writable(object uint16) bool { return object <= 2 }

// Account reports an instance of /0 that is the device's account at a bootstrap server.
func Account(t *objects.Tree, instance uint16) bool {
	o := t.Object(0).Instance(instance)
	if o == nil {
		return false
	}
	r, _ := o.Resource(securityBootstrap)
	return len(r.Items) == 1 && r.Items[0].Value.Bool()
}

// Provide is Write of a bootstrap server: it puts instances in the place of those that
// were there (OMA Core 6.1.7.6): 2.04, 4.00, 4.04 or 4.05.
func Provide(t *objects.Tree, p lwm2m.Path, nodes []lwm2m.Node) coap.Code {
	switch {
	case p.Len() == 0 || p.Len() > 3 || !writable(p.Object()):
		return coap.MethodNotAllowed
	case t.Object(p.Object()) == nil:
		return coap.NotFound
	}
	o := t.Object(p.Object())
	groups, ids := group(nodes)
	var made []*objects.Instance
	for _, id := range ids {
		instance := &objects.Instance{ID: id}
		if existing := o.Instance(id); existing != nil && p.Len() == 3 { // its other resources stay
			instance = existing
		}
		for _, n := range groups[id] {
			d := t.Definition(n.Path)
			if d == nil || !p.Contains(n.Path) || checkValue(d, n) != coap.Empty {
				return coap.BadRequest
			}
			r, _ := instance.Resource(n.Path.Resource())
			instance = instance.With(r.With(objects.Item{ID: n.Path.ResourceInstance(), Value: n.Value}))
		}
		instance = objects.Complete(o.Definition, instance)
		if o.Definition.ID == 0 {
			instance = withFactoryKeys(instance)
		}
		if o.Definition.ID == 1 && o.Definition.Resource(serverTrigger) != nil {
			instance = instance.With(objects.Resource{ID: serverTrigger})
		}
		for _, d := range o.Definition.Resources {
			if _, given := instance.Resource(d.ID); d.Mandatory && !given {
				return coap.BadRequest
			}
		}
		made = append(made, instance)
	}
	for _, instance := range made {
		t.Put(p.Object(), instance)
	}
	return coap.Changed
}

// withFactoryKeys completes an instance of /0 for certificates that comes without the device's
// certificate or key. Empty values stand for those from the factory.
func withFactoryKeys(instance *objects.Instance) *objects.Instance {
	const mode, certificate, key, modeCertificate = 2, 3, 5, 2
	if r, _ := instance.Resource(mode); len(r.Items) == 0 || r.Items[0].Value.Int() != modeCertificate {
		return instance
	}
	for _, id := range []uint16{certificate, key} {
		if _, given := instance.Resource(id); !given {
			instance = instance.With(objects.Resource{ID: id, Items: []objects.Item{{Value: lwm2m.Opaque(nil)}}})
		}
	}
	return instance
}

// Withdraw is Delete of a bootstrap server (OMA Core 6.1.7.5). The account stays: 2.02,
// 4.00 for it alone, 4.04 or 4.05.
func Withdraw(t *objects.Tree, p lwm2m.Path) coap.Code {
	switch {
	case p.Len() > 2 || p.Len() > 0 && !writable(p.Object()):
		return coap.MethodNotAllowed
	case !t.Exists(p):
		return coap.NotFound
	case p.IsInstance() && p.Object() == 0 && Account(t, p.Instance()):
		return coap.BadRequest
	}
	for object := range uint16(3) {
		o := t.Object(object)
		if o == nil || p.Len() > 0 && p.Object() != object {
			continue
		}
		for _, instance := range slices.Clone(o.Instances) {
			if p.Contains(lwm2m.NewPath(object, instance.ID)) && !(object == 0 && Account(t, instance.ID)) {
				t.Remove(object, instance.ID)
			}
		}
	}
	return coap.Deleted
}

// Inventory is the answer to a Bootstrap-Discover (OMA Core 6.1.7.4).
func Inventory(t *objects.Tree) []link.Discovered {
	version := t.Profile().Version().String()
	list := []link.Discovered{{Attributes: []link.Param{{Name: "lwm2m", Value: version}}}}
	for _, o := range t.Objects() {
		for _, instance := range o.Instances {
			d := link.Discovered{Path: lwm2m.NewPath(o.Definition.ID, instance.ID)}
			at := map[uint16]uint16{0: securityShortID, 1: 0}
			if resource, has := at[o.Definition.ID]; has && !(o.Definition.ID == 0 && Account(t, instance.ID)) {
				if r, _ := instance.Resource(resource); len(r.Items) == 1 {
					d.Attributes = []link.Param{{Name: "ssid", Value: strconv.FormatInt(r.Items[0].Value.Int(), 10)}}
				}
			}
			list = append(list, d)
		}
	}
	return list
}

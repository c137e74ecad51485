package fleet

import (
	"context"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/core/present"
)

// DeviceObjects implements api.Devices. It lists the objects and instances from the device's
// registration, its attributes, and the state of each auto-observed resource.
func (f *Fleet) DeviceObjects(_ context.Context, id ids.Object) (shown api.DeviceObjects, err error) {
	v := f.request()
	r, err := v.requireDevice(id)
	if err != nil {
		return shown, err
	}
	reg := r.Record
	registry := v.env.ModelOf(reg.Tenant)
	for _, o := range reg.Objects.Objects { // in the order of their paths
		object := o.Path.Object()
		last := len(shown.Objects) - 1
		if last < 0 || shown.Objects[last].Object != object {
			version := link.VersionOf(object, reg.Objects.Version(object), reg.Version)
			shown.Objects = append(shown.Objects, devicetype.Listing(registry, object, version))
			last++
		}
		if o.Path.Len() > 1 {
			shown.Objects[last].Instances = append(shown.Objects[last].Instances, o.Path.Instance())
		}
	}
	for _, a := range reg.Attributes {
		if text := a.Values(); text != "" {
			shown.Attributes = append(shown.Attributes, api.PathAttributes{Path: a.Path, Text: text})
		}
	}
	shown.AutoObserved, shown.Marked, err = v.explainAutoObserved(&r)
	return shown, err
}

// explainAutoObserved returns the observation state of the device's resources that the server is configured
// to observe automatically. The list has at most api.MaxAutoObserved entries, and the result marked is
// the total number of such resources.
func (v view) explainAutoObserved(r *records) (shown []api.AutoObserved, marked int, err error) {
	provisioning, _, provisioned, err := v.provisioned(r.ID.Object())
	if err != nil {
		return nil, 0, err
	}
	entered := &provisioning
	if !provisioned {
		entered = nil
	}
	marks := r.Record.MarkedByTypes(v.env)
	if v.env.AlarmRules != nil {
		groups, err := v.graph().Related(r.ID.Object(), platform.AssetParents)
		if err != nil {
			return nil, 0, err
		}
		marks = v.env.AlarmRules(time.Now(), r.Record.Tenant).Mark(marks, ruleSubject{r.ID.Object(), r.Record, groups})
	}
	all := r.Record.ExplainCurrent(marks, entered, v.quietObservations(r, time.Now()))
	if len(all) == 0 {
		return nil, 0, nil
	}
	hasValue, err := v.resourcesWithValues(r.ID)
	for _, s := range all[:min(len(all), api.MaxAutoObserved)] {
		shown = append(shown, api.AutoObserved{
			Path: s.Path.String(), State: s.State, Via: s.Via.String(), Text: s.Sentences(hasValue[s.Path]), NextTry: present.Stamp(s.Next),
			Attributes: s.Attributes, UnsharedAttributes: s.Unshared, RefusedAttributes: s.Refused,
		})
	}
	return shown, len(all), err
}

// resourcesWithValues returns the set of the device's resources for which a last known value is stored.
func (v view) resourcesWithValues(e ids.Endpoint) (map[lwm2m.Path]bool, error) {
	hasValue := map[lwm2m.Path]bool{}
	prefix := wire.EndpointKey(e)
	err := v.state.Scan(v.env.Shards.Of(e), wire.ClassValue, prefix, wire.PrefixEnd(prefix), false, func(key, _ []byte) bool {
		if p, _, err := lwm2m.ParseStoredPath(key[len(prefix):]); err == nil {
			hasValue[p.Prefix(min(3, p.Len()))] = true // a resource instance counts for its resource
		}
		return true
	})
	return hasValue, err
}

// ruleSubject adapts a device's registration and groups to the alarmrule.Subject interface.
type ruleSubject struct {
	id     ids.Object
	r      *endpoint.Registration
	groups []ids.Object
}

func (s ruleSubject) ID() ids.Object                    { return s.id }
func (s ruleSubject) Predecessors() search.Predecessors { return s.r.Replacement().Previous.Line }
func (s ruleSubject) Objects() []link.Object            { return s.r.Objects.Objects }
func (s ruleSubject) Groups() []ids.Object              { return s.groups }

func (s ruleSubject) ManagedObject() (name, fragments []byte) {
	return []byte(s.r.Name), []byte(s.r.Settings.Fragments)
}

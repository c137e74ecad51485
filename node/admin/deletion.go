package admin

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/services"
)

// deletion is the plan to delete managed objects with everything that goes with them.
type deletion struct {
	api.Plan
	site    *site
	request *http.Request
	cascade api.Cascade
	devices []ids.Object        // those of the targets that are devices
	record  func(access.Record) // adds an audit entry
}

// planDeletion finds out what the deletion of devices or other managed objects takes with it. It skips those that do not exist.
func (s *site) planDeletion(r *http.Request, named []ids.Object, c api.Cascade) (*deletion, error) {
	d, err := s.findDeletion(r, named, c)
	if err == nil {
		d.Notices = s.watchFor(r).PreviewRemoval(r.Context(), d.devices)
	}
	return d, err
}

// findDeletion is planDeletion without the notices about the stored items that lose devices.
func (s *site) findDeletion(r *http.Request, named []ids.Object, c api.Cascade) (*deletion, error) {
	objects, err := s.in(r).PlanDeletion(r.Context(), named, c)
	if err != nil {
		return nil, err
	}
	d := &deletion{site: s, request: r, cascade: c, record: func(entry access.Record) { s.audit(r, entry) }}
	d.cascade.Planned = map[ids.Object]bool{}
	for _, o := range objects {
		d.cascade.Planned[o.ID] = true
		d.Targets = append(d.Targets, o.Target())
		if o.IsDevice {
			d.devices = append(d.devices, o.ID)
		}
	}
	d.Effects = deletedDevices(named, objects)
	return d, nil
}

// deletedDevices returns the effects of a deletion on devices that the request does not name, and on replaced devices.
func deletedDevices(named []ids.Object, objects []api.DeletedObject) (effects []platform.Effect) {
	named = slices.Sorted(slices.Values(named))
	var unnamed, replaced []string
	for _, o := range objects {
		_, isNamed := slices.BinarySearch(named, o.ID)
		if o.IsDevice && !isNamed {
			unnamed = append(unnamed, o.Name)
		}
		if o.IsReplaced {
			replaced = append(replaced, o.Name)
		}
	}
	if len(unnamed) > 0 {
		message := "This also deletes " + human.Count(int64(len(unnamed)), "device") + ", including all measurements, events and alarms. It cannot be undone."
		effects = append(effects, platform.Effect{Code: api.DeleteDevices, Message: message, Devices: unnamed})
	}
	if len(replaced) > 0 {
		message := "This deletes " + human.Count(int64(len(replaced)), "replaced device") + ". A replaced device holds the readings from before " +
			"the exchange, so the history and the consumption of its successor lose them."
		effects = append(effects, platform.Effect{Code: api.DeleteDevices, Message: message, Devices: replaced})
	}
	return effects
}

// apply deletes one of the named objects, with those of the plan's targets that depend on it. It records the devices that
// the deletion has taken with it. The context is that of the request, or derived from it.
func (d *deletion) apply(ctx context.Context, id ids.Object, consent api.Consent) error {
	c := d.cascade
	c.Consent = consent
	var deleted services.Deletions
	err := d.site.in(d.request).DeleteObject(services.WithDeletions(ctx, &deleted), id, c)
	if deleted.Count > 0 { // also if the request has failed or timed out after deleting some
		d.record(access.Record{Activity: "devices.deletedByCascade", What: d.request.URL.Path, Before: deleted})
	}
	return err
}

// deleteOne is the handler's part of the routes of Cumulocity's API that delete one managed object.
func (s *site) deleteOne(r *http.Request, m *platform.ManagedObject, c api.Cascade) (answer, error) {
	d, err := s.findDeletion(r, []ids.Object{m.ID}, c)
	if err != nil {
		return answer{}, err
	}
	d.Implied = []string{api.DeleteDevices}
	d.Versions = map[string]string{"created": fmt.Sprint(m.Created.UnixMilli())} // a device that is added again has its old ID
	if m.Has("c8y_IsDeviceGroup") {
		regrouping, err := s.planRegrouping(r, api.ConfigPlan{Groups: []api.GroupChange{{ID: m.ID, Removed: true, Cascades: c.Children}}})
		if err != nil {
			return answer{}, err
		}
		d.Add(regrouping)
	} else {
		d.Notices = s.watchFor(r).PreviewRemoval(r.Context(), d.devices)
	}
	open, stopping, err := s.planStoppingUpdates(r, m.ID)
	if err != nil {
		return answer{}, err
	}
	d.Add(stopping)
	return planned(d.Plan, func(consent api.Consent) (answer, error) {
		if err := s.stopUpdates(r, open); err != nil {
			return answer{}, err
		}
		return answer{}, d.apply(r.Context(), m.ID, consent)
	})
}

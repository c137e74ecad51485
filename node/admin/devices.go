package admin

import (
	"errors"
	"net/http"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// deviceRoutes are the addresses of what operators do with devices.
func (s *site) deviceRoutes() []route {
	return inArea("lwm2m", []route{
		{id: "invalidateRegistration", method: "POST", path: platform.DevicesPath + "/{id}/invalidate", serve: need(access.DeviceAdmin, withInput(s.deviceNamed, s.invalidateRegistration)), scope: denied,
			summary: "Invalidate a device's LwM2M registration, so that the device must register again", audit: "device.invalidated", quotaFree: true},
		{id: "moveDevice", method: "POST", path: platform.DevicesPath + "/{id}/move", serve: need(access.PlatformAdmin, withInput(s.deviceNamed, s.moveDevice)), scope: denied,
			summary: "Move a device to another tenant, with its measurements, events and alarms", body: shared("Move"), example: `{"tenant":"management"}`,
			answer: shared("Move"), audit: "device.moved", plans: true, quotaFree: true},
		{id: "releaseEndpoint", method: "POST", path: platform.DevicesPath + "/{id}/release", serve: need(access.DeviceAdmin, s.releaseEndpoint), scope: denied,
			summary: "Release an endpoint name; the device's measurements, events and alarms stay with the tenant", audit: "device.released", plans: true,
			quotaFree: true},
		{id: "getRhythm", method: "GET", path: platform.DevicesPath + "/{id}/rhythm", serve: need(access.InventoryRead, withInput(s.deviceNamed, s.getRhythm)), scope: filtered,
			summary: "Show when a device last sent messages, when its next check-in is expected, and how it connects", answer: shared("Rhythm")},
		{id: "suspendDevice", method: "PUT", path: platform.DevicesPath + "/{id}/suspension", serve: need(access.DeviceAdmin, withInput(s.deviceNamed, s.suspendDevice)), scope: denied,
			summary: "Suspend or resume a device", body: shared("Suspension"), example: `{"suspended":true}`, answer: shared("Suspension"),
			audit: "device.suspension", quotaFree: true},
		{id: "listValues", method: "GET", path: platform.DevicesPath + "/{id}/values", serve: need(access.DataRead, withInput(s.deviceNamed, s.listValues)), scope: filtered,
			summary: "List the last known resource values of a device", query: pagingParams + "path", answer: pageSchema("values", shared("Value"))},
	})
}

func (s *site) suspendDevice(w http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	wanted, err := parseBody(w, r, platform.ParseSuspension)
	if err != nil {
		return answer{}, err
	}
	err = s.in(r).Suspend(r.Context(), id, wanted.Suspended)
	return itemOf(r, mediaSuspension, &wanted, appendPlain, err)
}

// getRhythm says when the device was heard, and when it will be.
func (s *site) getRhythm(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	found, err := s.in(r).Rhythm(r.Context(), id)
	return itemOf(r, mediaRhythm, &found, appendPlain, err)
}

// invalidateRegistration is about the registration that the device made.
func (s *site) invalidateRegistration(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	return answer{}, s.in(r).Invalidate(r.Context(), id)
}

// releaseEndpoint takes the name of an endpoint, which need have no device any more, or
// the ID of a managed object.
func (s *site) releaseEndpoint(_ http.ResponseWriter, r *http.Request) (answer, error) {
	name := r.PathValue("id")
	if id, err := ids.ParseObject(name); err == nil {
		list, err := s.in(r).ExternalIDs(r.Context(), id)
		if err != nil && !errors.Is(err, api.ErrNotFound) {
			return answer{}, err
		}
		if len(list) > 0 {
			name = list[0].ID
		}
	}
	device, loss, err := s.in(r).ReviewRelease(r.Context(), name)
	if err != nil {
		return answer{}, err
	}
	released, err := s.in(r).PlanDeletion(r.Context(), []ids.Object{device}, api.Cascade{}) // the device and its end devices
	if err != nil {
		return answer{}, err
	}
	a, err := s.planExpiry(r, loss, []ids.Object{device}, func(consent api.Consent) (answer, error) {
		return answer{}, s.in(r).Release(r.Context(), name, consent...)
	})
	if err != nil {
		return answer{}, err
	}
	var named api.Plan
	for _, object := range released {
		named.Targets = append(named.Targets, object.Target())
	}
	a.pending.plan.Add(named)
	return a, nil
}

// moveDevice takes a name of one's own tenant, or an ID of any.
func (s *site) moveDevice(w http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	tenant, err := parseBody(w, r, platform.ParseMove)
	if err != nil {
		return answer{}, err
	}
	to, err := access.ParseTenantID(tenant)
	if err != nil {
		return answer{}, api.Refuse(api.ErrUnprocessable, "tenant %q is not a valid tenant ID.", tenant)
	}
	plan, move, err := s.planMove(r, []ids.Object{id}, to)
	if err != nil {
		return answer{}, err
	}
	if len(plan.Targets) > 0 {
		room, err := s.roomIn(r, to)
		if err != nil && !errors.Is(err, api.ErrNotFound) { // the move itself reports a missing tenant
			return answer{}, err
		}
		plan.Notices = append(plan.Notices, room.Notices(int64(len(plan.Targets)))...)
	}
	return planned(withImpliedAsNotices(plan), func(api.Consent) (answer, error) {
		return itemOf(r, mediaMove, &platform.Move{Tenant: to}, appendPlain, move(r.Context(), id))
	})
}

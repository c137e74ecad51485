package admin

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"strings"

	"dormouse/actors/desired"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/util/jsonobject"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/devicechange"
)

// KeepingDevices manages the desired state of one tenant's devices. A desired state is a profile (a named set
// of resource values) that a device is expected to match. Package node/service/fleet implements the interface.
type KeepingDevices interface {
	KeepProfile(ctx context.Context, id ids.Object, r desired.Revision, reportOnly bool) error
	StopKeeping(ctx context.Context, id ids.Object) error
	DesiredState(ctx context.Context, id ids.Object) (platform.DesiredState, error)
}

// ProfileRevisions saves a snapshot (revision) of a profile, which is a named set of resource values. The
// snapshot can then be assigned to devices as their desired state.
type ProfileRevisions interface {
	Current(ctx context.Context, by *access.Principal, tenant, profile string) (desired.Revision, error)
}

// DesiredStateRoutes returns the API routes for the desired state of devices. Tenant names are passed to both
// arguments in their storage form, in which "" means the management tenant (see access.Stored).
func DesiredStateRoutes(devices func(tenant string) KeepingDevices, revisions ProfileRevisions) RouteSet {
	return RouteSet{func(s *site) []route { return desiredStates{s, devices, revisions}.routes() }}
}

// desiredStates holds the HTTP handlers of the desired state routes.
type desiredStates struct {
	site      *site
	devices   func(tenant string) KeepingDevices
	revisions ProfileRevisions
}

const keepExample = `{"profile":"meter","keep":true}`

func (d desiredStates) routes() []route {
	const path = platform.DevicesPath + "/{id}/desired"
	return inArea("lwm2m", []route{
		{id: "getDesiredState", method: "GET", path: path, serve: need(access.InventoryRead|access.DataRead, withInput(d.site.deviceNamed, d.get)), scope: denied,
			summary: "Show a device's desired state: the profile that it must match, and the settings that differ (drift)", answer: desiredStateSchema},
		{id: "keepProfile", method: "PUT", path: path, serve: need(access.OperationCreate|access.DataRead, d.setDesiredState), scope: denied,
			summary: "Set a profile's current values as the desired state of a device; this resets the repair attempts and exemptions", body: keepRequestSchema,
			example: keepExample, answer: desiredStateSchema},
		{id: "stopKeepingProfile", method: "DELETE", path: path, serve: need(access.OperationCreate, withInput(d.site.deviceNamed, d.stop)), scope: denied,
			summary: "Remove the desired state of a device, without changing the values on the device"},
	})
}

var (
	keepSchema = schemaFromJSON("", `{"enum": [true, "report"],
		"description": "With true, settings that differ from the profile are repaired. With report, they are only shown."}`)
	keepRequestSchema  = schemaOf[platform.KeepRequest]("KeepRequest", nil).require("profile").member("keep", keepSchema)
	desiredStateSchema = schemaOf[platform.DesiredState]("DesiredState", notes{
		"nextRepair":  "The earliest time of the next required repair. If this time has passed, the repair is waiting for the device.",
		"operationId": "The ID of the repair operation that is in progress.",
		"values.state": "The state of the setting. missing: the device does not have the instance. " +
			"exempt: another operation has written a different value.",
		"values.since": "The time at which the setting entered its current state.",
	}).member("keep", keepSchema).enum("state", "same unknown drifted givenUp").enum("values.state", "same unknown drifted missing exempt")
)

func (d desiredStates) of(r *http.Request) KeepingDevices {
	return d.devices(access.Stored(callerOf(r).Tenant))
}

func (d desiredStates) get(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	state, err := d.of(r).DesiredState(r.Context(), id)
	return jsonAnswer("", state, err)
}

// setDesiredState makes the current values of a profile the desired state of a device, and responds with the
// resulting state.
func (d desiredStates) setDesiredState(w http.ResponseWriter, r *http.Request) (answer, error) {
	profile, keep, err := readKeepRequest(w, r)
	if err != nil {
		return answer{}, err
	}
	id, err := d.site.deviceNamed(r)
	if err == nil {
		_, err = d.site.in(r).Object(r.Context(), id) // do not store a revision for a device that does not exist
	}
	if err != nil {
		return answer{}, err
	}
	revision, err := d.revisions.Current(r.Context(), callerOf(r), access.Stored(callerOf(r).Tenant), profile)
	if err == nil {
		err = d.of(r).KeepProfile(r.Context(), id, revision, keep.ReportOnly)
	}
	if err != nil {
		return answer{}, err
	}
	d.site.audit(r, devicechange.KeepRecord(id, profile, revision, keep))
	return d.get(w, r, id)
}

func (d desiredStates) stop(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	was, err := d.of(r).DesiredState(r.Context(), id)
	if err == nil {
		err = d.of(r).StopKeeping(r.Context(), id)
	}
	if err == nil {
		d.site.audit(r, devicechange.StopKeepingRecord(id, &was))
	}
	return answer{}, err
}

// readKeepRequest parses the body of a request that sets a device's desired state. It returns the name of the
// profile to apply, and whether deviations are to be repaired or only reported. The field "profile" normally
// holds the name. The object {"name": …, "keep": …} that campaigns use is accepted too, either in that
// field or as the whole body.
func readKeepRequest(w http.ResponseWriter, r *http.Request) (profile string, keep platform.Keep, err error) {
	type named struct {
		Name string
		Keep *platform.Keep
	}
	var body struct {
		named
		Profile json.RawMessage
	}
	if err := readStrictJSON(w, r, &body); err != nil {
		return "", keep, err
	}
	var inner named
	if bytes.HasPrefix(body.Profile, []byte("{")) {
		err = jsonobject.Decode(body.Profile, &inner)
	} else if body.Profile != nil {
		err = jsonobject.Decode(body.Profile, &inner.Name)
	}
	profile = strings.TrimSpace(inner.Name + body.Name)
	switch {
	case err != nil:
		return "", keep, api.Refuse(api.ErrUnprocessable, "The request body must specify a profile, as in %s. %v", keepExample, err)
	case profile == "" || inner.Name != "" && body.Name != "" || inner.Keep != nil && body.Keep != nil:
		return "", keep, api.Refuse(api.ErrUnprocessable, "The request body must specify exactly one profile as the device's desired state, as in %s.", keepExample)
	}
	return profile, *cmp.Or(inner.Keep, body.Keep, &keep), nil
}

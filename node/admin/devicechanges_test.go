package admin_test

import (
	"context"
	"strings"
	"testing"

	"dormouse/actors/desired"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/devicechange"
	"dormouse/node/service/erasure"
	"dormouse/node/service/fleet/fleettest"
)

// keepingFleet is a fleet in which every device keeps a profile, and has data to erase.
type keepingFleet struct{ devicechange.Fleet }

func (f keepingFleet) ReadForChange(ctx context.Context, id ids.Object) (devicechange.Device, error) {
	d, err := f.Fleet.ReadForChange(ctx, id)
	d.KeepsProfile = true
	return d, err
}

func (keepingFleet) KeepProfile(context.Context, ids.Object, desired.Revision, bool) error {
	return nil
}

func (keepingFleet) StopKeeping(context.Context, ids.Object) error { return nil }

func (keepingFleet) DesiredState(context.Context, ids.Object) (platform.DesiredState, error) {
	return platform.DesiredState{Profile: "meter"}, nil
}

func (keepingFleet) Current(_ context.Context, _ *access.Principal, _, profile string) (desired.Revision, error) {
	return desired.Revision{Profile: profile, Number: 1}, nil
}

func (keepingFleet) PlanErasureAmong(context.Context, ids.Object, api.ErasureRequest, erasure.Selection) (*erasure.Plan, error) {
	return &erasure.Plan{Effects: []platform.Effect{{Code: api.EffectEraseData}}}, nil
}

func (keepingFleet) Apply(ctx context.Context, _ *erasure.Plan, audit api.ErasureAuditor) (api.ErasureResult, error) {
	return api.ErasureResult{}, audit(ctx, []api.ErasureEntry{{}}, func(context.Context) error { return nil })
}

func init() {
	features["DeviceChangeRoutes"] = feature{
		declared: admin.DeviceChangeRoutes(nil),
		serveOnNode: func(_ *testing.T, node *fleettest.Node) admin.RouteSet {
			return admin.DeviceChangeRoutes(func(tenant string) devicechange.Services {
				f := keepingFleet{node.Fleet.In(access.Stored(tenant))}
				return devicechange.Services{Door: node.Door, Fleet: f, Revisions: f, Eraser: f}
			})
		},
		populate: populateDeviceChange,
	}
}

// populateDeviceChange adds a device that needs the change of a route.
func populateDeviceChange(w *world, route string) map[string]string {
	name, isChange := strings.CutPrefix(route, "POST "+devicechange.Path+"/")
	if !isChange {
		return nil
	}
	device := member(w.T, w.want(201, "POST", platform.RegistrationsPath, `{"endpointId":"selected","securityMode":"NO_SEC"}`).body, "id")
	fill := map[string]string{route: "device=selected", "consent of " + route: "delete-devices,move-devices,erase-data"}
	if name == "resume" {
		w.want(200, "PUT", platform.DeviceAddress(device, "suspension"), `{"suspended":true}`)
	}
	if name != "assign" && name != "unassign" {
		return fill
	}
	group := member(w.T, w.want(201, "POST", platform.ObjectsPath, `{"name":"Harbour","type":"c8y_DeviceGroup","c8y_IsDeviceGroup":{}}`).body, "id")
	fill["body of "+route] = `{"group":"Harbour"}`
	if name == "unassign" {
		w.want(201, "POST", platform.ObjectsPath+"/"+group+"/childAssets", referencesTo(device))
	}
	return fill
}

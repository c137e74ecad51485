package devicechange

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// MoveDevices is the code that confirms the move of a selection of devices to another tenant.
const MoveDevices = "move-devices"

var tenantParameter = Parameter{Name: "tenant", IsRequired: true, Label: "New tenant", Help: "The ID of the tenant that gets the devices.", Example: "acme"}

// Move gives devices of the sender's tenant to another tenant.
var Move = &Change{
	Name: "move", Needs: access.PlatformAdmin, Parameters: []Parameter{tenantParameter}, IsQuotaFree: true, IsHarmful: true,
	Title: "Move to a tenant", Action: "Move $devices to the tenant $tenant", Outcome: "Moved $devices to the tenant $tenant.",
	Effect:  "The measurements, events and alarms move with the devices. Queued operations fail, and the devices leave their groups. End devices move with their gateway.",
	prepare: prepareMoving,
}

func prepareMoving(_ context.Context, r *Request) (*steps, error) {
	to, err := access.ParseTenantID(r.Arguments.text(tenantParameter))
	if err != nil || to == r.By.Tenant {
		return nil, api.RefuseField(api.ErrUnprocessable, tenantParameter.Name, "specify the ID of another tenant than %s.", r.By.Tenant)
	}
	if err := r.CheckTenant(to); err != nil {
		return nil, err
	}
	s := &steps{takesEndDevices: true, skip: skipEndDevices}
	s.overall = func(devices int64) api.Plan {
		return alwaysAsk(MoveDevices, devices, "This gives "+human.Count(devices, "device")+" to the tenant "+to+
			", with all measurements, events and alarms. Queued operations fail, and memberships in groups end.")
	}
	s.plan = func(devices []ids.Object) (api.Plan, Apply, error) {
		plan, move, err := r.PlanMove(devices, to)
		unselected := len(plan.Targets) - len(devices)
		if unselected > 0 {
			plan.Notices = append(plan.Notices, "The selected gateways also take "+human.Count(unselected, "other end device")+" with them.")
		}
		return plan, func(ctx context.Context, id ids.Object, consent api.Consent) error {
			// A move takes a device from any tenant, but this one may have been given away since the plan was made.
			_, err := r.Fleet.ReadForChange(ctx, id)
			if err != nil {
				return err
			}
			return move(ctx, id, consent)
		}, err
	}
	return s, nil
}

func skipEndDevices(d Device) (string, error) {
	if d.Gateway != 0 {
		return "an end device moves only with its gateway", nil
	}
	return "", nil
}

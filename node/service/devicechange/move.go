package devicechange

import (
	"context"
	"fmt"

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

// Room is a tenant's quota of devices, which is 0 for no limit, and the number of its devices.
type Room struct {
	Tenant      string
	Quota, Used int64
}

// Notices warns if the arrival of devices exceeds the quota. A quota does not prevent a move.
func (r Room) Notices(arriving int64) []string {
	if r.Quota == 0 || r.Used+arriving <= r.Quota {
		return nil
	}
	return []string{fmt.Sprintf("After this move, the tenant %s has %s, which exceeds its quota of %d. It cannot add devices until you "+
		"raise the quota.", r.Tenant, human.Count(r.Used+arriving, "device"), r.Quota)}
}

func prepareMoving(_ context.Context, r *Request) (*steps, error) {
	to, err := access.ParseTenantID(r.Arguments.text(tenantParameter))
	if err != nil || to == r.By.Tenant {
		return nil, api.RefuseField(api.ErrUnprocessable, tenantParameter.Name, "specify the ID of another tenant than %s.", r.By.Tenant)
	}
	room, err := r.RoomIn(to)
	if err != nil {
		return nil, err
	}
	s := &steps{takesEndDevices: true, countsAllEndDevices: true, skip: skipEndDevices}
	s.overall = func(devices int64) api.Plan {
		plan := alwaysAsk(MoveDevices, devices, "This gives "+human.Count(devices, "device")+" to the tenant "+to+
			", with all measurements, events and alarms. Queued operations fail, and memberships in groups end.")
		plan.Notices = room.Notices(devices)
		return plan
	}
	s.plan = func(devices []ids.Object) (api.Plan, Apply, error) {
		plan, move, err := r.PlanMove(devices, to)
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
		return movesWithGateway, nil
	}
	return "", nil
}

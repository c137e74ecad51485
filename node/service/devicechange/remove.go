package devicechange

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

var fromArchiveParameter = Parameter{
	Name: api.FromArchiveParameter, Type: Switch, Label: "Also remove their readings from the archive",
	Help: "Let the next run of each archive remove the readings of the devices too.",
}

// Remove deletes devices.
var Remove = &Change{
	Name: "remove", Needs: access.DeviceAdmin, Parameters: []Parameter{fromArchiveParameter}, IsQuotaFree: true, IsHarmful: true,
	Title: "Delete", Action: "Delete $devices", Outcome: "Deleted $devices.",
	Effect:  "This deletes the devices with their history and keys. Deleting a gateway also deletes its end devices. This cannot be undone.",
	prepare: prepareRemoving,
}

func prepareRemoving(_ context.Context, r *Request) (*steps, error) {
	isFromArchive := r.Arguments.isOn(fromArchiveParameter)
	s := &steps{takesEndDevices: true}
	s.overall = func(devices int64) api.Plan {
		message := "This deletes " + human.Count(devices, "device") + " for good, with all keys, measurements, events, alarms and operations."
		if isFromArchive {
			message += " The next run of each archive removes the readings there too."
		}
		return alwaysAsk(api.DeleteDevices, devices, message)
	}
	s.plan = func(devices []ids.Object) (api.Plan, Apply, error) {
		plan, remove, err := r.PlanDeletion(devices)
		return plan, func(ctx context.Context, id ids.Object, consent api.Consent) error {
			return remove(api.WithFromArchive(ctx, isFromArchive), id, consent)
		}, err
	}
	return s, nil
}

package app

import "dormouse/node/admin"

// desiredStateEntry returns the entry for the desired state feature in the node's list of services. The entry
// declares no record classes, because other services store the feature's data: each device's desired state is
// stored with the device, and profile revisions are stored with the tenant's definitions.
func (a *App) desiredStateEntry() serviceEntry {
	devices := func(tenant string) admin.KeepingDevices { return a.fleet.In(tenant) }
	return serviceEntry{Name: "desired state", Routes: admin.DesiredStateRoutes(devices, a.revisions)}
}

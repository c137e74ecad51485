package app

import (
	"context"

	"dormouse/node/admin"
	"dormouse/node/api/access"
	"dormouse/node/service/devicechange"
	"dormouse/node/service/erasure"
)

// deviceChangesEntry returns the entry of the routes that change a selection of devices. They store nothing of their own.
func (a *App) deviceChangesEntry(eraser *erasure.Service) serviceEntry {
	stopping := make(chan struct{})
	awaitStop := func(ctx context.Context) {
		<-ctx.Done()
		close(stopping)
	}
	of := func(tenant string) devicechange.Services {
		stored := access.Stored(tenant)
		return devicechange.Services{Door: a.door, Fleet: a.fleet.In(stored), Revisions: a.revisions, Eraser: eraser.In(stored), Stopping: stopping}
	}
	return serviceEntry{Name: "changes of many devices", Run: awaitStop, Routes: admin.DeviceChangeRoutes(of)}
}

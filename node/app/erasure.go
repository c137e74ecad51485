package app

import (
	"dormouse/node/admin"
	"dormouse/node/api/access"
	"dormouse/node/service/erasure"
)

// erasureEntry returns the entry of the service that erases the data of devices.
func erasureEntry(eraser *erasure.Service) serviceEntry {
	return serviceEntry{
		Name: "erasures", Methods: eraser, Run: eraser.Run, ChangeOwner: eraser.ChangeOwner, RemoveTenant: eraser.RemoveTenant,
		Routes: admin.ErasureRoutes(func(tenant string) admin.Eraser { return eraser.In(access.Stored(tenant)) }),
	}
}

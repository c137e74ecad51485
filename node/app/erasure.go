package app

import (
	"dormouse/codec/wire"
	"dormouse/node/admin"
	"dormouse/node/api/access"
	"dormouse/node/service/erasure"
)

// newErasure returns the service that erases the data of devices.
func (a *App) newErasure() serviceEntry {
	eraser := erasure.New(a.door, a.allShards(), a.telemetry, a.changes)
	return serviceEntry{
		Name: "erasures", Methods: eraser, Run: eraser.Run, ChangeOwner: eraser.ChangeOwner, RemoveTenant: eraser.RemoveTenant,
		Routes:  admin.ErasureRoutes(func(tenant string) admin.Eraser { return eraser.In(access.Stored(tenant)) }),
		Records: records{wire.ClassCutoff: ofPast}, // a move also gives the new tenant a copy
	}
}

package app

import (
	"path/filepath"

	"dormouse/node/admin"
	"dormouse/node/api/access"
	"dormouse/node/service/historyimport"
	"dormouse/persistence/store"
)

// smallTempFile is the size up to which an import or an export may use a temporary file on a disk that is low on space.
const smallTempFile = 16 << 20

// hasRoomForTempFile reports whether a temporary file of the given size leaves the store the space that it needs.
func (a *App) hasRoomForTempFile(size int64) bool {
	space := a.store.Space()
	return space == store.OK || space == store.Low && size <= smallTempFile
}

// newHistoryImport returns the service entry for importing files of past readings.
func (a *App) newHistoryImport() serviceEntry {
	service := historyimport.New(historyimport.Options{
		Door: a.door, Dir: filepath.Join(a.config.Data, "import-temp"), HasRoom: a.hasRoomForTempFile,
	})
	storeOf := func(tenant string) historyimport.Store { return a.telemetry.In(access.Stored(tenant)) }
	return serviceEntry{Name: "imports of measurements", Routes: admin.MeasurementImportRoutes(service, storeOf)}
}

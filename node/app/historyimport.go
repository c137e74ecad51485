package app

import (
	"path/filepath"

	"dormouse/node/admin"
	"dormouse/node/api/access"
	"dormouse/node/service/historyimport"
	"dormouse/persistence/store"
)

// smallImportFile is the size up to which an import may use a temporary file on a disk that is low on space.
const smallImportFile = 16 << 20

// newHistoryImport returns the service entry for importing files of past readings.
func (a *App) newHistoryImport() serviceEntry {
	service := historyimport.New(historyimport.Options{
		Door: a.door, Dir: filepath.Join(a.config.Data, "import-temp"),
		HasRoom: func(size int64) bool {
			space := a.store.Space()
			return space == store.OK || space == store.Low && size <= smallImportFile
		},
	})
	storeOf := func(tenant string) historyimport.Store { return a.telemetry.In(access.Stored(tenant)) }
	return serviceEntry{Name: "imports of measurements", Routes: admin.MeasurementImportRoutes(service, storeOf)}
}

package app

import (
	"dormouse/node/admin"
	"dormouse/node/ops/backup"
	"dormouse/node/service/archivefeed"
)

// newArchiveFeed returns the service from which Parquet archives are updated.
func (a *App) newArchiveFeed() serviceEntry {
	feed := archivefeed.New(archivefeed.Options{
		Door: a.door, State: a.allShards(), Telemetry: a.telemetry,
		Identity: func() (string, int64, error) {
			restored, err := backup.WasRestored(a.store)
			return backup.ClusterID(a.store.Key()), restored, err
		},
	})
	a.archives = feed
	return serviceEntry{Name: "feed of archives", Methods: feed, Run: feed.Run, RemoveTenant: feed.RemoveTenant, Routes: admin.ArchiveRoutes(feed)}
}

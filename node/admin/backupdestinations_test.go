package admin_test

import (
	"context"

	"dormouse/node/admin"
	"dormouse/node/ops/backup"
)

type noDestinations struct{}

func (noDestinations) Destination(id string) (backup.Destination, error) {
	return backup.Destination{ID: id}, nil
}

func (noDestinations) NoteDestination(context.Context, string, backup.Saved) error { return nil }

func init() {
	features["BackupDestinationRoutes"] = statelessFeature(admin.BackupDestinationRoutes(noDestinations{}))
}

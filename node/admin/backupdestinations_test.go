package admin_test

import (
	"context"

	"dormouse/node/admin"
	"dormouse/node/ops/backup/lastbackup"
)

type noDestinations struct{}

func (noDestinations) Destination(id string) (lastbackup.Destination, error) {
	return lastbackup.Destination{ID: id}, nil
}

func (noDestinations) NoteDestination(context.Context, string, lastbackup.Saved) error { return nil }

func init() {
	features["BackupDestinationRoutes"] = statelessFeature(admin.BackupDestinationRoutes(noDestinations{}))
}

package backup

import (
	"context"

	"dormouse/node/backend"
	"dormouse/persistence/archive"
)

// History keeps a mark of each backup in the cluster's data.
type History interface {
	// Mark returns the mark for a backup that begins; 0 for none.
	Mark(ctx context.Context) (int64, error)
	Has(mark int64) (bool, error)
}

// UseHistory must be called before the first Take. Without it, backups have no marks.
func (s *Service) UseHistory(h History) { s.history = h }

// Stored is the backup that a new one would replace or follow.
type Stored struct {
	Cluster string `json:"cluster"`
	Mark    int64  `json:"mark"`
}

// markManifest refuses a backup of data that does not include the stored one. The client
// refuses that of another cluster.
func (r *run) markManifest(ctx context.Context, m *archive.Manifest) (err error) {
	if r.history == nil {
		return nil
	}
	if r.follows.Mark != 0 && r.follows.Cluster == m.Cluster {
		has, err := r.history.Has(r.follows.Mark)
		if err != nil {
			return err
		}
		if !has {
			return backend.Refuse(backend.ErrConflict, "The node's data does not include the backup that is stored there: the node was set back or "+
				"restored from an older backup, or a copy made that backup. If data is missing, restore that backup. Otherwise name another file or directory.")
		}
	}
	m.Mark, err = r.history.Mark(ctx)
	return err
}

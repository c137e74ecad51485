package backup

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/persistence/archive"
)

// History stores an identifying number, called a mark, in the cluster's data for each backup. It is used to detect
// rollbacks: if a backup's mark is missing, that backup contains data that the cluster lacks.
type History interface {
	// Mark returns the mark for a backup that is starting, or 0 if the backup gets no mark.
	Mark(ctx context.Context) (int64, error)
	Has(mark int64) (bool, error)
}

// UseHistory makes the service record each backup in h, so that it can detect when the cluster has been rolled back to
// before a backup. It must be called before the first call of [Service.Take].
func (s *Service) UseHistory(h History) { s.history = h }

// Stored identifies the backup that a client already has when it requests a new one. The new backup would
// replace that backup, or be stored as its successor.
type Stored struct {
	Cluster string `json:"cluster"`
	Mark    int64  `json:"mark"`
}

// markManifest assigns a new backup its identifying number, and stores the number in m. It returns api.ErrConflict
// if the client's previous backup contains data that this cluster has lost. This keeps the client from replacing that
// backup.
func (r *run) markManifest(ctx context.Context, m *archive.Manifest) (err error) {
	if r.history == nil {
		return nil
	}
	// A backup from a different cluster is not checked, because the client rejects that case itself.
	if r.follows.Mark != 0 && r.follows.Cluster == m.Cluster {
		has, err := r.history.Has(r.follows.Mark)
		if err != nil {
			return err
		}
		if !has {
			return api.Refuse(api.ErrConflict, "The destination already has a backup with data that this node lacks. "+
				"Either the node was rolled back, or a copy of its disk made that backup. "+
				"If data is missing, restore that backup. Otherwise specify another file or directory.")
		}
		if has, err = r.hasShardMark(ids.System, r.follows.Mark); err != nil {
			return err
		} else if has {
			r.marks.Required = r.follows.Mark
		}
	}
	m.Mark, err = r.history.Mark(ctx)
	r.marks.Own = m.Mark
	return err
}

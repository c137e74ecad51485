package backup

import (
	"context"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/node/backend"
	"dormouse/persistence/archive"
)

// History remembers in the cluster's own data which backups have been taken, by storing a numeric mark for
// each one. If the mark of an existing backup is missing, the cluster's data does not include that backup's
// state, for example because an older backup was restored.
type History interface {
	// Mark returns the mark for a backup that is starting, or 0 if the backup gets no mark.
	Mark(ctx context.Context) (int64, error)
	Has(mark int64) (bool, error)
}

// UseHistory makes the service store an identifying number (a mark) for each backup in h, so that it can
// later tell whether the cluster's data includes that backup. It must be called before the first call of
// Take. Without a History, backups have no marks.
func (s *Service) UseHistory(h History) { s.history = h }

// Stored identifies the backup that a client already has when it requests a new one. The new backup would
// replace that backup, or be stored as its successor.
type Stored struct {
	Cluster string `json:"cluster"`
	Mark    int64  `json:"mark"`
}

// markManifest gives a new backup its mark, a number by which the cluster can later recognize the backup, and
// stores the mark in the manifest.
//
// It first checks the backup that the client already has. If that backup is from this cluster but its mark is
// unknown, the cluster lacks data that the backup contains, so markManifest returns backend.ErrConflict. A
// backup from a different cluster is not checked, because the client rejects that case itself.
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
			return backend.Refuse(backend.ErrConflict, "The destination already has a backup with data that this node lacks. "+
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
	if r.o.Level() >= format.Sixth {
		r.marks.Own = m.Mark
	}
	return err
}

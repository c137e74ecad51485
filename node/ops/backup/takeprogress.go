package backup

import "dormouse/persistence/archive"

// tally tracks the progress of a running backup in bytes. It estimates the total size from the shards that are already
// finished, which works because devices are assigned by hash and all device shards have about the same size.
type tally struct {
	shards        int64 // the number of device shards
	firstEstimate int64 // of the first shard's size, by its store
	finished      int64 // shards
	finishedBytes int64
	read, reused  int64
}

func (t *tally) finishShard() {
	t.finished++
	t.finishedBytes = t.read + t.reused
}

func (t *tally) progress() archive.Progress {
	p := archive.Progress{Done: t.read + t.reused, Read: t.read, Reused: t.reused}
	each := t.firstEstimate
	if t.finished > 0 {
		each = t.finishedBytes / t.finished
	}
	if left := t.shards - t.finished; left <= 0 {
		p.Total = p.Done
	} else if each > 0 {
		p.Total = max(p.Done, t.finishedBytes+each) + (left-1)*each
	}
	return p
}

package campaigns

import (
	"encoding/json"
	"time"

	"dormouse/codec/wire"
)

// StopRestored keeps a bulk operation that is restored from a backup from repeating its work. It takes a
// record of wire.ClassBulk, and returns the replacement record, or nil if the record needs no change.
//
// If a job still had devices to process, the old cluster may have reached those devices after the backup was
// taken, or a user may have cancelled the job. Such a job is stopped with the given reason, unless the function repeatable reports that
// its operation is safe to run twice. A running or scheduled campaign is always paused, whatever its
// operation is. Unless that operation is safe to run twice, the campaign then rejects an ordinary request to
// resume it, as does a campaign that was already paused.
func StopRestored(key, record []byte, now time.Time, reason string, repeatable func(prototype json.RawMessage) bool) ([]byte, error) {
	if len(key) == 0 || wire.BulkKind(key[0]) != wire.BulkJob {
		return nil, nil
	}
	j, err := ParseJob(record)
	if err == nil && j.Campaign != nil {
		if !j.Campaign.PauseForRestore(now.UTC().Truncate(time.Millisecond), repeatable(j.Prototype)) {
			return nil, nil
		}
		return j.Record()
	}
	if err != nil || j.Stop != "" || j.Step() >= Watching || repeatable(j.Prototype) {
		return nil, err
	}
	j.Stop = SelectionFailed
	j.Failure = reason
	if j.Start.After(now) {
		j.Failure = "the server was restored from a backup, and the bulk operation may have been cancelled or changed since"
	}
	return j.Record()
}

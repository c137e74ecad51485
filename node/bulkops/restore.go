package bulkops

import (
	"encoding/json"
	"time"

	"dormouse/codec/wire"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/internal/campaigns/jobs"
)

// StopRestored takes a record of wire.ClassBulk out of a backup. A job that was due and had
// devices left may have reached them since. Unless repeatable says that its operation may run
// twice, the result is the job's record, stopped for the reason. Else it is nil.
// A campaign that was running or scheduled is paused, whatever its operation.
func StopRestored(key, record []byte, now time.Time, reason string, repeatable func(prototype json.RawMessage) bool) ([]byte, error) {
	if len(key) == 0 || wire.BulkKind(key[0]) != wire.BulkJob {
		return nil, nil
	}
	j, err := jobs.Parse(record)
	if err == nil && j.Campaign != nil {
		return pauseRestored(j, now)
	}
	if err != nil || j.Stop != "" || j.Step() >= jobs.Watching || j.Start.After(now) || repeatable(j.Prototype) {
		return nil, err
	}
	j.Stop, j.Failure = jobs.SelectionFailed, reason
	return j.Record()
}

func pauseRestored(j *jobs.Job, now time.Time) ([]byte, error) {
	c := j.Campaign
	pause := campaign.Pause{
		Kind: campaign.ByRestore, Time: now.UTC().Truncate(time.Millisecond), Wave: max(len(c.Opened)-1, 0),
		Reason: "The server was restored from a backup, so devices may be further on than the counts say.",
	}
	if c.State == campaign.Paused || c.SetPaused(pause) != nil {
		return nil, nil
	}
	return j.Record()
}

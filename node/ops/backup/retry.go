package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/util/errortext"
	"dormouse/node/api"
	"dormouse/persistence/archive"
)

// retryPauses has the pause before each further attempt to copy a shard. The pauses give the cluster time to react to
// the failure. For example, a leader that has met a damaged table needs a few seconds to hand over the shard.
var retryPauses = []time.Duration{0, time.Second, 3 * time.Second, 9 * time.Second}

// errClient marks a failure to write to the client's stream. Retrying the shard on another node cannot
// fix such an error.
var errClient = errors.New("cannot send the backup to the client")

// copyOrRetry copies one shard to the backup stream. If an attempt fails, it starts the shard again from a new snapshot
// on the current leader, once for each of the retryPauses. Chunks that are identical in both snapshots are not sent
// twice.
func (r *run) copyOrRetry(ctx context.Context, shard ids.Shard) (archive.Shard, error) {
	before := r.tally
	copied, err := r.copyShard(ctx, shard)
	for _, pause := range retryPauses {
		if err == nil || errors.Is(err, errClient) {
			break
		}
		mayGoOn := r.sleep(ctx, pause)
		if !mayGoOn { // the backup was cancelled
			break
		}
		err = r.takeSnapshot(ctx, shard)
		if err == nil && shard != ids.System {
			err = r.takeSnapshot(ctx, ids.System) // the system group's snapshot must remain the newest
		}
		if err == nil {
			r.tally = before
			copied, err = r.copyShard(ctx, shard)
		}
	}
	return copied, err
}

// explainFailure returns the error of a backup whose last attempt to copy a shard has failed with cause.
func (r *run) explainFailure(shard ids.Shard, cause error) error {
	e := shardError{shard: shard, cause: cause, why: cause.Error()}
	if api.Refused(cause) || errortext.PublicSentence(cause) != "" {
		_, e.why = api.Describe(cause) // without the text of its kind, such as "the node is overloaded"
	}
	if errors.Is(cause, api.ErrBusy) && r.o.Outage != nil {
		e.why = cmp.Or(r.o.Outage(), e.why)
	}
	return e
}

// shardError is the error of a backup that could not copy a shard.
type shardError struct {
	shard ids.Shard
	cause error
	why   string // the cause in words for the operator
}

func (e shardError) Error() string {
	return fmt.Sprintf("cannot back up shard %s: %s", api.ShardName(e.shard), e.why)
}

func (e shardError) Unwrap() error { return e.cause }

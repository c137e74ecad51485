package schedules

import (
	"encoding/binary"
	"encoding/json"
	"fmt"

	"dormouse/codec/wire"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns"
)

const (
	recordVersion = 1
	// keptOutcomes is the number of runs of one schedule whose outcomes are kept.
	keptOutcomes = 10_000
)

// history reads and writes the progress and the runs of one schedule in its tenant's home shard.
type history struct {
	jobs  *campaigns.Store
	state wire.Reader
	id    int64
}

func (h history) progressKey() []byte { return wire.BulkKey(wire.BulkSchedule, h.jobs.Tenant, h.id) }

func (h history) runPrefix() []byte { return wire.BulkKey(wire.BulkRun, h.jobs.Tenant, h.id) }

func (h history) runKey(number int64) []byte {
	return binary.BigEndian.AppendUint64(h.runPrefix(), uint64(number))
}

func decode(value []byte, into any) error {
	if len(value) == 0 || value[0] != recordVersion || json.Unmarshal(value[1:], into) != nil {
		return fmt.Errorf("cannot decode a stored record of a schedule: %w", wire.ErrFields)
	}
	return nil
}

func put(b *wire.Batch, key []byte, record any) error {
	value, err := owner.Encode([]byte{recordVersion}, record)
	if err == nil {
		b.Put(wire.ClassBulk, key, value)
	}
	return err
}

// readProgress also returns the stored bytes, which are empty for a new schedule.
func (h history) readProgress() (p progress, stored []byte, err error) {
	stored, found, err := h.state.Get(h.jobs.Home(), wire.ClassBulk, h.progressKey(), nil)
	if err == nil && found {
		err = decode(stored, &p)
	}
	return p, stored, err
}

// readRuns returns up to limit runs whose numbers are less than before, newest first.
func (h history) readRuns(before int64, limit int) (runs []Run, err error) {
	err = wire.Walk(h.state, h.jobs.Home(), wire.ClassBulk, h.runPrefix(), h.runKey(before), true, func(_, value []byte) (bool, error) {
		var run Run
		err := decode(value, &run)
		runs = append(runs, run)
		return len(runs) < limit, err
	})
	return runs, err
}

// addRun gives a run the next number and writes it. It deletes the outcome that is then too old to be kept.
func (h history) addRun(b *wire.Batch, p *progress, run *Run) error {
	p.Runs++
	run.Number = p.Runs
	if p.Runs > keptOutcomes {
		b.Delete(wire.ClassBulk, h.runKey(p.Runs-keptOutcomes))
	}
	return put(b, h.runKey(run.Number), run)
}

// keepCounts copies the counts of a bulk operation that is about to be deleted to the record of its run.
func (h history) keepCounts(b *wire.Batch, j *campaigns.Job) error {
	runs, err := h.readRuns(j.Run.Number+1, 1)
	if err != nil || len(runs) == 0 || runs[0].Number != j.Run.Number {
		return err
	}
	run := &runs[0]
	run.setResults(new(j.Show()))
	run.BulkOperation = 0
	run.Finished = true
	return put(b, h.runKey(run.Number), run)
}

// deleteAll deletes the progress and the runs.
func (h history) deleteAll(b *wire.Batch) {
	b.Delete(wire.ClassBulk, h.progressKey())
	b.DeleteRange(wire.ClassBulk, h.runPrefix(), wire.PrefixEnd(h.runPrefix()))
}

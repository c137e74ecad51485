package system

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"dormouse/codec/sealedrecord"
	"dormouse/internal/util/human"
)

// Pause describes how a restore reports the definitions of one kind that it has paused.
type Pause struct {
	// Counter is the JSON field that counts them in the restore's audit entry, such as "schedulesPaused".
	Counter string
	// Summary is the line that the restore prints, without a full stop. Its %s stands for the number of definitions, or for
	// a text such as "2 tenants" if a tenant has only one definition of the kind.
	Summary string
}

// PausedByRestore declares that a restore pauses the definitions, so that a copy of a cluster does not repeat what the
// original does to devices or to other servers. The function pause changes a record, and returns false if that record was
// already paused. It must not depend on time or randomness, because several nodes may each restore the system group.
// PausedByRestore returns k.
func (k *Kind[T]) PausedByRestore(p Pause, pause func(*T) bool) *Kind[T] {
	k.declaresRestore = true
	k.pause = p
	k.pauseStored = func(name string, stored []byte) ([]byte, error) {
		sealed, value := sealedrecord.Cut(stored)
		d, err := k.parse(name, value)
		if err != nil || !pause(&d.Record) {
			return nil, err
		}
		record, err := json.Marshal(d.Record)
		return appendDefinition(sealedrecord.AppendHead(nil, sealed), d.Revision, record), err
	}
	return k
}

// KeptByRestore declares that a restore leaves the definitions as they are, because they start nothing by themselves outside
// the cluster. It returns k.
func (k *Kind[T]) KeptByRestore() *Kind[T] {
	k.declaresRestore = true
	return k
}

// PauseRestored takes a record of wire.ClassDefinition from a backup. If its kind is paused by a restore, it returns the paused
// value, which has the same revision, and the kind's Pause.Counter. Otherwise, or if nothing changes, the value is nil.
func PauseRestored(key, value []byte) (paused []byte, counter string, err error) {
	_, k, name := splitKey(string(key))
	if k == nil || k.pauseStored == nil {
		return nil, "", nil
	}
	paused, err = k.pauseStored(name, value)
	return paused, k.pause.Counter, err
}

// SummarizePauses returns a line for each kind of which a restore has paused definitions. The keys of counts are counters.
func SummarizePauses(counts map[string]int) (lines []string) {
	for _, name := range slices.Sorted(maps.Keys(kinds)) {
		k := kinds[name]
		count := counts[k.pause.Counter]
		if count == 0 {
			continue
		}
		number := strconv.Itoa(count)
		if k.limit == 1 {
			number = human.Count(int64(count), "tenant")
		}
		lines = append(lines, fmt.Sprintf(k.pause.Summary, number))
	}
	return lines
}

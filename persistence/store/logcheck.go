package store

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/cockroachdb/pebble/v2/batchrepr"
	"github.com/cockroachdb/pebble/v2/vfs/atomicfs"
)

// recordFiles describes the manifest of a store and the logs that a start would replay.
type recordFiles struct {
	manifest string // empty if there is none
	manifestSummary
	logs     []uint64 // in ascending order, including those that are missing
	logBytes int64

	manifestFault string // completes "the file NAME …", or is empty
	logFaults     map[uint64]string
}

// maxSequenceGap is how many sequence numbers can be missing without damage. Each table that is being loaded at
// the time of a crash takes one.
const maxSequenceGap = 8

// inspectRecordFiles reads the manifest and every needed log. The caller passes their synced lengths, which it must
// have taken beforehand if the store is open. An error means that a file could not be read.
func inspectRecordFiles(o Options, synced syncedLengths) (recordFiles, error) {
	files := recordFiles{logFaults: map[uint64]string{}}
	names, err := o.FS.List(o.Dir)
	if err != nil {
		return files, err
	}
	files.manifest, err = atomicfs.ReadMarker(o.FS, o.Dir, "manifest")
	if err != nil {
		return files, err
	}
	var manifest recordFileState
	if files.manifest != "" {
		manifest, err = inspectRecordFile(o, files.manifest, synced, files.add)
		if err != nil {
			return files, err
		}
	}
	files.manifestFault = manifest.fault
	files.logs = neededLogs(names, synced, files.firstLog)
	var firstSequence uint64
	for _, number := range files.logs {
		log, err := inspectRecordFile(o, logName(number), synced, func(record []byte) {
			header, _ := batchrepr.ReadHeader(record)
			firstSequence = cmp.Or(firstSequence, uint64(header.SeqNum))
			files.logBytes += int64(len(record))
		})
		if err != nil {
			return files, err
		}
		if log.fault != "" {
			files.logFaults[number] = log.fault
		}
	}
	// Pebble deletes a log only after the manifest has been synced, so such a record was not torn.
	if manifest.hasInvalidEnd && firstSequence > files.lastSequence+1+maxSequenceGap {
		files.manifestFault = cmp.Or(files.manifestFault, "has an invalid last record")
	}
	return files, nil
}

// neededLogs returns the logs from a number on that exist or have existed.
func neededLogs(names []string, synced syncedLengths, first uint64) (logs []uint64) {
	for _, l := range synced {
		names = append(names, l.name)
	}
	for _, name := range names {
		if number := numberOf(name, ".log"); number != 0 && number >= first {
			logs = append(logs, number)
		}
	}
	slices.Sort(logs)
	return slices.Compact(logs)
}

type recordFileState struct {
	fault         string
	hasInvalidEnd bool
}

func inspectRecordFile(o Options, name string, synced syncedLengths, visit func(record []byte)) (recordFileState, error) {
	data, err := o.readFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return recordFileState{fault: "is missing"}, nil
	}
	if err != nil {
		return recordFileState{}, err
	}
	f := recordFile{data, numberOf(name, ".log")}
	end := f.readRecords(0, visit)
	state := recordFileState{hasInvalidEnd: end < len(data)}
	switch want := synced.of(name); {
	case int64(len(data)) < want:
		state.fault = fmt.Sprintf("is truncated to %d of at least %d bytes", len(data), want)
	case int64(end) < want, f.provesSynced(end):
		state.fault = fmt.Sprintf("has an invalid record at byte %d", end)
	}
	return state, nil
}

// firstDamage returns the damage of the manifest, or else that of the oldest damaged log.
func (f recordFiles) firstDamage() (d Damage, found bool) {
	if f.manifestFault != "" {
		return Damage{File: f.manifest, What: f.manifestFault, AffectsNode: true}, true
	}
	for _, number := range f.logs {
		if fault := f.logFaults[number]; fault != "" {
			return Damage{File: logName(number), What: fault, AffectsNode: true}, true
		}
	}
	return Damage{}, false
}

package telemetry

import (
	"fmt"
	"os"
	"slices"
	"sync"

	"dormouse/node/api"
)

// exportLimits are the sizes in bytes that one export may use (docs/bounds.md).
type exportLimits struct {
	run   int   // at which a run ends
	spool int64 // of all runs of a window, in memory and in the file together
	// The rows of a run are read once and in order, whereas its texts are looked up for each row. The texts therefore get
	// most of the memory, which is enough for a million devices.
	rowMemory, textMemory int
}

var usualExportLimits = exportLimits{run: 1 << 20, spool: 2 << 30, rowMemory: 16 << 20, textMemory: 64 << 20}

var errNoRoomToSort = api.Refuse(api.ErrUnprocessable, "The node has too little temporary space to sort the values of one time or period. "+
	"Select fewer devices with a group or a search filter, or free some space on the node's disk.")

// spool keeps the runs of one window. What exceeds its memory goes to a temporary file, which has no name, so that a kill
// leaves nothing behind. Its method add is safe for concurrent use.
type spool struct {
	dir     string
	limit   int64
	hasRoom func(size int64) bool

	mu                sync.Mutex
	runs              [][]*spooledRun // of each shard, in the order of the devices
	sizes             []int64         // of each shard
	size              int64
	rowRoom, textRoom int // the memory that is left
	file              *os.File
	fileSize          int64
	isFull            bool // a run could not be kept
}

// section is a part of the file of a spool.
type section struct{ from, to int64 }

func (s *Service) newSpool(shards int) *spool {
	return &spool{
		dir: s.TempDir, limit: s.exportLimits.spool, hasRoom: s.HasRoom, runs: make([][]*spooledRun, shards), sizes: make([]int64, shards),
		rowRoom: s.exportLimits.rowMemory, textRoom: s.exportLimits.textMemory,
	}
}

// add keeps the next run of the shard with the given index, and returns the size of all runs of that shard.
func (s *spool) add(shard int, r *run) (size int64, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(r.Rows) == 0 {
		return s.sizes[shard], nil
	}
	s.sizes[shard] += int64(len(r.Rows) + len(r.Texts))
	s.size += int64(len(r.Rows) + len(r.Texts))
	kept := &spooledRun{}
	if len(r.Rows) <= s.rowRoom {
		s.rowRoom -= len(r.Rows)
		kept.rows = r.Rows
	} else {
		kept.rowsInFile, err = s.write(r.Rows)
	}
	if len(r.Texts) <= s.textRoom {
		s.textRoom -= len(r.Texts)
		kept.texts = string(r.Texts)
	} else if err == nil {
		kept.textsInFile, err = s.write(r.Texts)
	}
	s.runs[shard] = append(s.runs[shard], kept)
	s.isFull = s.isFull || err != nil
	return s.sizes[shard], err
}

// write appends to the file. It fails before the file takes the space that the store needs.
func (s *spool) write(b []byte) (written section, err error) {
	written = section{s.fileSize, s.fileSize + int64(len(b))}
	if s.size > s.limit || s.hasRoom != nil && !s.hasRoom(written.to) {
		return written, errNoRoomToSort
	}
	if s.file == nil {
		s.file, err = os.CreateTemp(s.dir, "export-")
		if err != nil {
			return written, fmt.Errorf("cannot create the temporary file of an export: %w", err)
		}
		_ = os.Remove(s.file.Name()) // close tries again on a system that cannot remove an open file
	}
	_, err = s.file.WriteAt(b, written.from)
	if err != nil {
		return written, fmt.Errorf("cannot write the temporary file of an export: %w", err)
	}
	s.fileSize = written.to
	return written, nil
}

// read fills b from the given offset of the file.
func (s *spool) read(b []byte, offset int64) error {
	_, err := s.file.ReadAt(b, offset)
	if err != nil {
		return fmt.Errorf("cannot read the temporary file of an export: %w", err)
	}
	return nil
}

// largestShard returns the size of the runs of the shard that has the most.
func (s *spool) largestShard() int64 { return slices.Max(s.sizes) }

// close frees the file's space. It ignores errors, because nothing in the file is needed any more.
func (s *spool) close() {
	if s.file != nil {
		_ = s.file.Close()
		_ = os.Remove(s.file.Name())
	}
}

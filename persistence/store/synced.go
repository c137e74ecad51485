package store

import (
	"encoding/binary"
	"slices"
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/codec/wire"
)

// A log or a manifest cannot show whether its last record was torn by a power cut or damaged later, nor that it
// has been truncated. The file SYNCED therefore records how many bytes of each have been synced. It is updated after
// each sync and before the write is acknowledged, so it is never ahead. It lags only after a power cut.
const (
	syncedFile = "SYNCED"
	syncedSize = 512 // one sector, which is overwritten in place

	maxSyncedLogs      = 12
	maxSyncedManifests = 2 // a new manifest is synced before it replaces the old one
)

// syncedLength says that a file had at least so many valid bytes.
type syncedLength struct {
	name   string
	length int64
}

// syncedLengths lists the files from the oldest to the newest.
type syncedLengths []syncedLength

func (l syncedLength) isLog() bool { return !strings.HasPrefix(l.name, manifestPrefix) }

// of returns the synced length of a file, or 0 if it is not known.
func (list syncedLengths) of(name string) (length int64) {
	for _, l := range list {
		if l.name == name {
			length = max(length, l.length)
		}
	}
	return length
}

// with sets the length of a file. A new file may displace the oldest one of its kind.
func (list syncedLengths) with(next syncedLength) syncedLengths {
	var sameKind []int
	for i, l := range slices.Backward(list) {
		if l.name == next.name {
			list[i] = next
			return list
		}
		if l.isLog() == next.isLog() {
			sameKind = append(sameKind, i)
		}
	}
	limit := maxSyncedManifests
	if next.isLog() {
		limit = maxSyncedLogs
	}
	if len(sameKind) >= limit {
		oldest := slices.Min(sameKind)
		list = slices.Delete(list, oldest, oldest+1)
	}
	return append(list, next)
}

// encode writes checksum(4), a name and a length for each file, and zeros.
func (list syncedLengths) encode(sector *[syncedSize]byte) {
	clear(sector[:])
	b := sector[:4]
	for _, l := range list {
		b = wire.AppendText(b, l.name)
		b = binary.AppendUvarint(b, uint64(l.length))
	}
	binary.BigEndian.PutUint32(sector[:], checksum(sector[4:]))
}

// parseSynced returns nil for invalid content, which only makes the checks at a start weaker.
func parseSynced(b []byte) (list syncedLengths) {
	if len(b) != syncedSize || binary.BigEndian.Uint32(b) != checksum(b[4:]) {
		return nil
	}
	f := wire.NewFields(b[4:])
	for name := f.Text(); name != ""; name = f.Text() {
		list = append(list, syncedLength{name, int64(f.Uvarint())})
	}
	return list
}

// syncRecorder keeps the file SYNCED up to date. It ignores errors, because an outdated file is still true.
type syncRecorder struct {
	fs   vfs.FS
	path string

	mu     sync.Mutex // guards all below
	list   syncedLengths
	file   vfs.File
	sector [syncedSize]byte
}

func (r *syncRecorder) note(l syncedLength) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.list = r.list.with(l)
	if r.file == nil {
		file, err := r.fs.OpenReadWrite(r.path, vfs.WriteCategoryUnspecified)
		if err != nil {
			return
		}
		r.file = file
	}
	r.list.encode(&r.sector)
	_, _ = r.file.WriteAt(r.sector[:], 0)
}

func (r *syncRecorder) lengths() syncedLengths {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.list)
}

// persist makes the lengths survive a power cut. It must not run at the same time as close.
func (r *syncRecorder) persist() {
	r.mu.Lock()
	file := r.file
	r.mu.Unlock()
	if file != nil {
		_ = file.SyncData()
	}
}

func (r *syncRecorder) close() {
	r.persist()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.file != nil {
		_ = r.file.Close()
		r.file = nil
	}
}

package journal

import (
	"bytes"
	"encoding/binary"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// prefixRule says how much of a key a note contains. Any prefix is correct. A longer one needs more notes, and a
// shorter one makes a backup read more.
type prefixRule struct {
	afterTenant bool // the bytes are counted from the end of the tenant's name
	bytes       uint8
}

// tracked has a rule for each class that accumulates history. An ordinary Send writes none of them. All replicas must
// take the same notes, so a change to this table needs a new format level.
var tracked = [256]prefixRule{
	wire.ClassChunk:          {bytes: 6}, // the tenant, the bucket and 16 bits of the device
	wire.ClassReport:         {bytes: 6},
	wire.ClassTimeline:       {bytes: 6}, // 4.7 hours of one list
	wire.ClassOperation:      {bytes: 4}, // 35 minutes
	wire.ClassOperationIndex: {bytes: 5},
	wire.ClassByDevice:       {bytes: 2},
	wire.ClassEvent:          {bytes: 2},
	wire.ClassFile:           {bytes: 2},
	wire.ClassBytes:          {bytes: 16}, // one upload
	wire.ClassPiece:          {bytes: 8},
	wire.ClassOwned:          {afterTenant: true, bytes: 5},
	wire.ClassPayload:        {afterTenant: true, bytes: 3},
	wire.ClassBulk:           {afterTenant: true, bytes: 8},
	wire.ClassDeadLetter:     {afterTenant: true, bytes: 8},
	wire.ClassAudit:          {afterTenant: true, bytes: 3},
}

// Tracks reports whether the writes to a class are noted.
func Tracks(class wire.Class) bool { return tracked[class].bytes > 0 }

func (r prefixRule) of(key []byte) []byte {
	length := int(r.bytes)
	if r.afterTenant {
		length += bytes.IndexByte(key, 0) + 1
	}
	return key[:min(length, len(key))]
}

// The two forms of a note.
const (
	formPrefix = 0
	formRange  = 1
)

// Recorder keeps the journal of one replica.
type Recorder struct {
	epoch Epoch                 // the newest one
	last  map[wire.Class][]byte // the key of the last note, which need not be written again
	key   []byte
}

// NewRecorder returns the Recorder for a shard's stored state. A replica needs a new one when its state is replaced.
func NewRecorder(s wire.Scanner, shard ids.Shard) (*Recorder, error) {
	r := &Recorder{last: map[wire.Class][]byte{}}
	return r, EachEpoch(s, shard, func(e Epoch, _ time.Time) { r.epoch = e })
}

// Record adds to out what the journal must store together with the writes of a log entry. It reports whether the entry
// had a command. Entries may be applied again after a crash, but only those after the last command.
func (r *Recorder) Record(index uint64, writes, out *wire.Batch) (hadCommand bool) {
	_ = writes.Each(func(w wire.Write) error { // a Batch is well formed
		switch {
		case r.epoch != 0 && Tracks(w.Class):
			r.note(w, out)
		case w.Class == wire.ClassJournal && w.Kind == wire.Delete:
			r.execute(index, wire.NewFields(w.Key), out)
			hadCommand = true
		}
		return nil
	})
	return hadCommand
}

func (r *Recorder) note(w wire.Write, out *wire.Batch) {
	r.key = append(r.epoch.key(r.key[:0], kindNote), byte(w.Class))
	if prefix := tracked[w.Class].of(w.Key); w.Kind != wire.DeleteRange || len(prefix) < len(w.Key) && bytes.HasPrefix(w.Value, prefix) {
		r.key = append(append(r.key, formPrefix), prefix...)
	} else {
		r.key = binary.AppendUvarint(append(r.key, formRange), uint64(len(w.Key)))
		r.key = append(append(r.key, w.Key...), w.Value...)
	}
	if last := r.last[w.Class]; !bytes.Equal(last, r.key) {
		out.Put(wire.ClassJournal, r.key, nil)
		r.last[w.Class] = r.key
		r.key = last
	}
}

func (r *Recorder) execute(index uint64, command wire.Fields, out *wire.Batch) {
	clear(r.last)
	switch command.Byte() {
	case commandBegin:
		r.epoch = Epoch(index)
		out.Put(wire.ClassJournal, r.epoch.key(nil, kindEpoch), command.Rest())
	case commandTrim:
		before := Epoch(command.Uint64())
		for _, kind := range []byte{kindEpoch, kindNote, kindPage} {
			out.DeleteRange(wire.ClassJournal, []byte{kind}, before.key(nil, kind))
		}
		if r.epoch < before {
			r.epoch = 0
		}
	}
}

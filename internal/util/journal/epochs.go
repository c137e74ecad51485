package journal

import (
	"encoding/binary"
	"errors"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// The first byte of a key of wire.ClassJournal. A command is the deletion of a key that never exists.
const (
	commandBegin = '+'
	commandTrim  = '-'
	kindEpoch    = 'e'
	kindNote     = 'n'
	kindPage     = 'p'
)

const epochVersion = 1

var errRecord = errors.New("malformed record")

// Epoch is the index of the log entry that began an epoch. The value 0 means none.
type Epoch uint64

func (e Epoch) key(dst []byte, kind byte) []byte {
	return binary.BigEndian.AppendUint64(append(dst, kind), uint64(e))
}

// Begin adds the command that begins an epoch.
func Begin(b *wire.Batch, now time.Time) {
	b.Delete(wire.ClassJournal, binary.AppendVarint([]byte{commandBegin, epochVersion}, now.UnixMilli()))
}

// Trim adds the command that deletes the epochs before the given one, with their notes and pages.
func Trim(b *wire.Batch, before Epoch) { b.Delete(wire.ClassJournal, before.key(nil, commandTrim)) }

// EachEpoch calls f for the epochs of a shard, oldest first.
func EachEpoch(s wire.Scanner, shard ids.Shard, f func(e Epoch, began time.Time)) error {
	return wire.EachRecord(s, shard, wire.ClassJournal, []byte{kindEpoch}, func(key, value []byte) error {
		k := wire.NewFields(key[1:])
		v := wire.NewFields(value)
		e := Epoch(k.Uint64())
		version := v.Byte()
		began := v.Varint()
		if k.CutOff() || v.CutOff() || version != epochVersion {
			return errRecord
		}
		f(e, time.UnixMilli(began))
		return nil
	})
}

// PutPage attaches a page to an epoch.
func PutPage(b *wire.Batch, e Epoch, number int, page []byte) {
	b.Put(wire.ClassJournal, binary.BigEndian.AppendUint32(e.key(nil, kindPage), uint32(number)), page)
}

// EachPage calls f for the pages of an epoch. A page is valid only during the call.
func EachPage(s wire.Scanner, shard ids.Shard, e Epoch, f func(page []byte) error) error {
	return wire.Walk(s, shard, wire.ClassJournal, e.key(nil, kindPage), (e+1).key(nil, kindPage), false, func(_, page []byte) (bool, error) {
		return true, f(page)
	})
}

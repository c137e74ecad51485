package desired

import (
	"encoding/binary"
	"fmt"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/profile"
)

const recordVersion = 1

// Append appends the encoding of k, a record of wire.ClassDesired, to dst (docs/formats/desired.md).
// Times are stored in whole milliseconds.
func (k *Kept) Append(dst []byte) []byte {
	flags := bit(k.ReportOnly) | bit(k.asked)<<1 | bit(k.onTrial)<<2 | bit(k.unanswered)<<3 | k.evasions<<4 | k.misses<<6
	dst = append(dst, recordVersion, flags, k.strikes, k.silences, k.restarts)
	dst = binary.AppendUvarint(wire.AppendText(dst, k.Profile), uint64(k.Revision))
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(k.LastBefore)), uint64(k.Repair))
	dst = wire.AppendTime(wire.AppendTime(dst, k.Since), k.Written)
	dst = wire.AppendTime(wire.AppendTime(dst, k.peace), k.answered)
	dst = append(dst, byte(len(k.Settings)))
	for s := range k.all() {
		dst = wire.AppendTime(append(dst, byte(s.Status), byte(s.reading), bit(s.writing)), s.Since)
		dst = appendValues(appendValues(dst, s.Wanted), s.Seen)
	}
	return dst
}

func bit(set bool) byte {
	if set {
		return 1
	}
	return 0
}

func appendValues(dst []byte, values profile.Values) []byte {
	dst = append(dst, byte(len(values)))
	for _, v := range values {
		dst = lwm2m.AppendValue(lwm2m.AppendPath(dst, v.Path), v.Value)
	}
	return dst
}

// Parse decodes a record that Kept.Append encoded. The result does not reference b.
func Parse(b []byte) (*Kept, error) {
	f := wire.NewFields(b)
	version := f.Byte()
	flags := f.Byte()
	k := &Kept{
		ReportOnly: flags&1 != 0, asked: flags&2 != 0, onTrial: flags&4 != 0, unanswered: flags&8 != 0,
		evasions: flags >> 4 & 3, misses: flags >> 6, strikes: f.Byte(), silences: f.Byte(), restarts: f.Byte(),
		Profile: f.Text(), Revision: int64(f.Uvarint()), LastBefore: ids.Operation(f.Uvarint()), Repair: ids.Operation(f.Uvarint()),
		Since: f.Time(), Written: f.Time(), peace: f.Time(), answered: f.Time(),
	}
	for range f.Byte() {
		s := Setting{
			Status: Status(f.Byte()), reading: reading(f.Byte()), writing: f.Byte() != 0, Since: f.Time(),
			Wanted: parseValues(&f), Seen: parseValues(&f),
		}
		if len(s.Wanted) == 0 || s.Status > Exempt || s.reading > alone {
			f.Fail()
		}
		k.Settings = append(k.Settings, s)
	}
	if f.Err() != nil || version != recordVersion {
		return nil, fmt.Errorf("cannot decode the stored desired state of a device: %w", wire.ErrFields)
	}
	return k, nil
}

func parseValues(f *wire.Fields) (values profile.Values) {
	for range f.Byte() {
		path := f.Path()
		value, n, err := lwm2m.ParseValue(f.Peek())
		if err != nil || path.Len() < 3 {
			f.Fail()
			return nil
		}
		f.Cut(n)
		values = append(values, profile.Setting{Path: path, Value: value})
	}
	return values
}

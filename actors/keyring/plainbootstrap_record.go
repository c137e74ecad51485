package keyring

import "dormouse/codec/wire"

const (
	flagAlwaysOpen byte = 1 << iota
	flagOpensAtTrigger
	flagWasTried
	flagInDoubt
	knownFlags = 1<<iota - 1
)

// Append appends the stored form (docs/formats/provision.md).
func (g *PlainGate) Append(dst []byte) []byte {
	var flags byte
	if g.IsAlwaysOpen {
		flags |= flagAlwaysOpen
	}
	if g.OpensAtTrigger {
		flags |= flagOpensAtTrigger
	}
	if g.WasTried {
		flags |= flagWasTried
	}
	if g.IsInDoubt {
		flags |= flagInDoubt
	}
	dst = wire.AppendTime(append(dst, flags), g.AllowedUntil)
	dst = wire.AppendTime(dst, g.OfferedAt)
	dst = wire.AppendTime(dst, g.RetriesFrom)
	return wire.AppendTime(dst, g.UsedFrom)
}

// ParsePlainGate reads what Append wrote. If the bytes are malformed, it marks f as failed.
func ParsePlainGate(f *wire.Fields) PlainGate {
	flags := f.Byte()
	if flags&^knownFlags != 0 {
		f.Fail()
	}
	return PlainGate{
		IsAlwaysOpen: flags&flagAlwaysOpen != 0, OpensAtTrigger: flags&flagOpensAtTrigger != 0, WasTried: flags&flagWasTried != 0,
		IsInDoubt: flags&flagInDoubt != 0, AllowedUntil: f.Time(), OfferedAt: f.Time(), RetriesFrom: f.Time(), UsedFrom: f.Time(),
	}
}

package keyring

import (
	"encoding/binary"

	"dormouse/codec/wire"
)

func (r *Ring) flags() [15]*bool {
	return [...]*bool{
		&r.LacksBootstrap, &r.KeepsBootstrapKey, &r.Delivery.HasBegun, &r.Delivery.IsRefused, &r.Delivery.IsOver,
		&r.isGuarded, &r.HasReverted, &r.IsCutOff, &r.Server.IsReinstated, &r.Bootstrap.IsReinstated,
		&r.Server.HasLostKeys, &r.Bootstrap.HasLostKeys, &r.IsFromEdit, &r.IsBootstrapAhead, &r.MayRecover,
	}
}

// flagExtended says that the fields of format level 8 follow the flags.
const flagExtended = 1 << 15

// Append appends the stored form (docs/formats/credentials.md).
func (r *Ring) Append(dst []byte) []byte {
	var flags uint16
	for i, isSet := range r.flags() {
		if *isSet {
			flags |= 1 << i
		}
	}
	if r.Delivery.LacksAccount || !r.BackupAfter.IsZero() {
		flags |= flagExtended
	}
	dst = append(dst, byte(r.Server.Progress), byte(r.Bootstrap.Progress), r.Server.Overtaken, r.Bootstrap.Overtaken)
	dst = binary.BigEndian.AppendUint16(dst, flags)
	if flags&flagExtended != 0 {
		var lacksAccount byte
		if r.Delivery.LacksAccount {
			lacksAccount = 1
		}
		dst = wire.AppendTime(append(dst, lacksAccount), r.BackupAfter)
	}
	dst = append(dst, r.Delivery.Requests)
	dst = wire.AppendTime(dst, r.Delivery.AcceptedAt)
	dst = binary.BigEndian.AppendUint16(dst, r.Delivery.Registration)
	for _, list := range r.lists() {
		dst = append(dst, byte(len(*list)))
		for _, k := range *list {
			dst = binary.AppendUvarint(dst, k.Serial)
			dst = wire.AppendText(dst, k.Identity)
			dst = wire.AppendText(dst, string(k.Encrypted))
		}
	}
	return dst
}

// Parse reads what Append wrote for a ring that is not zero. The keys alias the bytes of f. If the bytes are malformed,
// Parse marks f as failed.
func Parse(f *wire.Fields) (r Ring) {
	r.Server.Progress = Progress(f.Byte())
	r.Bootstrap.Progress = Progress(f.Byte())
	r.Server.Overtaken = f.Byte()
	r.Bootstrap.Overtaken = f.Byte()
	flags := f.Uint16()
	for i, isSet := range r.flags() {
		*isSet = flags&(1<<i) != 0
	}
	if flags&flagExtended != 0 {
		r.Delivery.LacksAccount = f.Byte() != 0
		r.BackupAfter = f.Time()
		flags &^= flagExtended
	}
	r.Delivery.Requests = f.Byte()
	r.Delivery.AcceptedAt = f.Time()
	r.Delivery.Registration = f.Uint16()
	isValid := max(r.Server.Progress, r.Bootstrap.Progress) <= InUse && flags>>len(r.flags()) == 0 && !r.IsZero()
	for _, list := range r.lists() {
		for range f.Byte() {
			*list = append(*list, Key{Serial: f.Uvarint(), Identity: f.Text(), Encrypted: f.Bytes()})
		}
		isValid = isValid && len(*list) <= maxEnded
	}
	isValid = isValid && max(len(r.Server.Older), len(r.Bootstrap.Older)) <= MaxOlder
	if !isValid {
		f.Fail()
	}
	return r
}

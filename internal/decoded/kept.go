package decoded

import (
	"bytes"
	"encoding/binary"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// Keys of wire.ClassPayload have one of these behind the tenant (docs/formats/decoders.md).
const progressKind, keptKind = "\x00\x00", "\x00\x01"

// ProgressKey is that of the record which says how far a shard has decoded again. Without a decoder it begins all of a tenant.
func ProgressKey(tenant, decoder string) []byte { return []byte(tenant + progressKind + decoder) }

// KeptPrefix begins the keys of a device's kept payloads, or with 0 those of all devices.
func KeptPrefix(tenant string, device ids.Object) []byte {
	if device == 0 {
		return []byte(tenant + keptKind)
	}
	return device.Append(KeptPrefix(tenant, 0))
}

// Kept is a payload that can be decoded again.
type Kept struct {
	Tenant string
	Device ids.Object
	Payload
	Receipt []byte // of the measurements and events that it has given
	Bytes   []byte
}

// Prefix begins the keys of all payloads that the device has for this decoder. They are in the order of their arrival.
func (k *Kept) Prefix() []byte { return append(KeptPrefix(k.Tenant, k.Device), k.Decoder+"\x00"...) }

// Key is that of the record.
func (k *Kept) Key() []byte { return k.ID.Append(k.Prefix()) }

const keptVersion = 1

// Append appends the record.
func (k *Kept) Append(dst []byte) []byte {
	dst = appendVarints(lwm2m.AppendPath(append(dst, keptVersion), k.Path), k.At.UnixMilli())
	return append(wire.AppendText(dst, string(k.Receipt)), k.Bytes...)
}

// ParseKept reads what Key and Append wrote. It copies what it keeps.
func ParseKept(key, record []byte) (k Kept, err error) {
	const idBytes = 8
	tenant, rest, _ := bytes.Cut(key, []byte(keptKind))
	f := wire.NewFields(bytes.Clone(record))
	if len(rest) <= 2*idBytes || f.Byte() != keptVersion {
		return k, ErrRecord
	}
	k.Tenant, k.Device, k.Decoder = string(tenant), ids.Object(binary.BigEndian.Uint64(rest)), string(rest[idBytes:len(rest)-idBytes-1])
	k.ID = ids.Operation(binary.BigEndian.Uint64(rest[len(rest)-idBytes:]))
	if k.Path, k.At, k.Receipt = f.Path(), time.UnixMilli(f.Varint()).UTC(), f.Bytes(); f.CutOff() {
		return Kept{}, ErrRecord
	}
	k.Bytes = f.Rest()
	return k, nil
}

package decoder

import (
	"bytes"
	"encoding/binary"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// In a key of wire.ClassPayload, one of these markers follows the tenant and identifies the kind of
// record (docs/formats/decoders.md).
const progressKind, keptKind = "\x00\x00", "\x00\x01"

// ProgressKey returns the storage key of the record that tracks a shard's progress in running a decoder again
// over the stored payloads. With an empty decoder name, it returns the prefix of all such keys of the tenant.
func ProgressKey(tenant, decoder string) []byte { return []byte(tenant + progressKind + decoder) }

// KeptPrefix returns the key prefix of a device's retained payloads. If device is 0, the prefix covers
// all devices of the tenant.
func KeptPrefix(tenant string, device ids.Object) []byte {
	if device == 0 {
		return []byte(tenant + keptKind)
	}
	return device.Append(KeptPrefix(tenant, 0))
}

// Kept is a raw payload that is retained in the store so that it can be decoded again later.
type Kept struct {
	Tenant string
	Device ids.Object
	Payload
	Receipt []byte // identifies the measurements and events that the payload produced
	Bytes   []byte
	// HeldSince is when the payload arrived, if it had to wait before it got its ID. It must be zero below format level 9.
	HeldSince time.Time
}

// Prefix returns the key prefix of all retained payloads of the same device and decoder. The keys with
// this prefix sort in the order of arrival.
func (k *Kept) Prefix() []byte { return append(KeptPrefix(k.Tenant, k.Device), k.Decoder+"\x00"...) }

// Key returns the storage key of the retained payload.
func (k *Kept) Key() []byte { return k.ID.Append(k.Prefix()) }

// The versions of a stored Kept.
const (
	keptVersion     = 1
	keptVersionHeld = 2 // has HeldSince
)

// Append appends the stored encoding of the retained payload to dst. The tenant, the device, the
// decoder and the ID are part of the key instead.
func (k *Kept) Append(dst []byte) []byte {
	if k.HeldSince.IsZero() {
		dst = append(dst, keptVersion)
	} else {
		dst = wire.AppendTime(append(dst, keptVersionHeld), k.HeldSince)
	}
	dst = appendVarints(lwm2m.AppendPath(dst, k.Path), k.At.UnixMilli())
	return append(wire.AppendText(dst, string(k.Receipt)), k.Bytes...)
}

// ParseKept decodes a retained payload from the key and the record that Key and Append produced. The
// result does not reference its input.
func ParseKept(key, record []byte) (k Kept, err error) {
	const idBytes = 8
	tenant, rest, _ := bytes.Cut(key, []byte(keptKind))
	f := wire.NewFields(bytes.Clone(record))
	version := f.Byte()
	if len(rest) <= 2*idBytes || version != keptVersion && version != keptVersionHeld {
		return k, ErrRecord
	}
	if version == keptVersionHeld {
		k.HeldSince = f.Time()
	}
	k.Tenant = string(tenant)
	k.Device = ids.Object(binary.BigEndian.Uint64(rest))
	k.Decoder = string(rest[idBytes : len(rest)-idBytes-1])
	k.ID = ids.Operation(binary.BigEndian.Uint64(rest[len(rest)-idBytes:]))
	k.Path = f.Path()
	k.At = time.UnixMilli(f.Varint()).UTC()
	k.Receipt = f.Bytes()
	if f.CutOff() {
		return Kept{}, ErrRecord
	}
	k.Bytes = f.Rest()
	return k, nil
}

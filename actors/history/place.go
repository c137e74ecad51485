package history

import (
	"encoding/binary"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// Place identifies where one device's history is stored, and has the methods to read it.
type Place struct {
	State  wire.Reader
	Shard  ids.Shard
	Tenant series.Tenant
	Device ids.Object
}

// key returns the storage key for the device's record at time ms (Unix milliseconds) with sequence
// number n.
func (p *Place) key(ms int64, n uint16) []byte {
	return series.Key{Device: p.Device, Time: ms, N: n}.Append(nil, p.Tenant)
}

// prefix returns the key prefix of the device's series definitions and open alarms. It consists of the tenant's number
// and the device ID.
func (p *Place) prefix() []byte { return p.appendPrefix(nil) }

func (p *Place) appendPrefix(dst []byte) []byte {
	return p.Device.Append(binary.BigEndian.AppendUint16(dst, uint16(p.Tenant)))
}

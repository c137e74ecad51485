package history

import (
	"encoding/binary"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// State reads what is committed. Keys are without class and shard; key and value are valid
// during the call of f only.
type State interface {
	Get(shard ids.Shard, class wire.Class, key, dst []byte) (value []byte, found bool, err error)
	Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error
}

// Place is where the data of a device lies.
type Place struct {
	State  State
	Shard  ids.Shard
	Tenant series.Tenant
	Device ids.Object
}

// key is the key of a time and n.
func (p *Place) key(ms int64, n uint16) []byte {
	return series.Key{Device: p.Device, Time: ms, N: n}.Append(nil, p.Tenant)
}

// prefix begins the keys that have the device behind the tenant: shapes and alarms.
func (p *Place) prefix() []byte { return p.appendPrefix(nil) }

func (p *Place) appendPrefix(dst []byte) []byte {
	return p.Device.Append(binary.BigEndian.AppendUint16(dst, uint16(p.Tenant)))
}

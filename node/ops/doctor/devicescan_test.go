package doctor

import (
	"testing"
	"testing/synctest"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// uniformShards has the same number of empty contact records in each shard, and counts how many are read.
type uniformShards struct {
	wire.Reader
	devices, read int
}

func (s *uniformShards) Scan(_ ids.Shard, class wire.Class, _, _ []byte, _ bool, visit func(key, value []byte) bool) error {
	for i := 0; class == wire.ClassContact && i < s.devices && visit(wire.EndpointKey(ids.Endpoint(i)), nil); i++ {
		s.read++
	}
	return nil
}

func TestOnlyScansOfTheSameLargeFleetAreReused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var cache ScanCache
		state := &uniformShards{devices: 20_000}
		led := ids.Shard(0)
		scan := DeviceScan{Env: &endpoint.Env{State: state, Shards: 2}, Leads: func(shard ids.Shard) bool { return shard == led }}
		expect := func(when string, mayReuse, wantsReads bool) {
			state.read = 0
			cache.Findings(scan, mayReuse)
			if (state.read > 0) != wantsReads {
				t.Errorf("%s: %d records were read", when, state.read)
			}
		}
		expect("at first", true, true)
		expect("at a refresh", true, false)
		led = 1
		expect("with other shards", true, true)
		state.devices = 100
		expect("on demand", false, true)
		expect("with a small fleet", true, true)
	})
}

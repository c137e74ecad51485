package peers

import (
	"testing"

	"dormouse/codec/ids"
)

func TestSystemGroupIsNotCountedAsAShard(t *testing.T) {
	for want, lost := range map[string][]ids.Shard{
		"The members of the system group have lost their majority":             {ids.System},
		"At least 1 of 2 shards have lost their majority":                      {1},
		"At least 1 of 2 shards and the system group have lost their majority": {ids.System, 0},
		"2 of 2 shards and the system group have lost their majority":          {ids.System, 0, 1},
	} {
		if got := describeLoss(lost, 2); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

package admin_test

import (
	"context"
	"testing"

	"dormouse/codec/format"
	"dormouse/codec/platform"
	"dormouse/node/admin"
	"dormouse/node/api"
)

// upgradingCluster is at format level 8, and can rise to the level next.
type upgradingCluster struct {
	api.Cluster
	next int
}

func (c upgradingCluster) Format(context.Context) (api.Format, error) {
	return api.Format{Level: int(format.Eighth), Next: c.next}, nil
}

func TestAMoveWaitsUntilEveryNodeIsUpgraded(t *testing.T) {
	for next, status := range map[int]int{0: 409, int(format.Ninth): 200} {
		w := newWorld(t, func(o *admin.Options) {
			o.Cluster = upgradingCluster{next: next}
			o.FormatLevel = func() format.Level { return format.Eighth }
		})
		w.want(status, "POST", platform.DeviceAddress(w.device("meter"), "move"), `{"tenant":"lamps"}`)
	}
}

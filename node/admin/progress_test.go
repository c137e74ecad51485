package admin_test

import (
	"context"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/core/system"
	"dormouse/node/ops/health"
)

func init() {
	routes := admin.ProgressRoutes(func(context.Context) (health.Progress, error) {
		return health.Progress{ReplicasLeft: 2, BytesDone: 10, BytesTotal: 30, SecondsLeft: 4, Receivers: []string{"node-4"}}, nil
	})
	features["ProgressRoutes"] = feature{
		declared: routes,
		serve:    func(*testing.T, *system.Group) admin.RouteSet { return routes },
		populate: func(*world, string) map[string]string { return nil },
	}
}

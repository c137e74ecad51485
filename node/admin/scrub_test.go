package admin_test

import (
	"context"
	"testing"

	"dormouse/codec/ids"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/core/system"
	"dormouse/node/ops/repair"
)

type idleScrub struct{}

func (idleScrub) Status(context.Context) (repair.ScrubStatus, error) {
	return repair.ScrubStatus{Findings: []api.RatedFinding{}}, nil
}

func (s idleScrub) Start(ctx context.Context) (repair.ScrubStatus, error) { return s.Status(ctx) }

func init() {
	routes := admin.ScrubRoutes(idleScrub{}, func(context.Context, string, ids.Shard) error { return nil })
	features["ScrubRoutes"] = feature{
		declared: routes,
		serve:    func(*testing.T, *system.Group) admin.RouteSet { return routes },
		populate: func(*world, string) map[string]string {
			return map[string]string{"/cluster/shards/{id}/replicas/{name}/discard": "3"}
		},
	}
}

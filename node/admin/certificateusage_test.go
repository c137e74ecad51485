package admin_test

import (
	"log/slog"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/admin"
	"dormouse/node/core/nodetest"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/catest"
)

func init() {
	features["CertificateUsageRoutes"] = feature{
		declared: admin.CertificateUsageRoutes(nil),
		serve: func(t *testing.T, group *system.Group) admin.RouteSet {
			store, logger := new(storetest.Store), slog.New(slog.DiscardHandler)
			node := nodetest.New(store, func(ids.Shard, *wire.Batch) error { return nil })
			door := owner.NewDoor(owner.Options{Env: node.Env, Logger: logger})
			door.Open(node)
			return admin.CertificateUsageRoutes(pki.NewWatch(pki.WatchOptions{
				Door: door, Local: store, State: store, Logger: logger, Trust: pki.New(pki.Options{Group: group, Env: catest.NewStore(t, group).Env}),
			}))
		},
		populate: func(*world, string) map[string]string { return map[string]string{"owner": "management"} },
	}
}

package admin_test

import (
	"context"
	"io"

	"dormouse/node/admin"
	"dormouse/node/service/recovery"
)

// nothingToRecover stands for a tenant. The tests of node/service/recovery have real devices.
type nothingToRecover struct{}

func (nothingToRecover) Recover(context.Context, *recovery.Request) (recovery.Result, error) {
	return recovery.Result{Devices: []recovery.Outcome{{ID: 7, Name: "meter", Status: recovery.Exists}}}, nil
}

func (nothingToRecover) RecoverHistory(context.Context, io.Reader, bool) (recovery.HistoryResult, error) {
	return recovery.HistoryResult{}, nil
}

func init() {
	features["RecoveryRoutes"] = statelessFeature(admin.RecoveryRoutes(func(string) recovery.Cluster { return nothingToRecover{} }))
}

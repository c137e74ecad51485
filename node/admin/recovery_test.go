package admin_test

import (
	"context"
	"io"

	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/service/recovery"
)

// nothingToRecover stands for a tenant. The tests of node/service/recovery have real devices.
type nothingToRecover struct{}

func (nothingToRecover) PlanRecovery(context.Context, *recovery.Request) (api.Plan, func(api.Consent) (recovery.Result, error), error) {
	result := recovery.Result{Devices: []recovery.Outcome{{ID: 7, Name: "meter", Status: recovery.Exists}}}
	return api.Plan{}, func(api.Consent) (recovery.Result, error) { return result, nil }, nil
}

func (nothingToRecover) RecoverHistory(context.Context, io.Reader, bool) (recovery.HistoryResult, error) {
	return recovery.HistoryResult{}, nil
}

func init() {
	features["RecoveryRoutes"] = statelessFeature(admin.RecoveryRoutes(func(string) admin.Recovery { return nothingToRecover{} }))
}

package admin_test

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/service/erasure"
)

// nothingErased is a cluster in which no device has data to erase.
type nothingErased struct{}

func (nothingErased) List(context.Context, string) (api.ErasureList, error) {
	return api.ErasureList{Erasures: []api.Erasure{}}, nil
}

func (nothingErased) Erase(ctx context.Context, id ids.Object, r api.ErasureRequest, audit api.ErasureAuditor) (api.ErasureResult, error) {
	err := audit(ctx, []api.ErasureEntry{{Device: id}}, func(context.Context) error { return nil })
	return api.ErasureResult{DeviceErasure: api.DeviceErasure{Until: r.Until}}, err
}

func (e nothingErased) EraseName(ctx context.Context, _ string, r api.ErasureRequest, audit api.ErasureAuditor) (api.ErasureResult, error) {
	return e.Erase(ctx, 0, r, audit)
}

func (nothingErased) Erasure(ids.Object) (api.DeviceErasure, error) { return api.DeviceErasure{}, nil }

func (nothingErased) Repeat(_ context.Context, all []api.Erasure, _ erasure.TenantCreation, _ api.ErasureAuditor) (api.RepeatedErasures, error) {
	return api.RepeatedErasures{Repeated: all}, nil
}

func init() {
	openWhenFull = append(openWhenFull, "POST /"+api.ErasureResource)
	features["ErasureRoutes"] = statelessFeature(admin.ErasureRoutes(func(string) admin.Eraser { return nothingErased{} }))
}

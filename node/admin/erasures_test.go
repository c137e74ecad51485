package admin_test

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/service/erasure"
)

// nothingErased is a cluster in which no device has data to erase.
type nothingErased struct{}

func (nothingErased) List(context.Context, string) (api.ErasureList, error) {
	return api.ErasureList{Erasures: []api.Erasure{}}, nil
}

func (nothingErased) PlanErasure(_ context.Context, id ids.Object, r api.ErasureRequest) (*erasure.Plan, error) {
	return &erasure.Plan{Targets: []platform.Target{api.DeviceTarget(id, "")}, Result: api.ErasureResult{Until: r.Until}}, nil
}

func (e nothingErased) PlanErasureOfName(ctx context.Context, _ string, r api.ErasureRequest) (*erasure.Plan, error) {
	return e.PlanErasure(ctx, 0, r)
}

func (nothingErased) Apply(ctx context.Context, p *erasure.Plan, audit api.ErasureAuditor) (api.ErasureResult, error) {
	id, _ := ids.ParseObject(p.Targets[0].ID)
	return p.Result, audit(ctx, []api.ErasureEntry{{Device: id}}, func(context.Context) error { return nil })
}

func (nothingErased) Erasure(ids.Object) (api.DeviceErasure, error) { return api.DeviceErasure{}, nil }

func (nothingErased) PlanRepetition(all []api.Erasure, _ erasure.TenantCreation) (*erasure.Repetition, error) {
	return &erasure.Repetition{Result: api.RepeatedErasures{Repeated: all}}, nil
}

func (nothingErased) Repeat(_ context.Context, p *erasure.Repetition, _ api.ErasureAuditor) (api.RepeatedErasures, error) {
	return p.Result, nil
}

func init() {
	openWhenFull = append(openWhenFull, "POST /"+api.ErasureResource)
	features["ErasureRoutes"] = statelessFeature(admin.ErasureRoutes(func(string) admin.Eraser { return nothingErased{} }))
}

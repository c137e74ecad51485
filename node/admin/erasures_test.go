package admin_test

import (
	"context"

	"dormouse/node/admin"
	"dormouse/node/api"
)

// nothingErased is a cluster in which no device has data to erase.
type nothingErased struct{}

func (nothingErased) List(context.Context, string) (api.ErasureList, error) {
	return api.ErasureList{Erasures: []api.Erasure{}}, nil
}

func init() {
	features["ErasureRoutes"] = statelessFeature(admin.ErasureRoutes(func(string) admin.Eraser { return nothingErased{} }))
}

package admin

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
)

// nowhere is a backend in which there is nothing and nothing can be made.
type nowhere struct{ api.Backend }

func (nowhere) CreateObject(context.Context, platform.ObjectChange, api.IdempotencyKey) (m platform.ManagedObject, err error) {
	return m, api.ErrConflict
}

func (nowhere) UpdateObject(context.Context, ids.Object, platform.ObjectChange) (m platform.ManagedObject, err error) {
	return m, api.ErrNotFound
}

func (nowhere) CreateOperation(context.Context, platform.NewOperation, api.IdempotencyKey, ...string) (o platform.Operation, err error) {
	return o, api.ErrUnprocessable
}

func (nowhere) UpdateOperation(context.Context, ids.Operation, platform.OperationChange) (o platform.Operation, err error) {
	return o, api.ErrNotFound
}

package admin

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/codec/provision"
	"dormouse/node/backend"
)

// This file keeps names of the first release for the programs that use them.

// Deprecated: use backend.Access.
type Access = backend.Access

// Deprecated: use backend.Backend.
type Backend = backend.Backend

// Deprecated: use backend.Binaries.
type Binaries = backend.Binaries

// Deprecated: use backend.Binary.
type Binary = backend.Binary

// Deprecated: use backend.Bulk.
type Bulk = backend.Bulk

// Deprecated: use backend.BulkFile.
type BulkFile = backend.BulkFile

// Deprecated: use backend.Cascade.
type Cascade = backend.Cascade

// Deprecated: use backend.Cluster.
type Cluster = backend.Cluster

// Deprecated: use backend.Condition.
type Condition = backend.Condition

// Deprecated: use backend.Control.
type Control = backend.Control

// Deprecated: use backend.Credentials.
type Credentials = backend.Credentials

// Deprecated: use backend.Devices.
type Devices = backend.Devices

// Deprecated: use backend.EventFilter.
type EventFilter = backend.EventFilter

// Deprecated: use backend.Events.
type Events = backend.Events

// Deprecated: use backend.Format.
type Format = backend.Format

// Deprecated: use backend.IdempotencyKey.
type IdempotencyKey = backend.IdempotencyKey

// Deprecated: use backend.Identity.
type Identity = backend.Identity

// Deprecated: use backend.Inventory.
type Inventory = backend.Inventory

// Deprecated: use backend.Node.
type Node = backend.Node

// Deprecated: use backend.OperationFilter.
type OperationFilter = backend.OperationFilter

// Deprecated: use backend.Page.
type Page = backend.Page

// Deprecated: use backend.Registration.
type Registration = backend.Registration

// Deprecated: use backend.Relations.
type Relations = backend.Relations

// Deprecated: use backend.ShardGroup.
type ShardGroup = backend.ShardGroup

// Deprecated: use backend.Tenants.
type Tenants = backend.Tenants

// Deprecated: use backend.Tokens.
type Tokens = backend.Tokens

// Deprecated: use backend.Upload.
type Upload = backend.Upload

// Deprecated: use backend.Users.
type Users = backend.Users

// Deprecated: use backend.List.
type List[T any] = backend.List[T]

// Deprecated: use backend.ErrBadRequest.
var ErrBadRequest = backend.ErrBadRequest

// Deprecated: use backend.ErrBusy.
var ErrBusy = backend.ErrBusy

// Deprecated: use backend.ErrConflict.
var ErrConflict = backend.ErrConflict

// Deprecated: use backend.ErrFull.
var ErrFull = backend.ErrFull

// Deprecated: use backend.ErrKeyReused.
var ErrKeyReused = backend.ErrKeyReused

// Deprecated: use backend.ErrLimit.
var ErrLimit = backend.ErrLimit

// Deprecated: use backend.ErrNotFound.
var ErrNotFound = backend.ErrNotFound

// Deprecated: use backend.ErrTooLarge.
var ErrTooLarge = backend.ErrTooLarge

// Deprecated: use backend.ErrUnknown.
var ErrUnknown = backend.ErrUnknown

// Deprecated: use backend.ErrUnprocessable.
var ErrUnprocessable = backend.ErrUnprocessable

// Deprecated: use backend.Describe.
func Describe(err error) (kind, sentence string) {
	return backend.Describe(err)
}

// Deprecated: use backend.Described.
func Described(kind, sentence string) (error, bool) {
	return backend.Described(kind, sentence)
}

// Deprecated: use backend.NewIdempotencyKey.
func NewIdempotencyKey(collection, key string, body []byte) backend.IdempotencyKey {
	return backend.NewIdempotencyKey(collection, key, body)
}

// Deprecated: use backend.Refuse.
func Refuse(kind error, format string, args ...any) error {
	return backend.Refuse(kind, format, args...)
}

// Deprecated: use backend.RefuseFaults.
func RefuseFaults(err error) error {
	return backend.RefuseFaults(err)
}

// Deprecated: use backend.Register.
func Register(ctx context.Context, b backend.Backend, d provision.Device) (ids.Object, error) {
	return backend.Register(ctx, b, d, backend.IdempotencyKey{})
}

// Deprecated: use backend.ResultsAddress.
func ResultsAddress(id ids.Operation) string {
	return backend.ResultsAddress(id)
}

// Deprecated: use backend.ShardName.
func ShardName(s ids.Shard) string {
	return backend.ShardName(s)
}

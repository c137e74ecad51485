// Package updates is the server's side of firmware and software updates. It has three parts:
//
//   - The repositories of packages, which are ordinary managed objects. The [Service] lists them, and checks and
//     completes each update that an operation requests.
//   - The holds, which keep the content of a file stored while an update needs it. Package node/service/images decides
//     when a hold ends.
//   - The [Host], which supplies images to the updates that the endpoints run (actors/firmware).
package updates

import (
	"context"
	"io"

	"golang.org/x/sync/singleflight"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/binaries"
	"dormouse/node/service/inventory"
)

// Inventory is what the Service needs of a tenant's managed objects and files. Package node/service/fleet implements
// and documents it.
type Inventory interface {
	Object(ctx context.Context, id ids.Object) (platform.ManagedObject, error)
	ObjectsOfType(ctx context.Context, objectType string, limit int) (api.List[platform.ManagedObject], error)
	Related(ctx context.Context, of ids.Object, r platform.Relation, p api.Page) (api.List[platform.ManagedObject], error)
	LockObject(ctx context.Context, id ids.Object) (locked context.Context, unlock func(), err error)

	Bytes(file ids.Object) (*binaries.Bytes, bool, error)
	StageContent(ctx context.Context, id ids.Object, from io.Reader) (binaries.Image, error)
}

// Service acts for one tenant. It is safe for concurrent use.
type Service struct {
	tenant string
	*shared
}

type shared struct {
	door        *owner.Door
	env         *endpoint.Env
	state       wire.Reader
	inventoryOf func(tenant string) Inventory

	repositoryReads singleflight.Group // keyed by repository and tenant
}

// New returns the service of the management tenant. The argument state must be able to read all shards.
func New(door *owner.Door, state wire.Reader, inventoryOf func(tenant string) Inventory) *Service {
	return &Service{shared: &shared{door: door, env: door.Env, state: state, inventoryOf: inventoryOf}}
}

// In implements owner.Service.
func (s *Service) In(tenant string) *Service { return &Service{tenant, s.shared} }

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.door, s.tenant }

func (s *Service) inventory() Inventory { return s.inventoryOf(s.tenant) }

func (s *Service) read() inventory.Reader { return inventory.Begin(s.env, s.state, s.tenant) }

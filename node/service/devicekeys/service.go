// Package devicekeys manages the keys of a selection of devices: it counts them by their state, rotates and retires them,
// and permits plain bootstraps. It implements credentials.RotationService.
//
// The search of devices selects, and a [Scan] then reads the keys on the leader of each shard. Each device's endpoint
// makes the change, by the rules of actors/keyring. Package node/service/credentials stores the keys, and finds them for
// handshakes.
package devicekeys

import (
	"context"

	"dormouse/actors/endpoint"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/inventory"
)

// Inventory is what the Service needs of a tenant's devices. Package node/service/fleet implements and documents it.
type Inventory interface {
	SearchKeys(ctx context.Context, s search.Search, q *Query) (Result, error)
	CreateOperation(ctx context.Context, n platform.NewOperation, once api.IdempotencyKey, consent ...string) (platform.Operation, error)
}

// Service acts for one tenant. It has no state of its own, and is safe for concurrent use.
type Service struct {
	tenant      string
	door        *owner.Door
	env         *endpoint.Env
	state       wire.Reader
	inventoryOf func(tenant string) Inventory
}

// New returns the service of the management tenant. The argument state must be able to read all shards.
func New(door *owner.Door, state wire.Reader, inventoryOf func(tenant string) Inventory) *Service {
	return &Service{door: door, env: door.Env, state: state, inventoryOf: inventoryOf}
}

// In implements owner.Service.
func (s *Service) In(tenant string) *Service {
	in := *s
	in.tenant = tenant
	return &in
}

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.door, s.tenant }

func (s *Service) inventory() Inventory { return s.inventoryOf(s.tenant) }

func (s *Service) read() inventory.Reader { return inventory.Begin(s.env, s.state, s.tenant) }

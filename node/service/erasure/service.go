// Package erasure removes what a device has reported and done before a time, and lists these erasures.
//
// An erasure first commits its cut-off (history.Cutoff), which from then on rejects older data from every writer.
package erasure

import (
	"context"

	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// Service erases the data of devices. A value acts for one tenant.
type Service struct {
	*shared
	tenant string
}

type shared struct {
	door  *owner.Door
	state endpoint.State
}

// New returns the service of the management tenant. state must be able to read all shards.
func New(door *owner.Door, state endpoint.State) *Service {
	return &Service{shared: &shared{door: door, state: state}}
}

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.door, s.tenant }

// In implements owner.Service. The tenant has its stored name.
func (s *Service) In(tenant string) *Service { return &Service{s.shared, tenant} }

var dropCutoffs = owner.NewVoid("dropCutoffs", owner.Again, (*Service).dropCutoffs)

// RemoveTenant deletes the cut-offs of a tenant, which is given by its stored name.
func (s *Service) RemoveTenant(ctx context.Context, tenant string) error {
	if s.door.Env.FormatLevel() < format.Eighth {
		return nil
	}
	_, err := owner.AskShards(s.door.Env.Shards, func(shard ids.Shard) (owner.Nothing, error) {
		return dropCutoffs.Call(ctx, s.In(tenant), owner.In(shard))
	})
	return err
}

func (s *Service) dropCutoffs(ctx context.Context, at owner.Here, _ *owner.InShard) error {
	if err := s.leaveToArchives(ctx, at); err != nil {
		return err
	}
	return at.DeletePrefix(ctx, s.door.Env.State, wire.ClassCutoff, wire.DeletionPrefix(s.tenant))
}

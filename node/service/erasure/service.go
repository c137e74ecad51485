// Package erasure removes what a device has reported and done before a time, and lists these erasures.
//
// An erasure first commits its audit entry, and then its cut-off (history.Cutoff), which from then on rejects older data
// from every writer. The cut-off's commit erases the device's small records (endpoint.Erase). A background job of the
// shard's leader erases the rest, and then marks the cut-off as finished. An erasure therefore survives the end of its
// request and of its node.
// docs/formats/erasure.md lists what happens to each class of records.
package erasure

import (
	"context"
	"sync"

	"dormouse/actors/history"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
	"dormouse/node/core/services"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/telemetry"
)

// Service erases the data of devices. A value acts for one tenant.
type Service struct {
	*shared
	tenant string
}

type shared struct {
	door      *owner.Door
	state     wire.Reader
	telemetry *telemetry.Service
	changes   *feed.Log
	runner    *owner.Runner
	removals  sync.Mutex // is held while the records of ofRemovedTenants are read and changed
}

// New returns the service of the management tenant. state must be able to read all shards.
func New(door *owner.Door, state wire.Reader, data *telemetry.Service, changes *feed.Log) *Service {
	s := &Service{shared: &shared{door: door, state: state, telemetry: data, changes: changes}}
	s.runner = door.NewRunner("cannot finish erasing the data of a device yet", s.finishAll)
	return s
}

// Run finishes erasures until ctx is done.
func (s *Service) Run(ctx context.Context) { s.runner.Run(ctx) }

// ChangeOwner is the services.Hook that continues an unfinished erasure in the tenant to which its device has moved.
func (s *Service) ChangeOwner(_ context.Context, at owner.Here, c services.Change, commit func(services.Write) error) error {
	err := commit(nil)
	if c.Kind == services.Move {
		cutoff, unread := history.ReadCutoff(s.door.Env.State, at.Shard(), c.To, c.Object)
		if unread != nil || cutoff.IsUnfinished {
			s.runner.Wake(at.Shard())
		}
	}
	return err
}

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.door, s.tenant }

// In implements owner.Service. The tenant has its stored name.
func (s *Service) In(tenant string) *Service { return &Service{s.shared, tenant} }

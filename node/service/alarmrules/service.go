// Package alarmrules stores and manages the alarm rules of tenants (docs/alarms.md). Package alarmrule
// contains the evaluation logic, and each device's state machine evaluates its own readings. This service
// does the remaining work:
//
//   - It stores the rules in the system group, which is replicated to every node, with their shelving periods
//     (alarm suppressions) and floods (mass outages of devices). Each node caches them in one snapshot per
//     tenant, called a book.
//   - The leader of each shard periodically scans its devices, which is called a sweep. It counts the devices
//     for each rule, and loads only those whose alarm state must change.
//   - One node per tenant detects floods, before alarms are raised for the individual silent devices.
package alarmrules

import (
	"context"
	"sync"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/util/parallel"
	"dormouse/node/core/owner"
	"dormouse/node/core/services"
	"dormouse/node/core/system"
	"dormouse/node/service/groups"
	"dormouse/node/service/selections"
	"dormouse/node/service/telemetry"
)

// Options holds the dependencies of a Service. Its function fields use tenant names in their stored form (see
// access.Stored).
type Options struct {
	Group      *system.Group
	Data       *telemetry.Service
	Tenants    func() ([]string, error)
	Selections *selections.Registry
	// FieldMeasurement returns the measurement that a decoder's field is stored as, or nil if there is
	// none. Alarm texts take their names and units from it.
	FieldMeasurement func(tenant, decoder, field string) *devicetype.Measurement
}

// Service manages the alarm rules of one tenant. Its methods may be called concurrently.
type Service struct {
	*shared
	tenant       string // the tenant's name as it appears in stored records
	skipsRecount bool
}

type shared struct {
	Options
	door    *owner.Door
	env     *endpoint.Env
	sweeper *owner.Runner
	use     *selections.Use
	shards  []shardState

	books   sync.Map   // maps a tenant to its *cachedBook
	reading sync.Mutex // held while rules are read, so that an older snapshot cannot replace a newer one
	all     system.Cache[library]

	shelving sync.Mutex // held from reading a rule's shelving periods until their commit
}

// New returns the alarm rule Service for the management tenant; use [Service.In] for other tenants. New also
// installs the callbacks through which devices get their alarm rules, so call it before any device is served.
func New(o Options) *Service {
	door, _ := o.Group.Door()
	s := &Service{shared: &shared{Options: o, door: door, env: door.Env, shards: make([]shardState, door.Env.Shards)}}
	s.sweeper = door.NewRunner("the background check of devices against alarm rules failed", s.sweep)
	s.use = s.declareSelections()
	s.env.AlarmRules = s.rulesInForce
	s.env.Groups = func(id ids.Object) ([]ids.Object, error) {
		return groups.Graph{State: s.env.State, Shards: s.env.Shards}.Related(id, platform.AssetParents)
	}
	return s
}

// Door returns the router for calls to shard leaders, and the service's tenant. It implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.door, s.tenant }

// In returns the Service for the given tenant. It implements owner.Service.
func (s *Service) In(tenant string) *Service { return &Service{shared: s.shared, tenant: tenant} }

// WithoutRecount returns the same service, except that a change does not wait for the rule's devices to be counted.
func (s *Service) WithoutRecount() *Service {
	return &Service{shared: s.shared, tenant: s.tenant, skipsRecount: true}
}

// Run performs the background work for alarm rules until ctx is done. It periodically scans the devices,
// and detects mass outages.
func (s *Service) Run(ctx context.Context) {
	parallel.Run(ctx, s.sweeper.Run, s.runTenantTasks)
}

// ForgetTenant drops the cached alarm rules of a tenant that has been removed.
func (s *Service) ForgetTenant(tenant string) { s.books.Delete(tenant) }

// ChangeOwner clears the alarms that rules have raised for a device before the device moves to another
// tenant. The old tenant therefore sees them cleared, and the new tenant does not inherit them. If a reading
// raises an alarm between this step and the move, the periodic scan of the devices clears that alarm later.
// The method is a services.Hook.
func (s *Service) ChangeOwner(ctx context.Context, at owner.Here, c services.Change, commit func(services.Write) error) error {
	if c.Kind == services.Move {
		err := at.Tell(context.WithoutCancel(ctx), c.Object.Endpoint(), func(reply func(error)) endpoint.Event { return &endpoint.LeaveRules{Reply: reply} })
		if err != nil {
			return err
		}
	}
	return commit(nil)
}

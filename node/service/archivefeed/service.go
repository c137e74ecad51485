// Package archivefeed is the server's side of `dormouse archive`. It tells a Parquet archive (package
// node/ops/parquetarchive) which days have changed and which readings must be removed, and supplies the readings of a day.
//
// The cluster does not know its archives. Each of them remembers for itself how far it has come.
package archivefeed

import (
	"context"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/service/telemetry"
)

// Options configures a Service.
type Options struct {
	Door      *owner.Door
	State     wire.Reader // reads any shard of devices, but not the system group
	Telemetry *telemetry.Service
	// Identity returns the fields ID and Restored of api.ArchiveCluster.
	Identity func() (cluster string, restored int64, err error)
}

// Service implements api.ArchiveFeed. Its methods may be called on any node.
type Service struct {
	o      Options
	expiry *owner.Runner
}

var _ api.ArchiveFeed = (*Service)(nil)

// New returns the service.
func New(o Options) *Service {
	s := &Service{o: o}
	s.expiry = o.Door.NewMaintenance(owner.Task{Name: "retraction-expiry", Every: 24 * time.Hour, Delay: time.Minute}, s.Expire)
	return s
}

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.o.Door, "" }

// In implements owner.Service. The service acts for the whole cluster.
func (s *Service) In(string) *Service { return s }

// Run deletes expired retractions in the shards that this node leads, until ctx is done.
func (s *Service) Run(ctx context.Context) { s.expiry.Run(ctx) }

// Cluster implements api.ArchiveFeed.
func (s *Service) Cluster(ctx context.Context) (api.ArchiveCluster, error) {
	c := api.ArchiveCluster{Now: time.Now().UnixMilli(), Tenants: []api.ArchiveTenant{{ID: access.Management}}}
	var err error
	c.ID, c.Restored, err = s.o.Identity()
	if err != nil {
		return c, err
	}
	others, err := tenantsForArchives.Call(ctx, s, tenantArgs{InShard: owner.In(ids.System)})
	c.Tenants = append(c.Tenants, others...)
	return c, err
}

// tenantArgs are the arguments of a call that asks the leader of the system group for the tenants. The replica of another
// node could lack a new tenant, whose retractions an archive would then drop.
type tenantArgs struct {
	owner.InShard
	ID string `json:"id,omitempty"` // empty for all tenants
}

var tenantsForArchives = owner.New("tenantsForArchives", owner.Again, (*Service).listTenants)

// listTenants returns the selected tenants, except for the management tenant.
func (s *Service) listTenants(ctx context.Context, _ owner.Here, a *tenantArgs) (all []api.ArchiveTenant, err error) {
	if err := s.o.Door.Barrier(ctx, ids.System); err != nil {
		return nil, err
	}
	var from, to []byte
	if a.ID != "" {
		from = access.TenantKey(a.ID)
		to = append(access.TenantKey(a.ID), 0)
	}
	err = wire.Walk(s.o.Door.Env.State, ids.System, wire.ClassTenant, from, to, false, func(key, value []byte) (bool, error) {
		t, err := access.ParseTenant(string(key), value)
		if t.ID != access.Management {
			all = append(all, api.ArchiveTenant{ID: t.ID, Created: t.Created.UnixMilli()})
		}
		return true, err
	})
	return all, err
}

// checkTenant returns an error unless the tenant exists, and is not a later one with the same ID.
func (s *Service) checkTenant(ctx context.Context, t api.ArchiveTenant) error {
	if t == (api.ArchiveTenant{ID: access.Management}) {
		return nil
	}
	found, err := tenantsForArchives.Call(ctx, s, tenantArgs{owner.In(ids.System), t.ID})
	if err != nil || slices.Contains(found, t) {
		return err
	}
	return api.Refuse(api.ErrNotFound, "There is no tenant %.64q that was created at the specified time.", t.ID)
}

// Periods implements api.ArchiveFeed.
func (s *Service) Periods(ctx context.Context, t api.ArchiveTenant) (api.ArchivePeriods, error) {
	if err := s.checkTenant(ctx, t); err != nil {
		return api.ArchivePeriods{}, err
	}
	return s.o.Telemetry.In(access.Stored(t.ID)).Periods(ctx)
}

// Days implements api.ArchiveFeed.
func (s *Service) Days(ctx context.Context, t api.ArchiveTenant, period series.Bucket) (api.ArchiveDays, error) {
	if err := s.checkTenant(ctx, t); err != nil {
		return api.ArchiveDays{}, err
	}
	return s.o.Telemetry.In(access.Stored(t.ID)).Days(ctx, period)
}

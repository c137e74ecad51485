// Package driver stores and runs campaigns, which roll out a change to many devices in waves. A campaign is a
// job (package jobs) with a plan (package campaign). It is stored in one shard, the tenant's home shard,
// whose leader runs it. Each device's progress is stored in that device's own shard.
//
// Three components run a campaign:
//
//   - [chores] selects the devices, enrolls them, and applies actions such as a stop to all of them.
//   - [judge] adds up the device counts of all shards, and decides whether to pause, open the next wave or
//     finish.
//   - rollout.Ledger permits devices to download and install, within the campaign's limits.
//
// Each device's state machine writes progress reports, which its shard merges into the campaign's device
// records, their index and their counts. docs/formats/campaigns.md describes the stored records.
package driver

import (
	"context"
	"sync"
	"sync/atomic"

	"dormouse/actors/campaign"
	"dormouse/actors/desired"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns/jobs"
	"dormouse/node/service/campaigns/rollout"
)

// CampaignOptions holds the dependencies that campaigns need in addition to those of plain bulk
// operations. The functions take a tenant's name as it appears in stored records.
type CampaignOptions struct {
	Fleet    func(tenant string) CampaignFleet
	Alarms   func(tenant string) api.AlarmRaiser
	Profiles Profiles
}

// CampaignFleet gives campaigns access to one tenant's devices, groups and files. Package node/service/fleet
// implements it.
type CampaignFleet interface {
	FindInShard(ctx context.Context, shard ids.Shard, s search.Search, p api.Page) (api.Found, error)
	GroupMembers(ctx context.Context, group ids.Object) (devices []ids.Object, others []platform.ManagedObject, err error)
	CampaignFacts(ctx context.Context, at owner.Here, devices []ids.Object, searches []search.Search) ([]rollout.Facts, error)
	JoinCampaign(ctx context.Context, at owner.Here, device ids.Object, n *platform.NewOperation, t campaign.Terms, check func() error) error
	DismissFromCampaign(ctx context.Context, at owner.Here, device ids.Object, campaign int64, d campaign.Dismissal) (takesPart bool, err error)
	Binary(ctx context.Context, id ids.Object) (api.Binary, error)
}

// Profiles provides the revisions of settings profiles. A revision is an immutable snapshot of a
// profile's values.
type Profiles interface {
	// Values returns the revision that p names, or the profile's current values if p names no revision.
	Values(tenant string, p rollout.Profile) (desired.Revision, error)
	// Revise returns the number of the revision that has the profile's current values, and stores that
	// revision if it is new. It returns an error if the profile cannot be applied as p requests. If by
	// is nil, Revise only validates and stores nothing.
	Revise(ctx context.Context, by *access.Principal, tenant string, p rollout.Profile) (revision int64, err error)
}

// Service runs the campaigns of one tenant, and implements the campaign methods that other nodes call.
type Service struct {
	*jobs.Store
	*node
}

// node holds the state that the Services of all tenants on a node share.
type node struct {
	o    CampaignOptions
	door *owner.Door

	mu     sync.Mutex         // guards judges and their ledgers
	judges map[jobName]*judge // the judges of the campaigns that this node runs

	asks      chan endpoint.PermitAsk
	forecasts forecastCache

	pauseUnknownUntil atomic.Int64 // Unix nanoseconds; see Campaigns.Paused
}

type jobName struct {
	tenant string
	id     int64
}

// New returns the campaign service for the store's tenant. Use In to get the service for another
// tenant.
func New(store *jobs.Store, o CampaignOptions) *Service {
	door, _ := store.Door()
	return &Service{store, &node{o: o, door: door, judges: map[jobName]*judge{}, asks: make(chan endpoint.PermitAsk, maxWaitingAsks)}}
}

// In implements owner.Service.
func (s *Service) In(tenant string) *Service { return &Service{s.Store.In(tenant), s.node} }

// Campaigns implements rollout.Service for one tenant.
type Campaigns struct{ s *Service }

var _ rollout.Service = Campaigns{}

// Campaigns returns the client-facing interface to the campaigns of the service's tenant.
func (s *Service) Campaigns() Campaigns { return Campaigns{s} }

func (s *Service) campaignFleet() CampaignFleet { return s.o.Fleet(s.Tenant) }

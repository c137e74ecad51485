package campaigns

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

// driver runs the campaigns of one tenant, and implements the campaign methods that other nodes call.
type driver struct {
	*Store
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

// newDriver returns the campaign service for the store's tenant. Use In to get the service for another
// tenant.
func newDriver(store *Store, o CampaignOptions) *driver {
	door, _ := store.Door()
	return &driver{store, &node{o: o, door: door, judges: map[jobName]*judge{}, asks: make(chan endpoint.PermitAsk, maxWaitingAsks)}}
}

// In implements owner.Service.
func (s *driver) In(tenant string) *driver { return &driver{s.Store.In(tenant), s.node} }

// Campaigns implements rollout.Service for one tenant.
type Campaigns struct{ s *driver }

var _ rollout.Service = Campaigns{}

// Campaigns returns the client-facing interface to the campaigns of the service's tenant.
func (s *driver) Campaigns() Campaigns { return Campaigns{s} }

func (s *driver) campaignFleet() CampaignFleet { return s.o.Fleet(s.Tenant) }

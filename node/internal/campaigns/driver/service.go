// Package driver stores campaigns and drives them. A campaign is a job (jobs) with a plan (campaign).
//
//	home shard                                 shard of a device
//	  chores: select, join, sweep ───────────▶ books: targets, their index and tally
//	  judge: stop rule, gate, end ◀── tally ──   ▲ reports
//	  ledger ──────────── permits ───────────▶ endpoint
//
// docs/formats/campaigns.md has its records.
package driver

import (
	"context"
	"sync"
	"sync/atomic"

	"dormouse/actors/access"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/words"
	"dormouse/internal/desired"
	"dormouse/internal/participant"
	"dormouse/node/backend"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/internal/campaigns/jobs"
	"dormouse/node/owner"
)

// CampaignOptions are what campaigns need beyond plain bulk operations. Tenants are named as in records.
type CampaignOptions struct {
	Fleet    func(tenant string) CampaignFleet
	Alarms   func(tenant string) backend.AlarmRaiser
	Profiles Profiles
}

// CampaignFleet is the devices of a tenant (node/fleet).
type CampaignFleet interface {
	GroupNames(ctx context.Context) (map[ids.Object]string, error)
	FindInShard(ctx context.Context, shard ids.Shard, s words.Search, p backend.Page) (backend.Found, error)
	GroupMembers(ctx context.Context, group ids.Object) (devices []ids.Object, others []platform.ManagedObject, err error)
	CampaignFacts(ctx context.Context, at owner.Here, devices []ids.Object, searches []words.Search) ([]campaign.Facts, error)
	JoinCampaign(ctx context.Context, at owner.Here, device ids.Object, n *platform.NewOperation, t participant.Terms, check func() error) error
	DismissFromCampaign(ctx context.Context, at owner.Here, device ids.Object, campaign int64, d participant.Dismissal) (takesPart bool, err error)
	Binary(ctx context.Context, id ids.Object) (backend.Binary, error)
}

// Profiles are the revisions of profiles.
type Profiles interface {
	// Values returns the revision that a plan names. Without one, it has the profile's present values.
	Values(tenant string, p campaign.Profile) (desired.Revision, error)
	// Revise returns the revision that has the profile's present values, and stores it if it is new.
	// It refuses a profile that cannot be kept so. With a nil principal it only checks.
	Revise(ctx context.Context, by *access.Principal, tenant string, p campaign.Profile) (revision int64, err error)
}

// Service drives the campaigns of one tenant, and has the methods that other nodes call.
type Service struct {
	*jobs.Store
	*node
}

// node is what the services of all tenants have in common.
type node struct {
	o    CampaignOptions
	door *owner.Door

	mu     sync.Mutex         // guards the judges, with their ledgers
	judges map[jobName]*judge // of the campaigns that this node drives

	asks      chan endpoint.PermitAsk
	forecasts forecastCache

	pauseUnknownUntil atomic.Int64 // Unix nanoseconds; see Campaigns.Paused
}

type jobName struct {
	tenant string
	id     int64
}

// New makes the service of the store's tenant.
func New(store *jobs.Store, o CampaignOptions) *Service {
	door, _ := store.Door()
	return &Service{store, &node{o: o, door: door, judges: map[jobName]*judge{}, asks: make(chan endpoint.PermitAsk, maxWaitingAsks)}}
}

// In implements owner.Service.
func (s *Service) In(tenant string) *Service { return &Service{s.Store.In(tenant), s.node} }

// Campaigns implements campaign.Service for one tenant.
type Campaigns struct{ s *Service }

var _ campaign.Service = Campaigns{}

// Campaigns returns those of the service's tenant.
func (s *Service) Campaigns() Campaigns { return Campaigns{s} }

func (s *Service) campaignFleet() CampaignFleet { return s.o.Fleet(s.Tenant) }

package schedules

import (
	"context"
	"sync/atomic"
	"time"

	"dormouse/codec/ids"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/definitions"
	"dormouse/node/service/selections"
)

// Users reads users and tenants from this node's replica of the system group. Package node/service/login implements it.
type Users interface {
	Self(by *access.Principal) (access.User, error)
	Tenant(by *access.Principal, id string) (access.Tenant, error)
	CheckGrants(*access.User) error
}

// Options holds the dependencies of a Service. All fields are required. The functions name tenants in their stored form
// (see access.Stored).
type Options struct {
	Group      *system.Group
	Bulk       *campaigns.Service
	Users      Users
	Selections *selections.Registry
	Tenants    func() ([]string, error)
	Suspended  func() map[string]bool
}

// Service manages and runs the schedules of all tenants. Its methods are safe for concurrent use.
type Service struct {
	*definitions.Collection[record, Change, Schedule]
	o      Options
	door   *owner.Door
	runner *owner.Runner
	// byHome holds the schedules of all tenants by their home shards, as they were at most watchEvery ago.
	byHome atomic.Pointer[map[ids.Shard][]definition]
}

type definition = definitions.Entry[record]

// New returns a Service. It starts no run on schedule until Run is called.
func New(o Options) *Service {
	s := &Service{o: o}
	s.door, _ = o.Bulk.Door()
	s.Collection = Kind.Open(o.Group, o.Selections, definitions.Rules[record, Change, Schedule]{Edit: s.edit, Check: s.check, Show: s.show})
	s.runner = s.door.NewRunner("cannot yet start or record the runs of schedules that are due", s.runDue)
	return s
}

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.door, "" }

// In implements owner.Service. It returns s itself, because one instance serves all tenants.
func (s *Service) In(string) *Service { return s }

// System implements system.Service.
func (s *Service) System() *system.Group { return s.o.Group }

func (s *Service) now() time.Time {
	return s.door.Env.ScheduleTime(time.Now()).UTC().Truncate(time.Millisecond)
}

func (s *Service) bulk(tenant string) *campaigns.Service { return s.o.Bulk.In(access.Stored(tenant)) }

// historyOf returns the history of a schedule for reading on any node.
func (s *Service) historyOf(d *definition) history {
	jobs := s.bulk(d.Tenant).Store()
	return history{jobs, jobs.State, d.Record.ID}
}

// localHistory returns the history of a schedule for the leader of its home shard.
func (s *Service) localHistory(tenant string, id int64) history {
	return history{s.bulk(tenant).Store(), s.door.Env.State, id}
}

// RemoveTenant deletes the progress and the runs of a tenant's schedules. It takes the stored form of the tenant's name.
func (s *Service) RemoveTenant(ctx context.Context, tenant string) error {
	return dropHistories.Do(ctx, s, s.addressOf(access.Named(tenant), ""))
}

package login

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"dormouse/actors/nodeenv"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

// Options of a Service. Zero values are the defaults.
type Options struct {
	Group *system.Group // required
	Log   *slog.Logger
	// Cost of a new password's hash; access.DefaultCost.
	Cost access.Cost
	// Hashing bounds the passwords that are hashed at a time, each in Cost.Memory; 2.
	Hashing int
	// AuditFor is how long audit entries are kept; 400 days.
	AuditFor time.Duration
	// Bearer verifies bearer tokens of others; nil: there are none.
	Bearer Verifier
	// SettingsForTenant returns the node's flags that admit people or devices to a tenant. It may be nil.
	SettingsForTenant func(id string) []string
	// ClearTenantName deletes what a removed tenant has left under an ID. It is called at the
	// leader of the system group before a tenant gets that ID; it may be nil.
	ClearTenantName func(ctx context.Context, id string) error
	// Sealer returns what encrypts the secrets of second factors; without it, nobody can enrol.
	Sealer func() nodeenv.Sealer
	// StoredIndex returns the position of this node's replica in the log of the system group. It is nil for a node
	// without a cluster, whose records are always current.
	StoredIndex func(context.Context) (uint64, error)
	// SignOn holds this node's settings for single sign-on.
	SignOn SignOn
	// PublicHost is the host name under which people know the installation, or "".
	PublicHost string
	// Now is the clock; time.Now.
	Now func() time.Time
}

// Verifier says whose a bearer token is that this server did not make (OpenID
// Connect, say). The user must exist: his roles are those of his record.
// access.ErrUnauthorized refuses, and may be wrapped with a reason for the log;
// another error is a failure of the verifier.
type Verifier interface {
	Verify(ctx context.Context, token access.Secret, now time.Time) (tenant, user string, err error)
}

// Bounds of what is stored.
const (
	MaxTenants       = 4096
	MaxUsers         = 10_000 // of a tenant
	MaxTokens        = 32     // of a user
	MaxTokensTenant  = 1024   // of a tenant: they go in one batch with it
	MaxTokenLifetime = 366 * 24 * time.Hour
	MaxLocks         = 1 << 16
)

// Service is the logins and what they lead to. Its methods may be called
// concurrently.
type Service struct {
	o      Options
	group  *system.Group
	decoy  access.Secret
	hasher hasher

	started time.Time

	refusals *rate.Limiter

	deeds      chan access.Deed // of Record, for Keep
	hasStopped atomic.Bool      // Keep no longer waits for deeds

	upkeep loginUpkeep

	catchUps rounds

	creating sync.Mutex // held from clearing the ID of a new tenant to its commit

	mu       sync.Mutex       // guards what follows; held for a look only
	verified *access.Verified // passwords
	known    *access.Verified // who was let in from where
	rescues  *access.Verified // the runs whose code this node has checked by itself
	limiter  *access.Limiter
	flights  map[access.Proof]*flight
	buckets  map[string]*access.Bucket // by tenant, of which there are at most MaxTenants
	sharing  access.Bucket
	locks    int // records of class lock, as far as the leader counted
}

// New makes the service. The store must be there when its first method is called.
func New(o Options) *Service {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Cost == (access.Cost{}) {
		o.Cost = access.DefaultCost
	}
	o.Hashing = cmp.Or(o.Hashing, 2)
	o.AuditFor = cmp.Or(o.AuditFor, 400*24*time.Hour)
	if o.Now == nil {
		o.Now = time.Now
	}
	return &Service{
		o: o, group: o.Group, hasher: newHasher(o.Hashing), deeds: make(chan access.Deed, maxDeeds), refusals: newRefusalLimiter(),
		verified: access.NewVerified(random[[32]byte](), access.VerifiedFor, access.MaxVerified),
		known:    access.NewVerified(random[[32]byte](), access.KnownFor, access.MaxVerified), limiter: access.NewLimiter(access.MaxSubjects),
		flights: map[access.Proof]*flight{}, buckets: map[string]*access.Bucket{},
		rescues: access.NewVerified(random[[32]byte](), rescueTime, access.MaxVerified), upkeep: newLoginUpkeep(),
		decoy: access.Decoy(random[[48]byte](), o.Cost), started: o.Now(),
	}
}

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.group.Door() }

// In implements owner.Service: the service is that of all tenants.
func (s *Service) In(string) *Service { return s }

// System implements system.Service.
func (s *Service) System() *system.Group { return s.group }

// random is random bytes. crypto/rand does not fail.
func random[T [16]byte | [32]byte | [48]byte | uint64]() (v T) {
	if _, err := binary.Decode(randomBytes(binary.Size(v)), binary.BigEndian, &v); err != nil {
		panic(err) // the sizes are those of v
	}
	return v
}

func randomBytes(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b)
	return b
}

package credentials

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/util/msgcode"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/core/owner"
)

// Reservation is what Reserve made.
type Reservation struct {
	// Fresh: nothing was the endpoint's before, neither the identity nor a
	// reservation.
	Fresh bool      `json:"fresh,omitempty"`
	Until time.Time `json:"until"` // when it runs out; it names the reservation
}

// Store is the credentials of all endpoints, at any node. The methods may be called
// concurrently.
type Store struct {
	*common
	tenant string // whose credentials Add, Remove, Get and List see, as records name it
}

// common is what the stores of all tenants share.
type common struct {
	env    *endpoint.Env
	state  wire.Reader // of all shards; env.State is what is here
	door   *owner.Door
	logger *slog.Logger

	lastDecoy atomic.Pointer[decoy]

	mu     sync.Mutex // guards what follows; held for a look only
	busy   map[ids.Endpoint]struct{}
	tables []keyring.ClaimTable // by shard
}

var _ api.Credentials = (*Store)(nil)

// New joins the credentials to the owners of shards. state reads all shards, wherever they
// are. env.Seal must be set when the first method is called.
func New(env *endpoint.Env, state wire.Reader, door *owner.Door, logger *slog.Logger) *Store {
	return &Store{common: &common{
		env: env, state: state, door: door, logger: logger, tables: make([]keyring.ClaimTable, env.Shards), busy: map[ids.Endpoint]struct{}{},
	}}
}

// In is the credentials as a tenant sees them, by the name that records have for it:
// "" is management, which New means.
func (s *Store) In(tenant string) *Store { return &Store{s.common, tenant} }

// Door implements owner.Service.
func (s *Store) Door() (*owner.Door, string) { return s.door, s.tenant }

// errEntered says that another change of the endpoint is under way here.
var errEntered = errors.New("another request is changing the endpoint")

// enter keeps the changes of one endpoint apart: a second one meanwhile is
// ErrBusy. There are no more than requests at work.
func (s *Store) enter(name string) (leave func(), err error) {
	e := s.env.Key.Endpoint(name)
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, found := s.busy[e]; found {
		return nil, fmt.Errorf("%w (%w)", api.Refuse(api.ErrBusy, "The credentials of %s %q are currently being changed. Try again.", platform.Field("endpointId"), name), errEntered)
	}
	s.busy[e] = struct{}{}
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.busy, e)
	}, nil
}

// record is what is committed of the credentials of an endpoint of the tenant.
func (s *Store) record(name string) (c endpoint.Credentials, found bool, err error) {
	c, found, err = s.recordOf(s.state, s.env.Key.Endpoint(name))
	if c.Endpoint != name || c.Tenant != s.tenant || c.Mode != "" { // of another name with the same hash, another tenant's, or a key pair
		return endpoint.Credentials{}, false, err
	}
	return c, found, err
}

func (s *Store) recordOf(state wire.Reader, e ids.Endpoint) (c endpoint.Credentials, found bool, err error) {
	value, found, err := state.Get(s.env.Shards.Of(e), wire.ClassCredentials, wire.EndpointKey(e), nil)
	if err == nil && found {
		c, err = endpoint.ParseCredentials(value)
	}
	if err != nil {
		return endpoint.Credentials{}, false, fmt.Errorf("cannot read the credentials of endpoint %016x: %w", uint64(e), err)
	}
	return c, found, nil
}

// provisionOf is what is committed of an endpoint's registration by its operator.
func (s *Store) provisionOf(state wire.Reader, e ids.Endpoint) (p endpoint.Provision, found bool, err error) {
	value, found, err := state.Get(s.env.Shards.Of(e), wire.ClassProvision, wire.EndpointKey(e), nil)
	if err == nil && found {
		p, err = endpoint.ParseProvision(value)
	}
	if err != nil {
		return endpoint.Provision{}, false, fmt.Errorf("cannot read the device configuration of endpoint %016x: %w", uint64(e), err)
	}
	return p, found, nil
}

// claim is what is committed of the claim at an identity's hash, zero for none.
func (s *Store) claim(i ids.Identity) (keyring.Claim, error) { return s.claimIn(s.state, i) }

func (s *Store) claimIn(state wire.Reader, i ids.Identity) (c keyring.Claim, err error) {
	value, found, err := state.Get(s.env.Shards.OfIdentity(i), wire.ClassClaim, wire.ClaimKey(i), nil)
	if err == nil && found {
		c, err = keyring.ParseClaim(value)
	}
	if err != nil {
		return keyring.Claim{}, fmt.Errorf("cannot read the reservation of identity %016x: %w", uint64(i), err)
	}
	return c, nil
}

// has says that the endpoint of a claim, whosever it is, has the identity: for one of
// its connections, or for the notice of an older key.
func (s *Store) has(c keyring.Claim) (bool, error) {
	if c.IsZero() {
		return false, nil
	}
	e := s.env.Key.Endpoint(c.Endpoint)
	state := listing.Request(s.state)
	held, found, err := s.recordOf(state, e)
	if err != nil || found && held.Endpoint == c.Endpoint && slices.Contains(held.Identities(), c.Identity) {
		return err == nil, err
	}
	said, found, err := s.provisionOf(state, e)
	return found && said.Device.Endpoint == c.Endpoint && slices.Contains(endpoint.Identities(&said.Device), c.Identity), err
}

// Get implements api.Credentials.
func (s *Store) Get(_ context.Context, name string) (api.DescribedCredentials, error) {
	c, found, err := s.record(name)
	if err == nil && !found {
		err = none(name)
	}
	return s.describe(&c), err
}

func (s *Store) describe(c *endpoint.Credentials) api.DescribedCredentials {
	described := api.DescribedCredentials{Credentials: show(c)}
	if c.HasPreSharedKey() {
		ring := c.Ring()
		described.Rotation = DescribeRotation(ring, s.env.AwaitsBackup(&ring))
	}
	return described
}

func show(c *endpoint.Credentials) platform.Credentials {
	return platform.Credentials{Endpoint: c.Endpoint, Identity: c.Identity, Updated: c.Changed}
}

func none(name string) error {
	return api.Refuse(api.ErrNotFound, "%v", msgcode.RejectValue("endpointId", name, "has no credentials"))
}

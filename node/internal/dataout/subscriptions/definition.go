package subscriptions

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"time"

	"dormouse/actors/access"
	"dormouse/internal/changelog"
	"dormouse/node/backend"
	"dormouse/node/internal/dataout/feed"
	"dormouse/node/internal/dataout/target"
	"dormouse/node/system"
)

// Bounds of definitions.
const (
	maxSubscriptions = 16        // of a tenant
	maxRateLimit     = 1_000_000 // messages a second
)

// record is the stored JSON of a subscription (docs/formats/subscriptions.md).
type record struct {
	ID      uint64          `json:"id,string"` // random, so a name that is used again has another one
	Created time.Time       `json:"created"`
	Kinds   changelog.Kinds `json:"kinds"`
	// FormerKinds were taken out of Kinds. Dead letters and recent messages may still be of them.
	FormerKinds changelog.Kinds `json:"formerKinds,omitempty"`
	Filter      string          `json:"filter,omitempty"`
	Target      target.Config   `json:"target"`            // without secrets
	Sealed      []byte          `json:"sealed,omitempty"`  // the JSON of target.Secrets
	SecretNames []string        `json:"secrets,omitempty"` // of those in Sealed
	RateLimit   int             `json:"rateLimit,omitempty"`
	PauseReason string          `json:"paused,omitempty"`   // "" while it is not paused
	RewoundTo   time.Time       `json:"rewoundTo,omitzero"` // for the audit
	// CommandSession names the session for commands at the broker. It is random, and new whenever
	// commands are turned on or come from elsewhere: what waits in an older session never runs.
	CommandSession uint32 `json:"commandSession,omitempty"`
}

var kind = system.NewKind("subscription", access.TenantAdmin, maxSubscriptions, (*record).check).Showing((*record).auditView)

func (r *record) check() error {
	switch _, err := feed.ParseFilter(r.Filter); {
	case r.Kinds == 0:
		return fmt.Errorf("kinds: at least one of %s is needed", changelog.AllKinds)
	case err != nil:
		return fmt.Errorf("filter: %w", err)
	case r.RateLimit < 0 || r.RateLimit > maxRateLimit:
		return fmt.Errorf("rateLimit: it must be from 1 to %d messages a second, or 0 for no limit", maxRateLimit)
	case len(r.Target.Names()) > 0:
		return errors.New("target: a secret is not sealed")
	}
	return nil
}

// auditView leaves out the sealed secrets, and the long text of certificates.
func (r *record) auditView() any {
	to := r.Target
	to.URL = auditURL(&to)
	for _, pem := range []*string{&to.CA, &to.Certificate} {
		if *pem != "" {
			*pem = fmt.Sprintf("%d bytes", len(*pem))
		}
	}
	return struct {
		Kinds     []string      `json:"kinds"`
		Filter    string        `json:"filter,omitempty"`
		Target    target.Config `json:"target"`
		Secrets   []string      `json:"secrets,omitempty"`
		RateLimit int           `json:"rateLimit,omitempty"`
		Paused    string        `json:"paused,omitempty"`
		RewoundTo time.Time     `json:"rewoundTo,omitzero"`
	}{r.Kinds.Names(), r.Filter, to, r.SecretNames, r.RateLimit, r.PauseReason, r.RewoundTo}
}

// auditURL hides the path and the query of a webhook, which are the secret of many receivers.
func auditURL(c *target.Config) string {
	if u, err := url.Parse(c.URL); c.Type == "webhook" && err == nil && (len(u.Path) > 1 || u.RawQuery != "") {
		return u.Scheme + "://" + u.Host + "/…"
	}
	return c.URL
}

// definition is a subscription of a tenant, which is named as in records.
type definition struct {
	system.Defined[record]
	tenant string
}

func (d *definition) reader() feed.Reader {
	return feed.Reader{Tenant: d.tenant, ID: d.Record.ID, Service: changelog.Subscriptions}
}

func (d *definition) present() Subscription {
	r := &d.Record
	return Subscription{
		Name: d.Name, ID: strconv.FormatUint(r.ID, 10), Kinds: r.Kinds.Names(), Filter: r.Filter, Target: r.Target,
		Secrets: append([]string{}, r.SecretNames...), RateLimit: r.RateLimit, Paused: r.PauseReason != "",
	}
}

var validName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

func checkName(name string) error {
	if !validName.MatchString(name) {
		return backend.Refuse(backend.ErrUnprocessable, "name: %.80q is not 1 to 64 of A-Z a-z 0-9 . _ - with a letter or digit first.", name)
	}
	return nil
}

// find returns a subscription as this node has it, or backend.ErrNotFound.
func (s *shared) find(tenant, name string) (definition, error) {
	d, found, err := kind.Get(s.o.Group, access.Named(tenant), name)
	if err == nil && !found {
		err = backend.Refuse(backend.ErrNotFound, "There is no subscription %.80q.", name)
	}
	return definition{d, tenant}, err
}

// findFor is find for a user who must be allowed to read the subscription's kinds.
func (s *shared) findFor(by *access.Principal, name string) (definition, error) {
	d, err := s.find(access.Stored(by.Tenant), name)
	if err == nil {
		err = by.Must(access.TenantAdmin | feed.ReadPermissions(d.Record.Kinds))
	}
	return d, err
}

// definitionsOf lists a tenant's subscriptions by name.
func (s *shared) definitionsOf(tenant string) ([]definition, error) {
	stored, err := kind.List(s.o.Group, access.Named(tenant), "", maxSubscriptions)
	list := make([]definition, len(stored))
	for i, d := range stored {
		list[i] = definition{d, tenant}
	}
	return list, err
}

// allDefinitions lists the subscriptions of all tenants.
func (s *shared) allDefinitions() (all []definition, err error) {
	tenants, err := s.o.Tenants()
	for i := 0; i < len(tenants) && err == nil; i++ {
		var list []definition
		list, err = s.definitionsOf(tenants[i])
		all = append(all, list...)
	}
	return all, err
}

// PauseRestored returns a record of wire.ClassDefinition with its subscription paused, or nil if it
// is no running subscription. Otherwise a restored copy of a cluster would publish to production.
func PauseRestored(key, value []byte) ([]byte, error) {
	return kind.Rewrite(key, value, func(r *record) bool {
		if r.PauseReason != "" {
			return false
		}
		r.PauseReason = "the server was restored from a backup"
		return true
	})
}

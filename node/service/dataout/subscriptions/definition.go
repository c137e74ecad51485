package subscriptions

import (
	"fmt"
	"net/url"
	"strconv"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/format"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/msgcode"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/target"
	"dormouse/node/service/selections"
)

// These constants limit the subscriptions that a tenant can define.
const (
	maxSubscriptions = 256       // per tenant
	maxBeforeNinth   = 16        // per tenant, below format level 9
	maxRateLimit     = 1_000_000 // messages per second
)

// record is the definition of a subscription as it is stored in JSON (docs/formats/subscriptions.md).
type record struct {
	ID      uint64          `json:"id,string"` // random, so a subscription that reuses a name gets a different ID
	Created time.Time       `json:"created"`
	Kinds   changelog.Kinds `json:"kinds"`
	// FormerKinds are the kinds of changes that have been removed from Kinds. Dead letters and recent
	// messages may still have these kinds.
	FormerKinds changelog.Kinds `json:"formerKinds,omitempty"`
	Filter      string          `json:"filter,omitempty"`
	Target      target.Config   `json:"target"`            // without secrets
	Sealed      []byte          `json:"sealed,omitempty"`  // target.Secrets as encrypted JSON
	SecretNames []string        `json:"secrets,omitempty"` // names of the secrets in Sealed
	RateLimit   int             `json:"rateLimit,omitempty"`
	PauseReason string          `json:"paused,omitempty"`    // empty unless the subscription is paused
	PauseCode   msgcode.Code    `json:"pauseCode,omitempty"` // releases before 0.5.0 stored only PauseReason
	RewoundTo   time.Time       `json:"rewoundTo,omitzero"`  // time of the last rewind's destination, for the audit log
	// CommandSession identifies the MQTT session in which the broker queues commands. It gets a new
	// random value whenever commands are enabled or their broker or topic changes, so that commands
	// queued in an older session never run.
	CommandSession uint32 `json:"commandSession,omitempty"`

	// These fields are stored from format level 9 on.
	feed.Choice
	Selections    search.Selections  `json:"selections,omitempty"`
	RemovedGroups search.BoundGroups `json:"removedGroups,omitempty"` // see record.findRemovedGroups
	Stops         []feed.Stop        `json:"stops,omitempty"`
}

var kind = system.NewKind("subscription", access.TenantAdmin, maxSubscriptions, (*record).check).Showing((*record).auditView).
	Sealing(system.RedactHTTPPath).LimitedBefore(format.Ninth, maxBeforeNinth).WithSealedFields(sealedFields).
	PausedByRestore(system.Pause{
		Counter: "subscriptionsPaused", Summary: "Subscriptions: %s paused; you can continue each with dormouse subscriptions resume",
	}, (*record).pauseAfterRestore)

// check validates the kinds, the filter and the rate limit of a subscription, and verifies that its
// target contains no unencrypted secret.
func (r *record) check() error {
	switch _, err := feed.ParseFilter(r.Filter); {
	case r.Kinds == 0:
		return platform.Messagef("%s: must include at least one of %s", platform.Field("kinds"), changelog.AllKinds)
	case err != nil:
		return platform.Messagef("%s: %w", platform.Field("filter"), err)
	case r.RateLimit < 0 || r.RateLimit > maxRateLimit:
		return platform.Messagef("%s: must be from 1 to %d messages per second, or 0 for no limit", platform.Field("rateLimit"), maxRateLimit)
	case len(r.Target.Names()) > 0:
		return platform.Messagef("%s: cannot be stored because it contains an unencrypted secret", platform.Field("target"))
	}
	return nil
}

// auditView returns the subscription as the audit log records it, without the encrypted secrets and
// with each certificate replaced by its size.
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
		PauseCode msgcode.Code  `json:"pauseCode,omitempty"`
		RewoundTo time.Time     `json:"rewoundTo,omitzero"`
		feed.Choice
	}{r.Kinds.Names(), r.Filter, to, r.SecretNames, r.RateLimit, r.PauseReason, r.PauseCode, r.RewoundTo, r.Choice}
}

// auditURL returns a target's URL for the audit log. It redacts the path and the query of a webhook
// URL, because many receivers use them as a secret.
func auditURL(c *target.Config) string {
	if u, err := url.Parse(c.URL); c.Type == "webhook" && err == nil && (len(u.Path) > 1 || u.RawQuery != "") {
		return u.Scheme + "://" + u.Host + "/…"
	}
	return c.URL
}

// definition is a stored subscription together with its tenant. The tenant is given in its stored form
// (see access.Stored).
type definition struct {
	system.Defined[record]
	tenant string
}

func (d *definition) reader() feed.Reader {
	return feed.Reader{Tenant: d.tenant, ID: d.Record.ID, Service: changelog.Subscriptions}
}

func (d *definition) present(b *selections.Binder) Subscription {
	r := &d.Record
	return Subscription{
		Name: d.Name, ID: strconv.FormatUint(r.ID, 10), Kinds: r.Kinds.Names(), Filter: r.Filter, Target: r.Target,
		Secrets: append([]string{}, r.SecretNames...), RateLimit: r.RateLimit, Paused: r.PauseReason != "",
		Selection: r.showSelection(b), IncludeUnknown: r.IncludeUnknown, Attributes: r.Attributes,
	}
}

// find returns a tenant's subscription from this node's copy of the system group. It returns
// api.ErrNotFound if there is no subscription with that name.
func (s *shared) find(tenant, name string) (definition, error) {
	d, err := kind.Find(s.o.Group, access.Named(tenant), name, "The subscription %.80q does not exist.")
	return definition{d, tenant}, err
}

// findFor returns the named subscription of a user's tenant. It returns an error unless the user is a
// tenant administrator who may read all kinds of changes that the subscription forwards.
func (s *shared) findFor(by *access.Principal, name string) (definition, error) {
	d, err := s.find(access.Stored(by.Tenant), name)
	if err == nil {
		err = by.Must(access.TenantAdmin | d.Record.readPermissions())
	}
	return d, err
}

// definitionsOf returns a tenant's subscriptions, sorted by name.
func (s *shared) definitionsOf(tenant string) ([]definition, error) {
	stored, err := kind.List(s.o.Group, access.Named(tenant), "", maxSubscriptions)
	list := make([]definition, len(stored))
	for i, d := range stored {
		list[i] = definition{d, tenant}
	}
	return list, err
}

// allDefinitions returns the subscriptions of all tenants.
func (s *shared) allDefinitions() (all []definition, err error) {
	tenants, err := s.o.Tenants()
	if err != nil {
		return all, err
	}
	for _, tenant := range tenants {
		list, err := s.definitionsOf(tenant)
		all = append(all, list...)
		if err != nil {
			return all, err
		}
	}
	return all, nil
}

func (r *record) pauseAfterRestore() bool {
	if r.PauseReason != "" {
		return false
	}
	r.PauseReason = "the server was restored from a backup"
	return true
}

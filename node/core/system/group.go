package system

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// Store provides access to this node's replica of the system group. A node implements it with
// persistence/store and cluster/shards.
type Store interface {
	wire.Reader
	// Lead returns the current Raft term if this node leads the system group and has applied all
	// committed entries. Otherwise leads is false.
	Lead() (term uint64, leads bool)
	// Propose commits a batch, unless the given Raft term has ended. It calls done once: with nil when
	// the batch has been applied on this node, with ErrElsewhere if the batch will never be applied,
	// and with api.ErrUnknown if only the new leader knows the outcome.
	Propose(term uint64, b *wire.Batch, done func(error))
}

// Options configure a Group. An optional field that is zero gets its default value.
type Options struct {
	Store Store       // required
	Door  *owner.Door // required
	// AuditMost is the maximum number of audit entries per tenant. The oldest entries are deleted when
	// a log is full. The default is 100,000.
	AuditMost int
	// Now returns the current time. The default is time.Now.
	Now func() time.Time
}

// Group gives access to the records of the system group. Its methods may be called concurrently.
type Group struct {
	o       Options
	turns   chan struct{} // a lock that is held during a transaction (see Turn)
	waiting chan struct{} // a semaphore that limits the number of callers waiting for the lock
	// pruned maps a tenant to the key at which its full audit log began when the log was last pruned. A
	// scan that starts at this key avoids stepping over all ranges that were deleted earlier. The map
	// is accessed only within a transaction.
	pruned map[string][]byte
}

// New returns a Group with the given options. A node must have only one Group.
func New(o Options) *Group {
	o.AuditMost = cmp.Or(o.AuditMost, 100_000)
	if o.Now == nil {
		o.Now = time.Now
	}
	return &Group{o, make(chan struct{}, 1), make(chan struct{}, maxWaiting), map[string][]byte{}}
}

// Door implements owner.Service. It returns the request router that sends calls to the system group's
// leader, and an empty tenant name.
func (g *Group) Door() (*owner.Door, string) { return g.o.Door, "" }

// In implements owner.Service. It returns g itself, because all tenants share the system group.
func (g *Group) In(string) *Group { return g }

// System implements Service.
func (g *Group) System() *Group { return g }

// ErrElsewhere means that another node leads the system group, and that nothing was done. It wraps
// endpoint.ErrElsewhere, which makes the caller forward the request.
var ErrElsewhere = fmt.Errorf("the system group is led by another node: %w", endpoint.ErrElsewhere)

// Elsewhere returns an error that wraps ErrElsewhere and carries a message that asks API clients to try
// again.
func Elsewhere() error {
	return fmt.Errorf("%w (%w)", api.Refuse(api.ErrBusy, "The cluster currently has no leader for users and settings. Try again."), ErrElsewhere)
}

// Refusal converts an access.ErrInvalid to the API error api.ErrUnprocessable. It returns other
// errors unchanged.
func Refusal(err error) error {
	if errors.Is(err, access.ErrInvalid) {
		return api.Refuse(api.ErrUnprocessable, "%v.", err)
	}
	return err
}

// Get reads a record from this node's replica of the system group. found is false if the record does
// not exist.
func (g *Group) Get(class wire.Class, key []byte) (value []byte, found bool, err error) {
	value, found, err = g.o.Store.Get(ids.System, class, key, nil)
	if err != nil {
		err = fmt.Errorf("cannot read a record of class %q: %w", class, err)
	}
	return value, found, err
}

// Scan calls f for each record of the system group whose key begins with prefix. The argument from sets the
// starting point: a forward scan starts at that key, and a reverse scan just below it. If it is empty, the
// scan covers the whole prefix. The scan stops when f returns false or an error.
func (g *Group) Scan(class wire.Class, prefix, from []byte, reverse bool, f func(key, value []byte) (more bool, err error)) error {
	end := wire.PrefixEnd(prefix)
	if len(from) == 0 {
		from = prefix
	} else if reverse {
		from, end = prefix, from
	}
	err := wire.Walk(g.o.Store, ids.System, class, from, end, reverse, f)
	if err != nil {
		return fmt.Errorf("cannot scan the records of class %q: %w", class, err)
	}
	return nil
}

// Count returns the number of records of a class whose key begins with prefix.
func (g *Group) Count(class wire.Class, prefix []byte) (n int, err error) {
	err = g.Scan(class, prefix, nil, false, func(_, _ []byte) (bool, error) { n++; return true, nil })
	return n, err
}

// Page calls f for up to limit records whose key begins with prefix, in key order. The argument after is the
// last key of the previous page, or empty for the first page.
func (g *Group) Page(class wire.Class, prefix, after []byte, limit int, f func(key, value []byte) error) error {
	if limit <= 0 {
		return nil
	}
	var from []byte
	if len(after) > 0 {
		from = append(append([]byte(nil), after...), 0)
	}
	return g.Scan(class, prefix, from, false, func(key, value []byte) (bool, error) {
		limit--
		return limit > 0, f(key, value)
	})
}

// IsChangedBy reports whether one of the batches belongs to the system group.
func IsChangedBy(batches []wire.ShardBatch) bool {
	return slices.ContainsFunc(batches, func(b wire.ShardBatch) bool { return b.Shard == ids.System })
}

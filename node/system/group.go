package system

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"dormouse/actors/access"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/backend"
	"dormouse/node/owner"
)

// Store is this node's copy of the system group. A node implements it with persistence/store and
// cluster/shards.
type Store interface {
	Get(shard ids.Shard, class wire.Class, key, dst []byte) (value []byte, found bool, err error)
	Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error
	// Lead returns the current term if this node leads the group and has applied all that was
	// committed. Otherwise leads is false.
	Lead() (term uint64, leads bool)
	// Propose commits a batch, unless the term is over. It calls done once: with nil if the batch
	// is applied here, with ErrElsewhere if it never will be, and with backend.ErrUnknown if only
	// the new leader knows.
	Propose(term uint64, b *wire.Batch, done func(error))
}

// Options configure a Group. A zero value means the default.
type Options struct {
	Store Store       // required
	Door  *owner.Door // required
	// AuditMost limits the audit entries of a tenant, by default to 100 000. The oldest are deleted.
	AuditMost int
	// Now is the clock, by default time.Now.
	Now func() time.Time
}

// Group gives access to the records of the system group. Its methods may be called concurrently.
type Group struct {
	o       Options
	turns   chan struct{} // a lock, held during a turn
	waiting chan struct{} // limits the callers that wait for the lock
	// pruned has the key at which each full audit log began when a turn last pruned it. A scan that begins there
	// need not step over all ranges that were deleted before. Only a turn uses it.
	pruned map[string][]byte
}

// New returns a Group. A node must have only one.
func New(o Options) *Group {
	o.AuditMost = cmp.Or(o.AuditMost, 100_000)
	if o.Now == nil {
		o.Now = time.Now
	}
	return &Group{o, make(chan struct{}, 1), make(chan struct{}, maxWaiting), map[string][]byte{}}
}

// Door implements owner.Service. The door routes calls to the group's leader.
func (g *Group) Door() (*owner.Door, string) { return g.o.Door, "" }

// In implements owner.Service. All tenants share the one group.
func (g *Group) In(string) *Group { return g }

// System implements Service.
func (g *Group) System() *Group { return g }

// ErrElsewhere means that another node leads the system group, and that nothing was done. It wraps
// endpoint.ErrElsewhere, which makes the caller forward the request.
var ErrElsewhere = fmt.Errorf("system: the system group is led by another node: %w", endpoint.ErrElsewhere)

// Elsewhere returns an ErrElsewhere with a message for API clients.
func Elsewhere() error {
	return fmt.Errorf("%w (%w)", backend.Refuse(backend.ErrBusy, "The cluster has no leader for this right now: try again."), ErrElsewhere)
}

// Refusal turns an access.ErrInvalid into an error of the API. It returns other errors unchanged.
func Refusal(err error) error {
	if errors.Is(err, access.ErrInvalid) {
		return backend.Refuse(backend.ErrUnprocessable, "%v.", err)
	}
	return err
}

// Get reads a record.
func (g *Group) Get(class wire.Class, key []byte) (value []byte, found bool, err error) {
	value, found, err = g.o.Store.Get(ids.System, class, key, nil)
	if err != nil {
		err = fmt.Errorf("system: reading a record of class %q: %w", class, err)
	}
	return value, found, err
}

// Scan calls f for each record whose key begins with prefix. A forward scan starts at from, and a
// reverse scan just below it. An empty from scans all. The scan stops when f returns false or an error.
func (g *Group) Scan(class wire.Class, prefix, from []byte, reverse bool, f func(key, value []byte) (more bool, err error)) error {
	var bad error
	end := wire.PrefixEnd(prefix)
	if len(from) == 0 {
		from = prefix
	} else if reverse {
		from, end = prefix, from
	}
	err := g.o.Store.Scan(ids.System, class, from, end, reverse, func(key, value []byte) (more bool) {
		more, bad = f(key, value)
		return more && bad == nil
	})
	if err = errors.Join(err, bad); err != nil {
		return fmt.Errorf("system: scanning class %q: %w", class, err)
	}
	return nil
}

// Count is the number of records whose key begins with prefix.
func (g *Group) Count(class wire.Class, prefix []byte) (n int, err error) {
	err = g.Scan(class, prefix, nil, false, func(_, _ []byte) (bool, error) { n++; return true, nil })
	return n, err
}

// Page calls f for up to limit records whose key begins with prefix and sorts after the key after.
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

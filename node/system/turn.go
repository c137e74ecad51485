package system

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/backend"
	"dormouse/node/owner"
)

// maxWaiting bounds the changes that wait for their turn.
const maxWaiting = 64

// Change is one turn: what it reads is what is committed, and what Batch gets is
// committed together.
type Change struct {
	*Group
	By    *access.Principal // nil: the node itself
	Now   time.Time
	Batch wire.Batch
	tails map[string]access.Entry // the newest entries that this turn has written, by tenant
}

// Turn decides a change, and waits for the commit. An error of f changes nothing, and so
// does an empty batch. The next turn begins when the fate of this one is known, even where
// ctx is done before: then the outcome is unknown to the caller.
func (g *Group) Turn(ctx context.Context, at owner.Here, by *access.Principal, f func(c *Change) error) error {
	if at.Shard() != ids.System {
		return errors.New("system: a turn of another shard")
	}
	if err := g.enter(ctx); err != nil {
		return err
	}
	term, leads := g.o.Store.Lead()
	if !leads {
		g.leave()
		return Elsewhere()
	}
	c := &Change{Group: g, By: by, Now: g.o.Now().Truncate(time.Millisecond)}
	if err := f(c); err != nil || c.Batch.Len() == 0 {
		g.leave()
		return Refusal(err)
	}
	done := make(chan error, 1)
	g.o.Store.Propose(term, &c.Batch, func(err error) {
		g.leave()
		done <- err
	})
	select {
	case err := <-done:
		if errors.Is(err, ErrElsewhere) {
			return Elsewhere()
		}
		return err
	case <-ctx.Done():
		return fmt.Errorf("%w: %v", backend.ErrUnknown, ctx.Err())
	}
}

func (g *Group) enter(ctx context.Context) error {
	select {
	case g.waiting <- struct{}{}:
	default:
		return backend.Refuse(backend.ErrBusy, "Too many changes of users and definitions wait: try again.")
	}
	defer func() { <-g.waiting }()
	select {
	case g.turns <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (g *Group) leave() { <-g.turns }

// Revision is that of a changed record: the ID of the entry in the audit of a tenant
// that this turn makes of it. So it is another one than the record ever had, even where
// it was removed and made again.
func (c *Change) Revision(tenant string) (uint64, error) {
	last, _, err := c.Edge(tenant, true)
	return uint64(access.NextAudit(c.Now, last.ID)), err
}

// Expect refuses a change of another revision than the client saw; 0 is any.
func Expect(have, want uint64) error {
	if want != 0 && have != want {
		return backend.Refuse(backend.ErrConflict, "It was changed meanwhile: its revision is %d, not %d.", have, want)
	}
	return nil
}

// Note writes an entry in the audit of a tenant.
func (c *Change) Note(tenant, activity, what string, before, after any) error {
	e := access.Entry{Tenant: tenant, Activity: activity, What: what, Before: access.Shown(before), After: access.Shown(after), Actor: "node"}
	if c.By != nil {
		e.Actor, e.Token = c.By.Actor(), c.By.Token
		if c.By.Source.IsValid() {
			e.Source = c.By.Source.String()
		}
	}
	last, again := c.tails[tenant]
	if !again { // once a turn: what it adds beyond the bound goes with the next one
		var err error
		if last, err = c.makeRoom(tenant); err != nil {
			return err
		}
	}
	e.ID, e.Number = access.NextAudit(c.Now, last.ID), last.Number+1
	if c.tails == nil {
		c.tails = map[string]access.Entry{}
	}
	c.tails[tenant] = e
	c.Batch.Put(wire.ClassAudit, access.AuditKey(tenant, e.ID), e.Append(nil))
	return nil
}

// makeRoom keeps the audit of a tenant within its bound, and returns its newest entry.
func (c *Change) makeRoom(tenant string) (last access.Entry, err error) {
	first, found, err := c.Edge(tenant, false)
	if err != nil || !found {
		return last, err
	}
	if last, _, err = c.Edge(tenant, true); err != nil {
		return last, err
	}
	if over := int(last.Number-first.Number) + 1 - c.o.AuditMost; over >= 0 {
		err = c.prune(tenant, access.AuditKey(tenant, first.ID), over)
	}
	return last, err
}

// Edge is the oldest entry of a tenant, or the newest; false: there is none.
func (g *Group) Edge(tenant string, newest bool) (e access.Entry, found bool, err error) {
	err = g.Scan(wire.ClassAudit, access.AuditOf(tenant), nil, newest, func(key, value []byte) (bool, error) {
		_, id, ok := access.AuditOfKey(key)
		if !ok {
			return false, access.ErrRecord
		}
		found = true
		e, err = access.ParseEntry(tenant, id, value)
		return false, err
	})
	return e, found, err
}

// pruned is how many entries go at a time, beside those beyond the bound, when there are
// too many.
const pruned = 64

// prune deletes from the oldest key on. Deleted ranges that overlap would slow every read.
func (c *Change) prune(tenant string, oldest []byte, over int) error {
	left := over + min(pruned, c.o.AuditMost)
	var end []byte
	err := c.Scan(wire.ClassAudit, access.AuditOf(tenant), nil, false, func(key, _ []byte) (bool, error) {
		end = append(end[:0], key...)
		left--
		return left >= 0, nil
	})
	if err == nil && left < 0 {
		c.Batch.DeleteRange(wire.ClassAudit, oldest, end)
	}
	return err
}

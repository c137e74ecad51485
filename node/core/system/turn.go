package system

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// maxWaiting is the maximum number of callers that may wait to start a transaction in the system group.
const maxWaiting = 64

// Change is a transaction in the system group, created by Group.Turn. Its reads see only committed
// records, not its own writes. All writes to Batch are committed atomically.
type Change struct {
	*Group
	By     *access.Principal // nil if the node itself makes the change
	Now    time.Time
	Batch  wire.Batch
	idTime time.Time               // the time in the IDs of audit entries
	tails  map[string]access.Entry // the newest audit entry that this transaction has written, by tenant
}

// Turn runs f as a transaction in the system group (the cluster-wide records), while no other transaction
// runs. It then submits the writes of f to Raft and waits for the commit. If f fails, nothing is written.
//
// If ctx is cancelled during the commit, Turn returns api.ErrUnknown. The next transaction still does not
// start until that commit has finished.
func (g *Group) Turn(ctx context.Context, at owner.Here, by *access.Principal, f func(c *Change) error) error {
	if at.Shard() != ids.System {
		return errors.New("the transaction was started outside the system group")
	}
	if err := g.lock(ctx); err != nil {
		return err
	}
	term, leads := g.o.Store.Lead()
	if !leads {
		g.unlock()
		return Elsewhere()
	}
	c := &Change{Group: g, By: by, Now: g.o.Now().Truncate(time.Millisecond)}
	c.idTime = g.o.Door.Env.IDTime(c.Now)
	if err := f(c); err != nil || c.Batch.Len() == 0 {
		g.unlock()
		return Refusal(err)
	}
	if len(c.Batch.Bytes()) <= maxEssentialBytes {
		c.Batch.MarkEssential()
	}
	done := make(chan error, 1)
	g.o.Store.Propose(term, &c.Batch, func(err error) {
		g.unlock()
		done <- err
	})
	select {
	case err := <-done:
		if errors.Is(err, ErrElsewhere) {
			return Elsewhere()
		}
		return err
	case <-ctx.Done():
		return fmt.Errorf("%w: %v", api.ErrUnknown, ctx.Err())
	}
}

// lock waits until no other transaction is running, and acquires the transaction lock. It returns
// api.ErrBusy immediately if maxWaiting callers are already waiting.
func (g *Group) lock(ctx context.Context) error {
	select {
	case g.waiting <- struct{}{}:
	default:
		return api.Refuse(api.ErrBusy, "Too many changes to users and settings are pending. Try again.")
	}
	defer func() { <-g.waiting }()
	select {
	case g.turns <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (g *Group) unlock() { <-g.turns }

// Revision returns the revision number for a tenant's records that this transaction changes. The
// revision is the ID of the transaction's audit entry, so a record never gets the same revision twice,
// even if it is removed and created again.
func (c *Change) Revision(tenant string) (uint64, error) {
	last, _, err := c.Edge(tenant, true)
	return uint64(access.NextAudit(c.idTime, last.ID)), err
}

// Expect returns api.ErrConflict if a record's stored revision (the argument have) differs from the
// revision that the client expects (the argument want). An expected revision of 0 accepts any stored
// revision.
func Expect(have, want uint64) error {
	if want != 0 && have != want {
		return api.Refuse(api.ErrConflict, "The item was changed in the meantime: its revision is %d, not %d.", have, want)
	}
	return nil
}

// Note adds an entry to a tenant's audit log as part of the transaction. The argument activity names the
// action, and the argument what identifies the affected object. The last two arguments are the object's old
// and new values.
func (c *Change) Note(tenant, activity, what string, before, after any) error {
	return c.NoteIn(access.ChangeLog, tenant, activity, what, before, after)
}

// NoteIn is Note for any part of the audit log.
func (c *Change) NoteIn(log access.AuditLog, tenant, activity, what string, before, after any) error {
	name := log.Of(tenant)
	e := access.Entry{Tenant: tenant, Activity: activity, What: what, Before: access.Shown(before), After: access.Shown(after), Actor: "node"}
	if c.By != nil {
		e.Actor = c.By.Actor()
		e.Token = c.By.Token
		if c.By.Source.IsValid() {
			e.Source = c.By.Source.String()
		}
	}
	last, again := c.tails[name]
	if !again { // prune only once per transaction; the next transaction removes any excess
		var err error
		if last, err = c.makeRoom(name); err != nil {
			return err
		}
	}
	e.ID = log.NextID(c.idTime, last.ID)
	e.Number = last.Number + 1
	if c.tails == nil {
		c.tails = map[string]access.Entry{}
	}
	c.tails[name] = e
	e.Before = []byte(changelog.BlankURLs(string(e.Before)))
	e.After = []byte(changelog.BlankURLs(string(e.After)))
	c.Batch.Put(wire.ClassAudit, access.AuditKey(name, e.ID), e.Append(nil))
	return nil
}

// makeRoom prunes a tenant's audit log if the log is full. It returns the log's newest entry, or the
// zero entry if the log is empty.
func (c *Change) makeRoom(tenant string) (last access.Entry, err error) {
	first, found, err := c.firstEntry(tenant, c.pruned[tenant], false)
	if err == nil && !found && c.pruned[tenant] != nil { // the log was emptied, and the clock may have gone back
		delete(c.pruned, tenant)
		return c.makeRoom(tenant)
	}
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

// Edge returns the oldest or the newest entry of a tenant's audit log. found is false if the log is
// empty.
func (g *Group) Edge(tenant string, newest bool) (e access.Entry, found bool, err error) {
	return g.firstEntry(tenant, nil, newest)
}

// firstEntry returns the first entry that a scan of a tenant's audit log finds. The arguments from and
// reverse set the scan's starting key and direction, as in [Group.Scan]. The result found is false if there
// is no such entry.
func (g *Group) firstEntry(tenant string, from []byte, reverse bool) (e access.Entry, found bool, err error) {
	err = g.Scan(wire.ClassAudit, access.AuditOf(tenant), from, reverse, func(key, value []byte) (bool, error) {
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

// pruneBatch is the number of extra entries that are deleted when a tenant's audit log exceeds its limit, so
// that the log does not have to be pruned again for each new entry.
const pruneBatch = 64

// prune deletes the oldest entries of a tenant's audit log. The argument over is the number of entries beyond
// the log's limit. Up to pruneBatch more are deleted as well.
//
// The range deletion starts at the oldest existing key rather than at the tenant's key prefix. Otherwise it
// would overlap earlier range deletions, which would slow down every read.
func (c *Change) prune(tenant string, oldest []byte, over int) error {
	left := over + min(pruneBatch, c.o.AuditMost)
	c.pruned[tenant] = oldest
	var end []byte
	err := c.Scan(wire.ClassAudit, access.AuditOf(tenant), oldest, false, func(key, _ []byte) (bool, error) {
		end = append(end[:0], key...)
		left--
		return left >= 0, nil
	})
	if err == nil && left < 0 {
		c.Batch.DeleteRange(wire.ClassAudit, oldest, end)
	}
	return err
}

// maxEssentialBytes is the size up to which a transaction is stored even on a full disk. An operator needs such
// transactions to log in, to withdraw access, and to shorten a retention period.
const maxEssentialBytes = 8 << 10

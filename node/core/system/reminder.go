package system

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"

	"dormouse/codec/wire"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// A reminder describes work that must follow an edit of a definition, such as raising an alarm in another
// shard. It is stored in the transaction of the edit and removed when the work is done, so that a crash in
// between cannot lose the work.

const (
	reminderPrefix  = "reminder "
	reminderVersion = 1
)

// Reminder is a stored reminder. Revision is that of the edit with which it was stored.
type Reminder struct {
	Revision uint64
	Content  json.RawMessage
}

// WithReminder returns a copy of the edit that also stores a [Reminder] with the given content.
// At most one edit of a transaction may have a reminder.
func (e Edit) WithReminder(content any) Edit {
	if e.err == nil {
		e.request.Reminder, e.err = json.Marshal(content)
	}
	return e
}

func reminderKeys(tenant string) []byte { return []byte(reminderPrefix + tenant + "\x00") }

func reminderKey(tenant string, revision uint64) []byte {
	return binary.BigEndian.AppendUint64(reminderKeys(tenant), revision)
}

func (c *Change) putReminder(revision uint64, content json.RawMessage) {
	c.Batch.Put(wire.ClassMeta, reminderKey(c.By.Tenant, revision), append([]byte{reminderVersion}, content...))
}

// Reminders returns the reminders of a tenant's edits from this node's replica, oldest first.
func (g *Group) Reminders(tenant string) (all []Reminder, err error) {
	prefix := reminderKeys(tenant)
	err = g.Scan(wire.ClassMeta, prefix, nil, false, func(key, value []byte) (bool, error) {
		if len(key) != len(prefix)+8 || len(value) == 0 || value[0] != reminderVersion {
			return false, fmt.Errorf("cannot decode a stored reminder: %w", wire.ErrFields)
		}
		all = append(all, Reminder{binary.BigEndian.Uint64(key[len(prefix):]), slices.Clone(value[1:])})
		return true, nil
	})
	return all, err
}

// RemoveReminder removes a tenant's reminder whose work is done. It is no error if the reminder is gone.
func (g *Group) RemoveReminder(ctx context.Context, tenant string, revision uint64) error {
	return removeReminderMethod.Do(ctx, g, nil, reminderArgs{tenant, revision})
}

type reminderArgs struct {
	Tenant   string `json:"tenant"`
	Revision uint64 `json:"revision,string"`
}

var removeReminderMethod = NewVoidMethod("removeReminder", owner.Again, (*Group).removeReminder)

func (g *Group) removeReminder(ctx context.Context, at owner.Here, _ *access.Principal, a *reminderArgs) error {
	return g.Turn(ctx, at, nil, func(c *Change) error {
		c.Batch.Delete(wire.ClassMeta, reminderKey(a.Tenant, a.Revision))
		return nil
	})
}

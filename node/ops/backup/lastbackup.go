package backup

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

// key is the key of the wire.ClassMeta record with the time of the last backup. The record's value is a
// version byte followed by the time.
var key = []byte("backup")

const version = 1

// PutSaved adds a write to b that stores the given time as the time of the last backup. The batch b must be for
// the system group, which holds the cluster-wide records.
func PutSaved(b *wire.Batch, saved time.Time) {
	b.Put(wire.ClassMeta, key, wire.AppendTime([]byte{version}, saved))
}

// Tracker reads and records the time of the cluster's last backup. Its methods are safe for concurrent
// use.
type Tracker struct {
	group *system.Group

	mu      sync.Mutex    // guards the fields below; held while the audit log is read
	read    []byte        // the key of the newest audit entry that has been searched
	audited auditedBackup // the newest backup up to that entry
	wasSent bool          // an entry up to that one shows a backup, successful or not
}

// auditedBackup is what the audit log says about a backup.
type auditedBackup struct {
	time  time.Time
	token access.TokenID // 0 if the client used no token
}

// NewTracker returns a Tracker that stores its records in the given system group.
func NewTracker(group *system.Group) *Tracker { return &Tracker{group: group} }

// Door implements owner.Service.
func (s *Tracker) Door() (*owner.Door, string) { return s.group.Door() }

// In implements owner.Service. It returns s itself, because a backup covers all tenants.
func (s *Tracker) In(string) *Tracker { return s }

// System implements system.Service.
func (s *Tracker) System() *system.Group { return s.group }

type noteArgs struct {
	Mark int64 `json:"mark,omitempty"`
}

var noteBackup = system.NewVoidMethod("noteBackup", owner.Again,
	func(s *Tracker, ctx context.Context, at owner.Here, _ *access.Principal, a *noteArgs) error {
		return s.group.Turn(ctx, at, nil, func(c *system.Change) error {
			door, _ := s.Door()
			restored, err := WasRestored(door.Env.State)
			PutSaved(&c.Batch, DateSaved(door.Env, restored, c.Now))
			if err != nil {
				return err
			}
			return s.putBegan(c, a.Mark)
		})
	})

// Note records the current time as the time of the last backup. The argument mark
// is the result of Mark for that backup, or 0 if that is not known.
func (s *Tracker) Note(ctx context.Context, mark int64) error {
	return noteBackup.Do(ctx, s, nil, noteArgs{mark})
}

// Time returns when the last backup was saved, according to this node's replica of the system group. It
// returns the zero time if no backup is known.
func (s *Tracker) Time() (time.Time, error) {
	value, found, err := s.group.Get(wire.ClassMeta, key)
	if err != nil {
		return time.Time{}, err
	}
	if !found {
		last, err := s.searchAudit()
		return last.time, err
	}
	return parseTime(value, "time")
}

// parseTime decodes a record that consists of the version byte and a time of the last backup. The argument what names
// that time in an error.
func parseTime(value []byte, what string) (time.Time, error) {
	f := wire.NewFields(value)
	v := f.Byte()
	stored := f.Time()
	if f.Err() != nil || v != version {
		return time.Time{}, fmt.Errorf("the stored %s of the last backup (%x) cannot be decoded", what, value)
	}
	return stored, nil
}

// Token returns the API token that made the last backup, or nil if the audit log names none. If the token has
// been removed, only its ID is set.
func (s *Tracker) Token() (*access.Token, error) {
	last, err := s.searchAudit()
	if err != nil || last.token == 0 {
		return nil, err
	}
	token := access.Token{ID: last.token}
	value, found, err := s.group.Get(wire.ClassToken, access.TokenKey(token.ID))
	if found {
		token, err = access.ParseToken(token.ID, value)
	}
	return &token, err
}

// WasSent reports whether the audit log shows that a node has sent a whole backup, whether or not that counted as
// successful. It returns false if the log cannot be read.
func (s *Tracker) WasSent() bool {
	_, err := s.searchAudit()
	s.mu.Lock()
	defer s.mu.Unlock()
	return err == nil && s.wasSent
}

// searchAudit returns the last backup according to the management tenant's audit log. It
// reads only the entries added since the previous search. The first search may read a full log while a restarted
// node is busiest, so it scans forward, which is the faster direction, and parses only likely entries.
func (s *Tracker) searchAudit() (auditedBackup, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.group.Scan(wire.ClassAudit, access.AuditOf(access.Management), bytes.Clone(s.read), false, func(key, value []byte) (bool, error) {
		if bytes.Contains(value, []byte("backup.")) {
			tenant, id, _ := access.AuditOfKey(key)
			e, err := access.ParseEntry(tenant, id, value)
			if err != nil {
				return false, err
			}
			s.wasSent = s.wasSent || e.Activity == "backup.finished"
			if provesBackup(&e) {
				s.audited = auditedBackup{id.Time(), e.Token}
			}
		}
		s.read = append(s.read[:0], key...)
		return true, nil
	})
	return s.audited, err
}

// provesBackup reports whether an audit entry shows that a backup was saved. A "backup.saved" entry always
// does. A "backup.finished" entry only shows that the backup was sent, so it counts only if the client did
// not announce a separate confirmation.
func provesBackup(e *access.Entry) bool {
	return e.Activity == "backup.saved" || e.Activity == "backup.finished" && !bytes.Contains(e.After, []byte(`"confirm":true`))
}

// restoreVouchesFor is how long after a restore the clock of the restoring machine supports that of the node.
const restoreVouchesFor = 35 * 24 * time.Hour

// DateSaved returns the time of a backup that is made when the wall clock shows now. It does not follow a large unconfirmed
// jump, unless that is only the age of the backup from which the cluster was restored.
func DateSaved(env *endpoint.Env, restored int64, now time.Time) time.Time {
	if restored != 0 && now.Sub(time.UnixMilli(restored)).Abs() < restoreVouchesFor {
		return now
	}
	return env.IDTime(now)
}

// Package lastbackup knows when the cluster's last whole backup was saved. The time is a record
// of the system group, so every node has it, also after a restart (docs/formats/backup.md).
//
// The record is written from format level 3 on. Until there is one, the audit tells the time.
package lastbackup

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/format"
	"dormouse/codec/wire"
	"dormouse/node/owner"
	"dormouse/node/system"
)

// key names the record (wire.ClassMeta): version(1) time.
var key = []byte("backup")

const version = 1

// Put adds the record to a batch of the system group.
func Put(b *wire.Batch, saved time.Time) {
	b.Put(wire.ClassMeta, key, wire.AppendTime([]byte{version}, saved))
}

// Service reads and writes the time. Its methods may be called concurrently.
type Service struct {
	group *system.Group

	mu      sync.Mutex // guards what follows; it is held while the audit is read
	read    []byte     // the key of the newest entry of the audit that was read
	audited time.Time  // of the newest backup up to that entry
}

// New makes the service.
func New(group *system.Group) *Service { return &Service{group: group} }

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.group.Door() }

// In implements owner.Service: a backup has all tenants.
func (s *Service) In(string) *Service { return s }

// System implements system.Service.
func (s *Service) System() *system.Group { return s.group }

var noteBackup = system.NewVoidMethod("noteBackup", owner.Again,
	func(s *Service, ctx context.Context, at owner.Here, _ *access.Principal, _ *owner.Nothing) error {
		return s.group.Turn(ctx, at, nil, func(c *system.Change) error {
			Put(&c.Batch, c.Now)
			return nil
		})
	})

// Note records that a backup was saved just now.
func (s *Service) Note(ctx context.Context) error {
	if door, _ := s.Door(); door.Env.Level() < format.Third {
		return nil
	}
	return noteBackup.Do(ctx, s, nil, owner.Nothing{})
}

// Time is when the last backup was saved, as this node knows it; zero for never.
func (s *Service) Time() (time.Time, error) {
	value, found, err := s.group.Get(wire.ClassMeta, key)
	if err != nil {
		return time.Time{}, err
	}
	if !found {
		return s.searchAudit()
	}
	f := wire.NewFields(value)
	v, saved := f.Byte(), f.Time()
	if f.Err() != nil || v != version {
		return time.Time{}, fmt.Errorf("lastbackup: the record %x cannot be read", value)
	}
	return saved, nil
}

// searchAudit reads the entries that are new since the last search, the newest first.
func (s *Service) searchAudit() (time.Time, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var newest []byte
	err := s.group.Scan(wire.ClassAudit, access.AuditOf(access.Management), nil, true, func(key, value []byte) (bool, error) {
		if bytes.Compare(key, s.read) <= 0 {
			return false, nil
		}
		if newest == nil {
			newest = bytes.Clone(key)
		}
		tenant, id, _ := access.AuditOfKey(key)
		e, err := access.ParseEntry(tenant, id, value)
		if err != nil || !provesBackup(&e) {
			return true, err
		}
		s.audited = id.Time()
		return false, nil
	})
	if err == nil && newest != nil {
		s.read = newest
	}
	return s.audited, err
}

// provesBackup leaves out a backup that was sent to a client who confirms those that it stores.
func provesBackup(e *access.Entry) bool {
	return e.Activity == "backup.saved" || e.Activity == "backup.finished" && !bytes.Contains(e.After, []byte(`"confirm":true`))
}

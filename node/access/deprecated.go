package access

import (
	"context"

	"dormouse/actors/access"
	"dormouse/node/system"
)

// This file keeps names of the first release for the programs that use them.

// Deprecated: use system.Store.
type Store = system.Store

// Deprecated: use system.Mark.
type Mark = system.Mark

// Deprecated: use system.ErrElsewhere.
var ErrElsewhere = system.ErrElsewhere

// Deprecated: use system.Group.Mark.
func (s *Service) Mark(by *access.Principal) (system.Mark, error) {
	return s.group.Mark(by)
}

// Deprecated: use system.Group.Await.
func (s *Service) Await(ctx context.Context, m system.Mark) {
	s.group.Await(ctx, m)
}

// Leader stores what logins find out. Service implements it.
//
// Deprecated: use Service, whose logins reach the leader by themselves.
type Leader interface {
	Upgrade(ctx context.Context, u access.Upgrade) error
	Write(ctx context.Context, list []access.Deed) error
	Lock(ctx context.Context, s access.Subject, c access.Count) error
	Unlock(ctx context.Context, s access.Subject) error
}

// Deprecated: use Login, which replaces a weak hash.
func (s *Service) Upgrade(ctx context.Context, u access.Upgrade) error {
	return upgradePassword.Do(ctx, s, nil, upgradeShape{u.Tenant, u.User, string(u.Before), string(u.After)})
}

// Deprecated: use Record.
func (s *Service) Write(ctx context.Context, list []access.Deed) error {
	return writeAudit.Do(ctx, s, nil, shapeOfDeeds(list))
}

// Deprecated: use Login, which locks after failures.
func (s *Service) Lock(ctx context.Context, subject access.Subject, c access.Count) error {
	return lockSubject.Do(ctx, s, nil, lockShape{subject[:], c.Append(nil)})
}

// Deprecated: use UnlockUser.
func (s *Service) Unlock(ctx context.Context, subject access.Subject) error {
	return unlockSubject.Do(ctx, s, nil, lockShape{Subject: subject[:]})
}

// Package revisions stores the values that a profile had when a campaign or a device took it. A
// revision never changes, so editing or deleting a profile changes no device.
//
// Revisions are records of the system group, and go with their tenant. A device has a copy of the one
// that it keeps. So only campaigns need a stored one, and those that none needs may be removed.
package revisions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/access"
	"dormouse/actors/endpoint"
	"dormouse/codec/compare"
	"dormouse/codec/format"
	"dormouse/internal/desired"
	"dormouse/internal/timing"
	"dormouse/node/backend"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/profiles"
	"dormouse/node/system"
)

const (
	// maxRevisions bounds those of a tenant. At the bound, up to removedAtOnce old ones make room.
	maxRevisions  = 500
	removedAtOnce = 50
	// maxAttempts is how often a caller tries for a number that others take at the same time.
	maxAttempts = 10
)

var kind = system.NewKind("profile revision", access.OperationCreate, maxRevisions, (*desired.Revision).Check).
	Showing(func(r *desired.Revision) any { return map[string]any{"profile": r.Profile, "values": len(r.Values)} })

// recordName sorts as the numbers do.
func recordName(number int64) string { return fmt.Sprintf("%09d", number) }

// Store has the revisions of all tenants, which it names as records do. Its methods may be called
// concurrently.
type Store struct {
	Group *system.Group
	Env   *endpoint.Env
	// Needed returns the numbers of the revisions that a tenant's campaigns name.
	Needed func(ctx context.Context, tenant string) (map[int64]bool, error)
}

// Get reads a revision from this node's copy.
func (s *Store) Get(tenant string, number int64) (r desired.Revision, found bool, err error) {
	d, found, err := kind.Get(s.Group, access.Named(tenant), recordName(number))
	return d.Record, found, err
}

// Current returns the revision that has the present values of a profile, and stores it if it is new.
// Without a principal it stores nothing, and a new revision has the number 0.
func (s *Store) Current(ctx context.Context, by *access.Principal, tenant, profile string) (desired.Revision, error) {
	r, err := s.presentValues(tenant, profile)
	if err != nil {
		return r, err
	}
	for attempt := 1; ; attempt++ {
		r.Number, err = s.numberOf(ctx, by, tenant, r)
		if !errors.Is(err, backend.ErrConflict) || attempt == maxAttempts {
			return r, err
		}
		if !timing.Sleep(ctx, time.Duration(attempt)*10*time.Millisecond) { // the other's record is on its way here
			return r, ctx.Err()
		}
	}
}

// presentValues returns a revision without a number.
func (s *Store) presentValues(tenant, profile string) (r desired.Revision, err error) {
	if err := format.Require(s.Env.FormatLevel(), format.Third, "give devices a profile"); err != nil {
		return r, err
	}
	p, err := s.profile(tenant, profile)
	if errors.Is(err, backend.ErrNotFound) {
		err = backend.Refuse(backend.ErrUnprocessable, "There is no profile %.80q.", profile)
	}
	if err != nil {
		return r, err
	}
	if r, err = desired.NewRevision(&p, s.Env.ModelOf(tenant)); err != nil {
		err = backend.Refuse(backend.ErrUnprocessable, "Devices cannot be given the profile %q: %v.", profile, err)
	}
	return r, err
}

func (s *Store) profile(tenant, name string) (compare.Profile, error) {
	return profiles.New(s.Group).Get(&access.Principal{Tenant: access.Named(tenant)}, name)
}

// numberOf returns the number of the profile's newest revision if that has the values of r. Otherwise
// it stores r under the next one.
func (s *Store) numberOf(ctx context.Context, by *access.Principal, tenant string, r desired.Revision) (int64, error) {
	all, err := kind.List(s.Group, access.Named(tenant), "", maxRevisions)
	if err != nil {
		return 0, err
	}
	newest := map[string]*desired.Revision{}
	for i := range all {
		newest[all[i].Record.Profile], r.Number = &all[i].Record, all[i].Record.Number
	}
	same := func(a, b compare.Setting) bool { return a.Path == b.Path && a.Value.Equal(b.Value) }
	if last := newest[r.Profile]; last != nil && slices.EqualFunc(last.Values, r.Values, same) {
		return last.Number, nil
	}
	if by == nil {
		return 0, nil
	}
	if len(all) >= maxRevisions {
		if err := s.makeRoom(ctx, by, tenant, all, newest); err != nil {
			return 0, err
		}
	}
	r.Number++
	_, err = s.Group.Define(ctx, by, kind.Creating(recordName(r.Number), r))
	return r.Number, err
}

// makeRoom removes old revisions that no campaign needs. The newest of each profile stays, because
// a campaign may be about to take it. The newest of all stays, so that no number is used twice.
func (s *Store) makeRoom(ctx context.Context, by *access.Principal, tenant string, all []system.Defined[desired.Revision], newest map[string]*desired.Revision) error {
	needed, err := s.Needed(ctx, tenant)
	if err != nil {
		return err
	}
	var edits []system.Edit
	for _, d := range all[:len(all)-1] {
		if len(edits) == removedAtOnce || needed[d.Record.Number] {
			continue
		}
		if _, err := s.profile(tenant, d.Record.Profile); errors.Is(err, backend.ErrNotFound) || newest[d.Record.Profile].Number != d.Record.Number {
			edits = append(edits, kind.Removing(d.Name, 0))
		}
	}
	if len(edits) == 0 {
		return backend.Refuse(backend.ErrLimit, "Campaigns need all %d revisions of profiles that a tenant may have: delete some that have ended.", maxRevisions)
	}
	if _, err = s.Group.Define(ctx, by, edits...); errors.Is(err, backend.ErrNotFound) {
		return nil // another caller has made room
	}
	return err
}

// Values implements bulkops.Profiles.
func (s *Store) Values(tenant string, p campaign.Profile) (desired.Revision, error) {
	if p.Revision == 0 {
		return s.presentValues(tenant, p.Name)
	}
	r, found, err := s.Get(tenant, p.Revision)
	if err == nil && !found {
		err = backend.Refuse(backend.ErrBusy, "Revision %d of the profile has not reached this node.", p.Revision)
	}
	return r, err
}

// Revise implements bulkops.Profiles. A plan that names a revision of its profile keeps that one.
func (s *Store) Revise(ctx context.Context, by *access.Principal, tenant string, p campaign.Profile) (revision int64, err error) {
	if p.Revision == 0 {
		r, err := s.Current(ctx, by, tenant, p.Name)
		return r.Number, err
	}
	r, found, err := s.Get(tenant, p.Revision)
	if err == nil && (!found || r.Profile != p.Name) {
		err = backend.Refuse(backend.ErrUnprocessable, "The profile %.80q has no revision %d: leave profile.revision out.", p.Name, p.Revision)
	}
	return p.Revision, err
}

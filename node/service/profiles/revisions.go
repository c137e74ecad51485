package profiles

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/desired"
	"dormouse/actors/endpoint"
	"dormouse/internal/domain/profile"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/campaigns/rollout"
)

const (
	// maxRevisions is the maximum number of revisions per tenant. When it is reached, up to
	// removedAtOnce old revisions are deleted to make room.
	maxRevisions  = 500
	removedAtOnce = 50
	// maxAttempts is how many times Current tries to store a revision when concurrent callers take the
	// same revision number.
	maxAttempts = 10
)

var revisionKind = system.NewKind("profile revision", access.OperationCreate, maxRevisions, (*desired.Revision).Check).
	Sealing(changelog.BlankURLs).
	Showing(func(r *desired.Revision) any { return map[string]any{"profile": r.Profile, "values": len(r.Values)} }).KeptByRestore()

// recordName returns the name under which a revision is stored. The number is padded with zeros, so
// that the names sort in numeric order.
func recordName(number int64) string { return fmt.Sprintf("%09d", number) }

// Revisions reads and writes the profile revisions of all tenants. Its methods take a tenant's name as it
// appears in stored records, and may be called concurrently.
type Revisions struct {
	Group *system.Group
	Env   *endpoint.Env
	// Needed returns the numbers of the revisions that the tenant's campaigns refer to.
	Needed func(ctx context.Context, tenant string) (map[int64]bool, error)
}

// Get reads a tenant's profile revision from this node's replica of the system group. found is false if
// the revision does not exist there.
func (s *Revisions) Get(tenant string, number int64) (r desired.Revision, found bool, err error) {
	d, found, err := revisionKind.Get(s.Group, access.Named(tenant), recordName(number))
	return d.Record, found, err
}

// Current returns the revision (immutable snapshot) that has a settings profile's current values, and stores
// that revision if it is new. If the principal (by) is nil, Current is a dry run: it stores nothing, and
// returns a new revision with the number 0.
func (s *Revisions) Current(ctx context.Context, by *access.Principal, tenant, profile string) (desired.Revision, error) {
	r, err := s.presentValues(tenant, profile)
	if err != nil {
		return r, err
	}
	for attempt := 1; ; attempt++ {
		r.Number, err = s.numberOf(ctx, by, tenant, r)
		if !errors.Is(err, api.ErrConflict) || attempt == maxAttempts {
			return r, err
		}
		if !timing.Sleep(ctx, time.Duration(attempt)*10*time.Millisecond) { // wait for the other caller's record to reach this node
			return r, ctx.Err()
		}
	}
}

// presentValues returns the profile's current values as a revision that is not stored and has no
// number.
func (s *Revisions) presentValues(tenant, profile string) (r desired.Revision, err error) {
	p, err := s.profile(tenant, profile)
	if errors.Is(err, api.ErrNotFound) {
		err = api.Refuse(api.ErrUnprocessable, "The profile %.80q does not exist.", profile)
	}
	if err != nil {
		return r, err
	}
	if r, err = desired.NewRevision(&p, s.Env.ModelOf(tenant)); err != nil {
		err = api.Refuse(api.ErrUnprocessable, "The profile %q cannot be applied to devices: %v.", profile, err)
	}
	return r, err
}

func (s *Revisions) profile(tenant, name string) (profile.Profile, error) {
	return New(s.Group).Get(&access.Principal{Tenant: access.Named(tenant)}, name)
}

// numberOf returns a revision number for the profile values in r. If the profile's newest stored revision has
// the same values, numberOf returns that revision's number. Otherwise it stores r under the next free number.
// If the principal (by) is nil, it returns 0 instead of storing r.
func (s *Revisions) numberOf(ctx context.Context, by *access.Principal, tenant string, r desired.Revision) (int64, error) {
	all, err := revisionKind.List(s.Group, access.Named(tenant), "", maxRevisions)
	if err != nil {
		return 0, err
	}
	newest := map[string]*desired.Revision{}
	for i := range all {
		newest[all[i].Record.Profile] = &all[i].Record
		r.Number = all[i].Record.Number
	}
	same := func(a, b profile.Setting) bool { return a.Path == b.Path && a.Value.Equal(b.Value) }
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
	_, err = s.Group.Define(ctx, by, revisionKind.Creating(recordName(r.Number), r))
	return r.Number, err
}

// makeRoom deletes up to removedAtOnce old profile revisions that no campaign needs. It keeps the newest
// revision of each existing profile, because a campaign may be about to use it. It also keeps the revision
// with the highest number, so that numbers are never reused.
func (s *Revisions) makeRoom(ctx context.Context, by *access.Principal, tenant string, all []system.Defined[desired.Revision], newest map[string]*desired.Revision) error {
	needed, err := s.Needed(ctx, tenant)
	if err != nil {
		return err
	}
	var edits []system.Edit
	for _, d := range all[:len(all)-1] {
		if len(edits) == removedAtOnce || needed[d.Record.Number] {
			continue
		}
		if _, err := s.profile(tenant, d.Record.Profile); errors.Is(err, api.ErrNotFound) || newest[d.Record.Profile].Number != d.Record.Number {
			edits = append(edits, revisionKind.Removing(d.Name, 0))
		}
	}
	if len(edits) == 0 {
		return api.Refuse(api.ErrLimit, "The tenant has reached its limit of %d profile revisions, and campaigns still use them. Delete some campaigns that have ended.", maxRevisions)
	}
	_, err = s.Group.Define(ctx, by, edits...)
	if errors.Is(err, api.ErrNotFound) {
		return nil // another caller has already deleted them
	}
	return err
}

// Values implements campaigns.Profiles. It returns the revision that p names, or the profile's current
// values if p names no revision.
func (s *Revisions) Values(tenant string, p rollout.Profile) (desired.Revision, error) {
	if p.Revision == 0 {
		return s.presentValues(tenant, p.Name)
	}
	r, found, err := s.Get(tenant, p.Revision)
	if err == nil && !found {
		err = api.Refuse(api.ErrBusy, "Revision %d of the profile has not been replicated to this node yet.", p.Revision)
	}
	return r, err
}

// Revise implements campaigns.Profiles. It returns the revision number that a campaign should use: the
// revision that p names, which must exist, or else the revision with the profile's current values.
func (s *Revisions) Revise(ctx context.Context, by *access.Principal, tenant string, p rollout.Profile) (revision int64, err error) {
	if p.Revision == 0 {
		r, err := s.Current(ctx, by, tenant, p.Name)
		return r.Number, err
	}
	r, found, err := s.Get(tenant, p.Revision)
	if err == nil && (!found || r.Profile != p.Name) {
		err = api.Refuse(api.ErrUnprocessable, "The profile %.80q has no revision %d. Omit profile.revision to use the profile's current values.", p.Name, p.Revision)
	}
	return p.Revision, err
}

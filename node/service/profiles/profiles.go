package profiles

import (
	"context"

	"dormouse/actors/changelog"
	"dormouse/internal/domain/profile"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

// maxProfiles is the maximum number of device profiles per tenant.
const maxProfiles = 100

var kind = system.NewKind("device profile", access.InventoryWrite, maxProfiles, (*profile.Profile).Check).
	Sealing(changelog.BlankURLs).
	Showing(func(p *profile.Profile) any { return map[string]any{"source": p.Source, "values": len(p.Values)} }).KeptByRestore()

// Store implements api.Profiles. It is safe for concurrent use.
type Store struct{ group *system.Group }

// New returns a Store that keeps device profiles in the system group.
func New(g *system.Group) Store { return Store{g} }

// List returns up to limit device profiles of the caller's tenant, sorted by name. The argument after is the
// last name of the previous page. List implements api.Profiles.
func (s Store) List(by *access.Principal, after string, limit int) ([]profile.Profile, error) {
	return kind.Records(s.group, by.Tenant, after, limit)
}

// Get returns the device profile with the given name, or api.ErrNotFound. It implements
// api.Profiles.
func (s Store) Get(by *access.Principal, name string) (profile.Profile, error) {
	d, err := kind.Find(s.group, by.Tenant, name, "There is no profile %q.")
	return d.Record, err
}

// Create stores a new device profile, or returns api.ErrConflict if the name is taken. It
// implements api.Profiles.
func (s Store) Create(ctx context.Context, by *access.Principal, p profile.Profile) error {
	_, err := s.group.Define(ctx, by, kind.Creating(p.Name, p))
	return err
}

// Put stores a device profile, replacing any profile with the same name. It implements
// api.Profiles.
func (s Store) Put(ctx context.Context, by *access.Principal, p profile.Profile) error {
	_, err := kind.Put(ctx, s.group, by, p.Name, p, 0)
	return err
}

// Remove deletes the device profile with the given name. It implements api.Profiles.
func (s Store) Remove(ctx context.Context, by *access.Principal, name string) error {
	return kind.Remove(ctx, s.group, by, name, 0)
}

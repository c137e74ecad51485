package api

import (
	"context"

	"dormouse/internal/domain/profile"
	"dormouse/node/api/access"
)

// ProfilesPath is the API path of a tenant's profiles.
const ProfilesPath = "/service/lwm2m-agent/profiles"

// Profiles manages the profiles of the caller's tenant. A profile is a saved set of resource values
// with which devices are compared.
type Profiles interface {
	// List returns up to limit profiles ordered by name, starting after the name given in after.
	List(by *access.Principal, after string, limit int) ([]profile.Profile, error)
	// Get returns the named profile, or ErrNotFound if it does not exist.
	Get(by *access.Principal, name string) (profile.Profile, error)
	// Create stores a new profile. It returns ErrConflict if the name is already in use.
	Create(ctx context.Context, by *access.Principal, p profile.Profile) error
	// Put stores a profile, replacing any profile with the same name.
	Put(ctx context.Context, by *access.Principal, p profile.Profile) error
	Remove(ctx context.Context, by *access.Principal, name string) error
}

package backend

import (
	"context"

	"dormouse/actors/access"
	"dormouse/codec/compare"
)

// ProfilesPath is where the API has the profiles of a tenant.
const ProfilesPath = "/service/lwm2m-agent/profiles"

// Profiles are saved settings that devices are compared with. They are those of the caller's
// tenant.
type Profiles interface {
	// List lists at most limit of them by name, behind the one called after.
	List(by *access.Principal, after string, limit int) ([]compare.Profile, error)
	// Get returns ErrNotFound where there is none of that name.
	Get(by *access.Principal, name string) (compare.Profile, error)
	// Create stores one, or returns ErrConflict where its name is taken.
	Create(ctx context.Context, by *access.Principal, p compare.Profile) error
	// Put stores one, in place of any that has its name.
	Put(ctx context.Context, by *access.Principal, p compare.Profile) error
	Remove(ctx context.Context, by *access.Principal, name string) error
}

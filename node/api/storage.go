package api

import "context"

// StoragePath is the suffix that is appended to a tenant's API path to read the tenant's StorageUse.
const StoragePath = "/storage"

// Storage counts the bytes that tenants store and enforces their quotas. Tenants are identified by
// their IDs. The methods may be called concurrently.
type Storage interface {
	// Use returns a tenant's storage usage, whether or not the tenant has a quota.
	Use(ctx context.Context, tenant string) (StorageUse, error)
	// Limited reports whether the tenant has a quota.
	Limited(tenant string) bool
	// Reserve admits a change that will store approximately the given number of bytes. It returns
	// ErrLimit if the quota is already used up. An admitted change may exceed the quota.
	Reserve(ctx context.Context, tenant string, bytes int64) (Reservation, error)
}

// A Reservation is the part of a tenant's storage quota that is reserved for one change. It must be
// used by only one goroutine.
type Reservation interface {
	// Grow extends the reservation by further bytes of a file. It returns ErrLimit if they do not fit
	// into the quota.
	Grow(ctx context.Context, bytes int64) error
	// End ends the reservation. It must be called exactly once after the change, with the error that
	// the change returned.
	End(err error)
}

// StorageUse reports how many bytes a tenant stores, and how that compares with its quota.
type StorageUse struct {
	Bytes  int64            `json:"storedBytes"`
	Quota  int64            `json:"quota"` // in bytes; 0 means no quota
	Full   bool             `json:"full"`  // the quota is used up
	ByKind map[string]int64 `json:"byKind"`
	// Complete is false while a shard is being counted for the first time, or while a shard's leader
	// does not respond.
	Complete bool `json:"complete"`
}

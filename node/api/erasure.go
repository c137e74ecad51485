package api

import (
	"time"

	"dormouse/codec/platform"
)

const (
	// ErasureResource is the last segment of the path of one device's erasure, below platform.DevicesPath.
	ErasureResource = "erasure"
	// ErasuresPath lists the erasures of all tenants, and repeats them after a restore.
	ErasuresPath = "/cluster/erasures"
	// MaxErasures is the largest number of erasures in an [ErasureList].
	MaxErasures = 200
)

// Erasure says up to which time a tenant has erased the data of an endpoint name.
type Erasure struct {
	Tenant     string    `json:"tenant"`
	Endpoint   string    `json:"endpoint"`
	Source     string    `json:"source"`         // the ID of the device, which follows from its name
	Until      time.Time `json:"until,omitzero"` // data before this time is erased; zero for a device that has only moved
	ErasedAt   time.Time `json:"erasedAt,omitzero"`
	Unfinished bool      `json:"unfinished,omitempty"`
	Discarded  uint64    `json:"discardedReadings"`

	FormerTenants []FormerTenant `json:"formerTenants,omitempty"`
}

// FormerTenant is a tenant out of which a device has moved, and which an erasure must reach.
type FormerTenant struct {
	Tenant string    `json:"tenant"`
	Left   time.Time `json:"left"`           // tells apart tenants that have had the same ID
	Until  time.Time `json:"until,omitzero"` // the device's data before this time is erased in that tenant; zero if none is
}

// ErasureList is one page of the erasures of all tenants.
type ErasureList struct {
	Erasures []Erasure `json:"erasures"`
	After    string    `json:"after,omitempty"` // the query parameter that selects the next page; empty on the last page
}

// ErasurePath returns the path of the erasure of a device, whose ID or name must be escaped.
func ErasurePath(device string) string {
	return platform.DevicesPath + "/" + device + "/" + ErasureResource
}

package backend

import (
	"context"

	"dormouse/actors/access"
	"dormouse/codec/platform"
)

// DefaultsPath is where the device defaults of a tenant are.
const DefaultsPath = "/service/lwm2m-agent/deviceDefaults"

// DeviceDefaults are the settings that a device takes where it has none of its own.
type DeviceDefaults interface {
	// Defaults are those that a tenant has set.
	Defaults(tenant string) (platform.Fragments, error)
	// ChangeDefaults sets all that are named, or none of them; null removes one.
	ChangeDefaults(ctx context.Context, by *access.Principal, change platform.Fragments) error
}

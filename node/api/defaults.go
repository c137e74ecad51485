package api

import (
	"context"

	"dormouse/codec/platform"
	"dormouse/node/api/access"
)

// DefaultsPath is the API path of a tenant's default device settings.
const DefaultsPath = "/service/lwm2m-agent/deviceDefaults"

// DeviceDefaults manages a tenant's default device settings, which apply to every device that does not
// override them.
type DeviceDefaults interface {
	// Defaults returns the default settings that the tenant has set.
	Defaults(tenant string) (platform.Fragments, error)
	// ChangeDefaults atomically applies all settings in change. A JSON null removes a setting.
	ChangeDefaults(ctx context.Context, by *access.Principal, change platform.Fragments) error
}

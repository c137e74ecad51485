package api

import (
	"context"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api/access"
)

// ProtocolsPath is the API path of the device types, which are LwM2M object definitions together with
// the mappings of their resources.
const ProtocolsPath = "/service/lwm2m-agent/deviceProtocols"

// Protocols manages the device protocols (device types) of all tenants. A change applies to the tenant
// in which the caller acts. The zero version selects the newest version of an object.
type Protocols interface {
	// InForce returns the device protocols that apply to a tenant's devices, both its own and inherited
	// ones, in ascending order of object ID and version.
	InForce(tenant string) ([]DeviceProtocol, error)
	// Protocol returns the device protocol that applies to one version of an object, or ErrNotFound if
	// there is none.
	Protocol(tenant string, object uint16, v lwm2m.Version) (DeviceProtocol, error)
	// Upload imports a file of object definitions, either completely or not at all. It returns
	// ErrConflict if an object ID already belongs to a different object, unless how.Replace is set.
	Upload(ctx context.Context, by *access.Principal, file []byte, how ProtocolUpload) (UploadedProtocols, error)
	// RemoveProtocol removes the tenant's definition of an object and its mappings. If no version is
	// given, exactly one version must exist. It returns ErrConflict if the version is ambiguous, or if
	// the tenant has only inherited the definition and its mappings.
	RemoveProtocol(ctx context.Context, by *access.Principal, object uint16, v lwm2m.Version) error
	// Map sets the mapping that determines how the values of a resource are processed. An absent
	// mapping removes the tenant's own mapping, so that an inherited mapping applies again.
	Map(ctx context.Context, by *access.Principal, object uint16, v lwm2m.Version, resource uint16, mapping []byte) (devicetype.Mapping, error)
}

// DeviceProtocol is a device protocol together with the times at which its definition was created and
// last updated. Both times are zero for a built-in definition.
type DeviceProtocol struct {
	*devicetype.Protocol
	Created, Updated time.Time
}

// ProtocolUpload holds the options for uploading a file of object definitions.
type ProtocolUpload struct {
	DryRun  bool // report what would change, without changing anything
	Replace bool // allow replacing a different object that has the same ID

	Consent Consent // to turning secret resources into ordinary ones
}

// UploadedProtocols is the result of uploading a file of object definitions. For a dry run, it
// describes what the upload would change.
type UploadedProtocols struct {
	Objects []devicetype.Upload
	Remarks []model.Note
}

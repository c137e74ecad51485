package devicetypes

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/selections"
)

// Service stores and caches the device types of all tenants on one node. It is safe for concurrent use.
type Service struct {
	group *system.Group
	log   *slog.Logger

	decoders      func(tenant string) ([]string, error)
	tenantNames   func() ([]string, error)
	use           *selections.Use
	reportStopped ReportStopped
	putDecoder    PutDecoder

	observationsChanged func(ctx context.Context, tenant string, objects []uint16)

	remindedUpTo uint64 // the revision of the newest reminder that ReportOverdue has found

	view  atomic.Pointer[view]
	until atomic.Int64 // Unix time in nanoseconds until which view is used without checking for changes

	invalidations atomic.Uint64 // counts the calls of invalidateCache
	checked       atomic.Uint64 // the value of invalidations when view was last checked

	mu       sync.Mutex // guards the fields below, and is held while the store is read
	tenants  map[string]*uploads
	shared   *devicetype.Set     // the set for all tenants that have no uploads
	sharedOf *devicetype.Uploads // the management tenant's uploads from which shared was built
	failing  bool                // whether the last read of the store failed
}

// New creates the device type service. The store behind g must be open before any method of the service is called.
func New(g *system.Group, registry *selections.Registry, log *slog.Logger) *Service {
	s := &Service{group: g, log: log, tenants: map[string]*uploads{}}
	s.use = s.declareSelections(registry)
	return s
}

// Decode sets the function that lists the decoders to which a tenant's mappings may refer. That
// function receives the tenant name as stored in records. Decode must be called before any other
// method; otherwise no decoders are available.
func (s *Service) Decode(names func(tenant string) ([]string, error)) { s.decoders = names }

var _ api.Protocols = (*Service)(nil)

// InForce returns all device types that apply to a tenant's devices, including inherited types, ordered
// by object and version. It implements api.Protocols.
func (s *Service) InForce(tenant string) ([]api.DeviceProtocol, error) {
	all := s.Set(access.Stored(tenant)).Protocols()
	list := make([]api.DeviceProtocol, len(all))
	for i, p := range all {
		var err error
		if list[i], err = s.withTimestamps(tenant, p); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// Protocol returns the tenant's device type for the given object and version, or api.ErrNotFound.
// It implements api.Protocols.
func (s *Service) Protocol(tenant string, object uint16, v lwm2m.Version) (api.DeviceProtocol, error) {
	s.invalidateCache() // an edit starts from this result, so it must include what another node has just stored
	p, err := find(s.Set(access.Stored(tenant)), object, v)
	if err != nil {
		return api.DeviceProtocol{}, err
	}
	return s.withTimestamps(tenant, p)
}

// withTimestamps returns a device type together with the times at which its definition was created and last
// updated. The times are zero for a built-in definition.
func (s *Service) withTimestamps(tenant string, p *devicetype.Protocol) (d api.DeviceProtocol, err error) {
	d.Protocol = p
	switch p.Origin {
	case devicetype.BuiltIn:
		return d, nil
	case devicetype.Management:
		tenant = access.Management
	}
	stored, _, err := definitions.Get(s.group, tenant, devicetype.KeyOf(p.Object).String())
	d.Created = stored.Record.Created
	d.Updated = stored.Record.Updated
	return d, err
}

// find returns the device type for the given object version, or the newest device type if v is zero.
// Uploaded definitions take precedence over built-in definitions, as they do for devices. The error is
// api.ErrNotFound if there is no match.
func find(set *devicetype.Set, object uint16, v lwm2m.Version) (found *devicetype.Protocol, err error) {
	var known []string
	for _, p := range set.Protocols() {
		if p.Object.ID != object {
			continue
		}
		if name := p.Object.Version.String(); !slices.Contains(known, name) {
			known = append(known, name)
		}
		switch {
		case found != nil && found.Origin != devicetype.BuiltIn && p.Origin == devicetype.BuiltIn:
		case devicetype.Selects(v, p.Object.Version):
			found = p
		}
	}
	switch {
	case found != nil:
		return found, nil
	case len(known) > 0:
		return nil, api.Refuse(api.ErrNotFound, "There is no version %s of object %d. Known versions: %s.", actualVersion(v), object, strings.Join(known, ", "))
	}
	return nil, api.Refuse(api.ErrNotFound, "There is no device type for object %d. Upload the object's definition file.", object)
}

// actualVersion converts the version in a request to the actual object version: devicetype.VersionZero stands for
// version 0.0, and all other versions are returned unchanged.
func actualVersion(v lwm2m.Version) lwm2m.Version {
	if v == devicetype.VersionZero {
		return lwm2m.Version{}
	}
	return v
}

// label returns the ID, name and version of an object in the form used in error messages.
func label(o *model.Object) string {
	return fmt.Sprintf("Object %d %q version %s", o.ID, o.Name, o.Version)
}

// now returns the current time truncated to milliseconds, the precision of stored records.
func now() time.Time { return time.Now().Truncate(time.Millisecond) }

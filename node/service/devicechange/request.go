package devicechange

import (
	"context"
	"time"

	"dormouse/actors/desired"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/service/erasure"
	"dormouse/node/service/groups"
)

// Device is what a plan knows about a selected device.
type Device struct {
	ID       ids.Object
	Endpoint string
	Gateway  ids.Object // 0 unless it is an end device
	Created  time.Time

	EndDevices []ids.Object // of a gateway

	IsSuspended, IsReplaced, KeepsProfile bool
}

// Fleet has one tenant's devices and groups. Package node/service/fleet documents the methods.
type Fleet interface {
	groups.TableStore
	SelectAllDevices(context.Context, search.Search) (*api.DeviceSet, error)
	ReadForChange(context.Context, ids.Object) (Device, error)
	DirectGroups(ids.Object) ([]ids.Object, error)

	KeepProfile(ctx context.Context, id ids.Object, r desired.Revision, reportOnly bool) error
	StopKeeping(context.Context, ids.Object) error
	DesiredState(context.Context, ids.Object) (platform.DesiredState, error)
}

// Revisions stores the revisions of profiles. Package node/service/profiles documents the method.
type Revisions interface {
	Current(ctx context.Context, by *access.Principal, tenant, profile string) (desired.Revision, error)
}

// Eraser erases the data of one tenant's devices. Package node/service/erasure documents the methods.
type Eraser interface {
	PlanErasureAmong(context.Context, ids.Object, api.ErasureRequest, erasure.Selection) (*erasure.Plan, error)
	Apply(context.Context, *erasure.Plan, api.ErasureAuditor) (api.ErasureResult, error)
}

// Services are the parts of a node that carry out the changes of one tenant.
type Services struct {
	Door      *owner.Door
	Fleet     Fleet
	Revisions Revisions
	Eraser    Eraser
	// Stopping is closed when the node begins to stop.
	Stopping <-chan struct{}
}

// Request is one request for a change.
type Request struct {
	Services
	Router
	Inventory api.Backend

	By        *access.Principal
	Arguments Arguments
	// Named has the devices that the request names one by one.
	Named []ids.Object
	// NotExcluded returns all devices that pass the exclusions of the request's filter, or nil if it has none. It may be nil itself.
	NotExcluded func() (*api.DeviceSet, error)
	// DeviceTimeout limits the change of each device.
	DeviceTimeout time.Duration

	selected *api.DeviceSet // set once the arguments have been checked
}

// isExcluded reports whether a negated term of the request's filter excludes one of the tenant's devices.
func (r *Request) isExcluded(id ids.Object) (bool, error) {
	if r.NotExcluded == nil {
		return false, nil
	}
	passed, err := r.NotExcluded()
	return passed != nil && !passed.Has(id), err
}

// Router has the plans and the audit log that the API's routes for single devices use. It acts for the sender of one request.
type Router interface {
	// PlanDeletion and PlanMove return functions that also write the audit entries.
	PlanDeletion(devices []ids.Object) (api.Plan, Apply, error)
	PlanMove(devices []ids.Object, tenant string) (api.Plan, Apply, error)
	PlanRegrouping(api.ConfigPlan) (api.Plan, error)
	// RoomIn returns an error unless the tenant exists.
	RoomIn(tenant string) (Room, error)

	// RecordFirst commits audit entries before their change, also on a full disk if each of them is small.
	RecordFirst([]access.Record) error
	// Record commits the audit entry for a change that has been made. Concurrent calls share a commit.
	Record(access.Record)
	// Unrecorded returns the number of entries that Record has failed to commit, and the last cause.
	Unrecorded() (entries int64, cause error)
	// RecordErasures is an api.ErasureAuditor.
	RecordErasures(ctx context.Context, entries []api.ErasureEntry, erase func(context.Context) error) error
	// BaseURL returns the beginning of the links in audit entries.
	BaseURL() string
}

// Apply changes one device, and writes its audit entries. It is called concurrently.
type Apply func(context.Context, ids.Object, api.Consent) error

// steps are what a change does with its arguments. Only plan is required.
type steps struct {
	// skip returns the reason for which a selected device is left alone, as a clause, or "". It is called concurrently.
	skip func(Device) (reason string, err error)
	// takesEndDevices says that changing a gateway changes its end devices too.
	takesEndDevices bool
	// countsAllEndDevices says that the plan and the report also count the end devices that are not selected.
	countsAllEndDevices bool
	// silencesEndDevices says that the plan names all end devices, but does not count them, because they only stop reporting.
	silencesEndDevices bool
	// plan returns what the change does to some of the devices, and the function that changes each of them.
	plan func(devices []ids.Object) (api.Plan, Apply, error)
	// overall returns what the plan says once for all devices, whose number is its argument.
	overall func(devices int64) api.Plan
	// begin runs once, before the first device is changed.
	begin func(context.Context) error
	// afterword returns a sentence for the report, or "".
	afterword func() string
}

// withoutEffects returns steps.plan for a change that needs no consent.
func withoutEffects(apply Apply) func([]ids.Object) (api.Plan, Apply, error) {
	return func([]ids.Object) (api.Plan, Apply, error) { return api.Plan{}, apply, nil }
}

// alwaysAsk returns the plan with an effect that concerns all devices.
func alwaysAsk(code string, devices int64, message string) api.Plan {
	return api.Plan{Effects: []platform.Effect{{Code: code, Message: message, Counts: map[string]int64{"devices": devices}}}}
}

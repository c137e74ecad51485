package admin

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/model"
	"dormouse/node/api"
	"dormouse/node/core/admission"
	"dormouse/node/core/claims"
	"dormouse/node/core/owner"
	"dormouse/node/service/coverage"
	"dormouse/node/service/groups"
)

// Options is what the HTTP face needs. Backend is mandatory.
type Options struct {
	// Address is host:port of the listener. Port 0 is any.
	Address string
	// Listener, if it is set, takes the place of a listener on Address.
	Listener net.Listener
	// TLS, where set, is what the listener speaks.
	TLS *tls.Config
	// AnyHost answers to every name of a host. Else only those of this machine are
	// known, as is good for a listener on loopback without TLS: see admission.
	AnyHost bool
	// Proxied: requests come by way of a proxy on this machine, whose X-Forwarded-For says
	// from where.
	Proxied bool
	// Backend is the node as a tenant sees it. It is called for each request.
	Backend func(tenant string) api.Backend
	// Access lets people in; nil: nobody.
	Access api.Access
	// Cluster answers /cluster; nil: 404.
	Cluster api.Cluster
	// Processes are the running nodes; nil: 404.
	Processes api.Processes
	// Doctor examines the cluster; nil: 404.
	Doctor api.Doctor
	// Coverage works out what changes do to stored selections of devices. It may be nil.
	Coverage coverage.API
	// Archives tells Parquet archives to remove the readings of a tenant. It may be nil.
	Archives TenantArchives
	// Bulk is files of registrations, as a tenant sees them; nil: there are none.
	Bulk func(tenant string) api.Bulk
	// Defaults are the device defaults of all tenants; nil: 404.
	Defaults api.DeviceDefaults
	// BulkOperations are those of a tenant; setting it adds BulkOperationRoutes to Routes.
	BulkOperations func(tenant string) api.BulkOperations
	// CancelJob stops a bulk operation or a campaign of a tenant. It is required if the backend can have any.
	CancelJob func(ctx context.Context, tenant string, id int64) error
	// BlockedSchedules returns the schedules of a tenant that cannot start their runs. It may be nil.
	BlockedSchedules func(ctx context.Context, tenant string) ([]api.BlockedSchedule, error)
	// Telemetry is what devices reported, as a tenant sees it; nil: events in the lives of
	// devices are all that there is.
	Telemetry func(tenant string) api.Telemetry
	// Pacer makes the export of alarms give way to devices. If it is nil, the export never rests.
	Pacer *owner.Pacer
	// Groups returns the device groups of a tenant, which the parameter "group" selects. If it is nil, that parameter gets 404.
	Groups func(tenant string) groups.TableSource
	// Refusals are the devices that were refused, as far as a tenant may know; nil: 404.
	Refusals func(ctx context.Context, tenant string) (api.Refusals, error)
	// PostOperations is what runs on devices after they registered; nil: 404.
	PostOperations api.PostOperations
	// Upkeep is what tenants decided about looking after their fleets; nil: 404.
	Upkeep api.Upkeep
	// Protocols is the device protocols of all tenants; nil: there are no addresses for them.
	Protocols Protocols
	// Model is the definitions of objects that hold for a tenant; nil: the built-in ones.
	Model func(tenant string) *model.Registry
	// Profiles are what devices are compared with; nil: there is no comparison.
	Profiles api.Profiles
	// Decoders are the decoder services of all tenants; nil: there are no addresses for them.
	Decoders api.Decoders
	// Retention is how long tenants keep what devices reported; nil: there are no rules.
	Retention api.Retention
	// Storage holds tenants to their quota of stored bytes; nil: nothing is counted.
	Storage api.Storage
	// Claims locks editable resources while they are changed. If it is nil, they are locked only on this node.
	Claims *claims.Service
	// Routes are the routes of further features, such as BulkOperationRoutes.
	Routes []RouteSet
	// Ready lists what must be well for the node to serve; nil: nothing. It
	// is called by every /readyz, concurrently, and must not block.
	Ready func() []api.Condition
	// PartlyReady lists the conditions of /readyz?partial=true, and Serving lists those of /servez.
	// They are called like Ready, which is also their default.
	PartlyReady, Serving func() []api.Condition
	// Pages makes the web interface of the API and of who asks from where; nil: there is none.
	Pages func(api http.Handler, source func(*http.Request) netip.Addr) http.Handler
	// Metrics answers /metrics; nil: 404.
	Metrics http.Handler
	// TenantOptions keeps /tenant/options; nil: there is no such address.
	TenantOptions api.TenantOptions
	// FormatLevel returns the format level that is in force. If it is nil, the level is the newest of this program.
	FormatLevel func() format.Level
	// Version is shown by /version where the build has none of its own.
	Version string
	// Timeout bounds one API request, 0 is 30 s.
	Timeout time.Duration
	// InFlight bounds the API requests of one tenant at work, 0 is 256; beyond it the
	// answer is 503 at once.
	InFlight int
	// Exports has the slots for streamed files, which the API shares with the pages. If it is nil, the API has its own.
	Exports *admission.Pool
	// Logger gets failures that no client is told of; nil discards them.
	Logger *slog.Logger
	// Served, where set, is told of every request, concurrently.
	Served func(Served)
}

// Served is one request that was answered. Route is the pattern that it took,
// so that there are few of them.
type Served struct {
	Method, Route string
	Status        int
	Duration      time.Duration
}

func (o Options) withDefaults() Options {
	if o.Timeout == 0 {
		o.Timeout = 30 * time.Second
	}
	if o.InFlight == 0 {
		o.InFlight = 256
	}
	if o.Exports == nil {
		o.Exports = admission.NewExports()
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Claims == nil {
		o.Claims = claims.New(nil)
	}
	if o.Pacer == nil {
		o.Pacer = &owner.Pacer{Pressure: func() owner.Pressure { return owner.PressureCalm }}
	}
	if o.FormatLevel == nil {
		o.FormatLevel = func() format.Level { return format.Program().Newest }
	}
	if o.Bulk == nil {
		o.Bulk = func(string) api.Bulk { return noBulk{} }
	}
	if o.Ready == nil {
		o.Ready = func() []api.Condition { return nil }
	}
	if o.PartlyReady == nil {
		o.PartlyReady = o.Ready
	}
	if o.Serving == nil {
		o.Serving = o.Ready
	}
	return o
}

// site is the tree of resources.
type site struct {
	Options
	pages   bool // there is a web interface
	slots   slots
	table   map[string]resource // by pattern: all that there is
	filters filterNames

	editables   []editable
	configKinds map[string]api.ConfigKind // the kinds that configuration files can have, by name
}

// NewHandler is the whole face without a listener.
func NewHandler(o Options) http.Handler {
	s, mux := newSite(o)
	return withVisibleEnds(s.admit(mux, o.Served))
}

func newSite(o Options) (*site, *http.ServeMux) {
	o = o.withDefaults()
	s := &site{Options: o, slots: newSlots(o.InFlight), table: map[string]resource{}}
	s.editables = slices.Clone(editableResources)
	s.configKinds = map[string]api.ConfigKind{}
	mux := http.NewServeMux()
	if o.BulkOperations != nil {
		o.Routes = append(slices.Clone(o.Routes), BulkOperationRoutes(o.BulkOperations))
	}
	s.mount(mux, append([]RouteSet{standardRoutes(o)}, o.Routes...))
	if o.Pages != nil {
		mux.Handle(pagesPath, o.Pages(mux, s.source))
		s.pages = true
	}
	return s, mux
}

// standardRoutes are the routes that the fields of Options serve. A new feature is not listed
// here: it brings a RouteSet of its own.
func standardRoutes(o Options) RouteSet {
	return RouteSet{func(s *site) []route {
		return slices.Concat(
			s.rootRoutes(), s.documentRoutes(), s.operatorRoutes(o), s.startRoutes(o.Version),
			s.objectRoutes(), s.identityRoutes(), s.relationRoutes(), s.binaryRoutes(), s.packageRoutes(),
			s.registrationRoutes(), s.bulkRoutes(), s.credentialsRoutes(), s.defaultsRoutes(o.Defaults), s.refusalRoutes(o.Refusals),
			s.deviceRoutes(), s.searchRoutes(), s.browseRoutes(), s.messageRoutes(), s.compareRoutes(), s.overviewRoutes(o.Upkeep),
			s.operationRoutes(), s.triggerRoutes(), s.postOperationsRoutes(), s.cancelFirmwareRoutes(),
			s.measurementRoutes(), s.eventRoutes(), s.eventFileRoutes(), s.alarmRoutes(), s.retentionRoutes(), s.protocolRoutes(), s.suggestedRoutes(), s.decoderRoutes(),
			s.userRoutes(), s.groupRoutes(), s.tenantRoutes(), s.optionRoutes(o.TenantOptions), s.storageRoutes(), s.tokenRoutes(), s.sessionRoutes(), s.auditRoutes(),
			s.clusterRoutes(), s.processRoutes(o.Processes), s.backupRoutes(), s.doctorRoutes(),
		)
	}}
}

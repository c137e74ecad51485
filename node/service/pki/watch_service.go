package pki

import (
	"log/slog"
	"net/url"
	"runtime"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// UsagePath returns the API path of a tenant's certificate Usage.
func UsagePath(tenant string) string {
	return platform.TenantsPath + "/" + url.PathEscape(tenant) + "/certificate-usage"
}

// SessionPath returns the API path of the api.SessionCertificate of the device with the given ID.
func SessionPath(id string) string { return platform.ObjectsPath + "/" + id + "/sessionCertificate" }

// WatchOptions configure a Watch. All fields are required.
type WatchOptions struct {
	Door        *owner.Door
	Local       wire.Reader // this node's store
	State       wire.Reader // reads records from all shards
	Trust       *Service
	Servers     func() (ServerSet, error) // returns the server certificates; must not create any
	ESTValidity time.Duration
	// Tenants lists all tenants, and Alarms returns the alarm service of one tenant. Both use the names
	// under which tenants are stored.
	Tenants func() ([]string, error)
	Alarms  func(tenant string) WatchAlarms
	Logger  *slog.Logger
}

// Watch reports how certificates are used, and raises alarms before they expire. It is safe for
// concurrent use. Its methods take tenant names as they appear in the API.
type Watch struct {
	o      WatchOptions
	shards []shardCache
	scans  chan struct{} // limits the concurrent scans, so that half of the processors remain for devices
}

// NewWatch returns a certificate monitoring service. It raises alarms only while Run is running.
func NewWatch(o WatchOptions) *Watch {
	maxScans := max(1, runtime.GOMAXPROCS(0)/2)
	return &Watch{o: o, shards: make([]shardCache, o.Door.Env.Shards), scans: make(chan struct{}, maxScans)}
}

// Door returns the router for calls to shard leaders, and an empty tenant name. It implements owner.Service.
func (s *Watch) Door() (*owner.Door, string) { return s.o.Door, "" }

// In implements owner.Service. It returns s itself, because the tenant is passed in the arguments of
// each call.
func (s *Watch) In(string) *Watch { return s }

// Package certwatch counts the devices that use each trusted CA, and raises alarms before certificates
// expire.
//
//	contact records ─▶ a count at each shard's leader ─▶ Usage ─┐
//	trusted CAs, and the servers' certificates ─────────────────┴▶ Findings ─▶ alarms, doctor
//
// The package stores nothing except the alarms. It knows the certificate of a device's newest session with
// the LwM2M server, unless the server has ended that session. Nothing is counted for a tenant that has no trusted CA.
package certwatch

import (
	"log/slog"
	"net/url"
	"runtime"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/platform"
	"dormouse/node/core/owner"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/servercerts"
)

// UsagePath returns the API path of a tenant's certificate Usage.
func UsagePath(tenant string) string {
	return platform.TenantsPath + "/" + url.PathEscape(tenant) + "/certificate-usage"
}

// SessionPath returns the API path of the Session description for the device with the given ID.
func SessionPath(id string) string { return platform.ObjectsPath + "/" + id + "/sessionCertificate" }

// Options configure a Service. All fields are required.
type Options struct {
	Door        *owner.Door
	Local       endpoint.State // this node's store
	State       endpoint.State // reads records from all shards
	Trust       *pki.Service
	Servers     func() (servercerts.Set, error) // returns the server certificates; must not create any
	ESTValidity time.Duration
	// Tenants lists all tenants, and Alarms returns the alarm service of one tenant. Both use the names
	// under which tenants are stored.
	Tenants func() ([]string, error)
	Alarms  func(tenant string) Alarms
	Logger  *slog.Logger
}

// Service reports how certificates are used, and raises alarms before they expire. It is safe for
// concurrent use. Its methods take tenant names as they appear in the API.
type Service struct {
	o      Options
	shards []shardCache
	scans  chan struct{} // limits the concurrent scans, so that half of the processors remain for devices
}

// New returns a certificate monitoring service. It raises alarms only while Run is running.
func New(o Options) *Service {
	maxScans := max(1, runtime.GOMAXPROCS(0)/2)
	return &Service{o: o, shards: make([]shardCache, o.Door.Env.Shards), scans: make(chan struct{}, maxScans)}
}

// Door returns the router for calls to shard leaders, and an empty tenant name. It implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.o.Door, "" }

// In implements owner.Service. It returns s itself, because the tenant is passed in the arguments of
// each call.
func (s *Service) In(string) *Service { return s }

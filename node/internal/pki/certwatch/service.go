// Package certwatch counts the devices under each trusted CA, and warns before certificates end.
//
//	contact records ─▶ a count at each shard's leader ─▶ Usage ─┐
//	trusted CAs, and the servers' certificates ─────────────────┴▶ Findings ─▶ alarms, doctor
//
// It stores nothing but the alarms. It knows a device's certificate only while the device has a
// session at the LwM2M server. Nothing is counted for a tenant that trusts no CA.
package certwatch

import (
	"log/slog"
	"net/url"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/platform"
	"dormouse/node/internal/pki/servercerts"
	"dormouse/node/internal/pki/trust"
	"dormouse/node/owner"
)

// UsagePath returns the route of a tenant's Usage.
func UsagePath(tenant string) string {
	return platform.TenantsPath + "/" + url.PathEscape(tenant) + "/certificate-usage"
}

// SessionPath returns the route of a device's Session.
func SessionPath(id string) string { return platform.ObjectsPath + "/" + id + "/sessionCertificate" }

// Options of New. All are needed.
type Options struct {
	Door        *owner.Door
	Local       endpoint.State // this node's store
	State       endpoint.State // of all shards
	Trust       *trust.Service
	Servers     func() (servercerts.Set, error) // must not make certificates
	ESTValidity time.Duration
	// Tenants lists all tenants, and Alarms takes one, by the names that records have for them.
	Tenants func() ([]string, error)
	Alarms  func(tenant string) Alarms
	Logger  *slog.Logger
}

// Service may be used concurrently. Its methods take tenants by the names of the API.
type Service struct {
	o      Options
	shards []shardCache
}

// New returns the service. Run must be called for alarms to be raised.
func New(o Options) *Service {
	return &Service{o: o, shards: make([]shardCache, o.Door.Env.Shards)}
}

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.o.Door, "" }

// In implements owner.Service. The arguments of a call name the tenant.
func (s *Service) In(string) *Service { return s }

package pki

import (
	"context"
	"crypto/tls"
	"errors"
	"slices"
	"time"

	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

const (
	maxServerCertificates = 32
	// makeTimeout is how long a handshake waits for the initial server certificates to be generated.
	makeTimeout   = 10 * time.Second
	awaitInterval = 20 * time.Millisecond
)

// serverRecord is the stored form of a ServerCertificate.
type serverRecord struct {
	KeyPair
	Server  Server    `json:"server"`
	Default bool      `json:"default,omitempty"`
	Added   time.Time `json:"added"`
}

var serverCertificatesKind = system.NewKind("server certificate", access.PlatformAdmin, maxServerCertificates, func(r *serverRecord) error {
	_, err := r.Certificates()
	return err
}).Showing(func(r *serverRecord) any {
	view := r.AuditView()
	view["server"] = r.Server
	view["default"] = r.Default
	return view
}).KeptByRestore().
	WithSealedFields(func(_ string, d *system.Defined[serverRecord]) []system.SealedField { return d.Record.sealedFields() })

// ServerCertificates reads and changes the server certificates. It is safe for concurrent use.
type ServerCertificates struct {
	store AuthorityStore
	hosts []string      // the hosts for which the initial certificates are generated
	turn  chan struct{} // a lock that is held while this node changes a certificate
	cache system.Cache[ServerSet]
}

// NewServerCertificates returns the server certificate service. hosts lists the names and addresses at which devices
// reach the cluster.
func NewServerCertificates(store AuthorityStore, hosts []string) *ServerCertificates {
	return &ServerCertificates{store: store, hosts: hosts, turn: make(chan struct{}, 1)}
}

// Stored returns the server certificates that have been replicated to this node. Unlike [ServerCertificates.All], it
// never waits or generates certificates, so the result is empty until some node has called All.
func (s *ServerCertificates) Stored() (ServerSet, error) {
	set, err := s.cache.Current(s.store.Group, s.readSet)
	if err != nil {
		return nil, err
	}
	return *set, nil
}

func (s *ServerCertificates) readSet() (*ServerSet, error) {
	list, err := serverCertificatesKind.List(s.store.Group, access.Management, "", maxServerCertificates)
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(list, func(a, b system.Defined[serverRecord]) int { return a.Record.Added.Compare(b.Record.Added) })
	set := make(ServerSet, len(list))
	for i, d := range list {
		if set[i], err = s.open(d); err != nil {
			return nil, err
		}
	}
	return &set, nil
}

// open parses a stored server certificate and decrypts its private key. A decryption failure is
// recorded in the certificate instead of being returned.
func (s *ServerCertificates) open(d system.Defined[serverRecord]) (*ServerCertificate, error) {
	chain, err := d.Record.Certificates()
	if err != nil {
		return nil, err
	}
	c := &ServerCertificate{Name: d.Name, Server: d.Record.Server, Default: d.Record.Default, Chain: chain, revision: d.Revision, record: d.Record}
	key, err := d.Record.OpenKey(s.store.Env.Seal)
	c.keyErr = err
	if err == nil {
		c.tls = &tls.Certificate{Certificate: sentChain(chain), PrivateKey: key, Leaf: chain[0]}
	}
	return c, nil
}

// All returns all server certificates. If none exist yet, it first generates a default certificate for
// each server.
func (s *ServerCertificates) All(ctx context.Context) (ServerSet, error) {
	if set, err := s.Stored(); err != nil || len(set) > 0 {
		return set, err
	}
	if err := s.change(ctx, func(ServerSet) error { return nil }); err != nil {
		return nil, err
	}
	return s.Stored()
}

// change calls f with the current server certificates, while holding the lock that serializes this
// node's changes. It generates the initial certificates first if none exist.
func (s *ServerCertificates) change(ctx context.Context, f func(ServerSet) error) error {
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	set, err := s.Stored()
	if err == nil && len(set) == 0 {
		set, err = s.generateInitialCertificates(ctx)
	}
	if err != nil {
		return err
	}
	return f(set)
}

// generateInitialCertificates generates the cluster's CA and a default certificate for each server, stores them
// atomically, and returns the resulting set.
func (s *ServerCertificates) generateInitialCertificates(ctx context.Context) (ServerSet, error) {
	now := time.Now()
	by := system.NodeIn(access.Management)
	authority, err := s.store.New(ServerCA, "dormouse servers", now, now.AddDate(validityYears, 0, 0))
	if err != nil {
		return nil, err
	}
	edits := []system.Edit{authority.Edit()}
	for _, server := range []Server{LwM2MServer, BootstrapServer} {
		chain, key, err := generate(authority, s.hosts, now)
		if err != nil {
			return nil, err
		}
		pair, err := SealKeyPair(s.store.Env.Seal, chain, key)
		if err != nil {
			return nil, err
		}
		edits = append(edits, serverCertificatesKind.Creating(string(server), serverRecord{pair, server, true, now}))
	}
	if _, err := s.store.Group.Define(ctx, by, edits...); err != nil && !errors.Is(err, api.ErrConflict) {
		return nil, err
	}
	return s.awaitInitialCertificates(ctx) // after a conflict, this returns the certificates that another node stored first
}

// awaitInitialCertificates waits until the initial server certificates have been replicated to this node, and returns
// them.
func (s *ServerCertificates) awaitInitialCertificates(ctx context.Context) (ServerSet, error) {
	for {
		if set, err := s.Stored(); err != nil || len(set) > 0 {
			return set, err
		}
		if !timing.Sleep(ctx, awaitInterval) {
			return nil, ctx.Err()
		}
	}
}

// ForHandshake returns the certificate and key that a server presents to a client that sent the given server
// name indication.
func (s *ServerCertificates) ForHandshake(server Server, sni string) (*tls.Certificate, error) {
	ctx, cancel := context.WithTimeout(context.Background(), makeTimeout)
	defer cancel()
	set, err := s.All(ctx)
	if err != nil {
		return nil, err
	}
	c := set.Choose(server, sni, time.Now())
	return c.tls, c.keyErr
}

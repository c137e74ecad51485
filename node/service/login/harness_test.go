package login

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

// cheap is a cost for tests.
var cheap = access.Cost{Memory: 64, Time: 1, Threads: 1}

// state is a system group in memory: one state that every node has, and who leads.
type state struct {
	storetest.Store
	mu     sync.Mutex
	term   uint64
	leader *node
	held   []func(err error) // nil to commit
	hold   bool
}

// node is a system.Store, a Service and an owner.Cluster that finds the one that leads.
type node struct {
	*Service
	id  ids.Node
	sys *state
}

func (n *node) Get(s ids.Shard, c wire.Class, key, dst []byte) ([]byte, bool, error) {
	return n.sys.Get(s, c, key, dst)
}

func (n *node) Scan(s ids.Shard, c wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	return n.sys.Scan(s, c, from, to, reverse, f)
}

func (n *node) Lead() (uint64, bool) {
	n.sys.mu.Lock()
	defer n.sys.mu.Unlock()
	return n.sys.term, n.sys.leader == n
}

func (n *node) Propose(term uint64, b *wire.Batch, done func(error)) {
	n.sys.mu.Lock()
	defer n.sys.mu.Unlock()
	commit := func(err error) {
		if err == nil && (n.sys.term != term || n.sys.leader != n) {
			err = system.ErrElsewhere
		}
		if err == nil {
			n.sys.Apply(ids.System, b)
		}
		go done(err)
	}
	if n.sys.hold {
		n.sys.held = append(n.sys.held, commit)
		return
	}
	commit(nil)
}

// lead makes a node the leader, in another term.
func (s *state) lead(n *node) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.term++
	s.leader = n
}

// Owner implements owner.Cluster: nodes are numbered from 1.
func (n *node) Owner(ids.Shard) (ids.Node, bool, bool) {
	n.sys.mu.Lock()
	defer n.sys.mu.Unlock()
	if n.sys.leader == nil {
		return 0, false, false
	}
	return n.sys.leader.id, n.sys.leader == n, true
}

// Read implements owner.Cluster.
func (n *node) Read(_ ids.Shard, done func(error)) { done(nil) }

// Call implements owner.Cluster.
func (n *node) Call(ctx context.Context, _ ids.Node, kind byte, request []byte) ([]byte, error) {
	n.sys.mu.Lock()
	to := n.sys.leader
	n.sys.mu.Unlock()
	if to == nil { // the leader has gone since the caller asked for it
		return nil, system.ErrElsewhere
	}
	door, _ := to.group.Door()
	return door.Serve(ctx, n.id, kind, request)
}

// write has entries written in the audit.
func (n *node) write(ctx context.Context, list ...access.Deed) error {
	return writeAudit.Do(ctx, n.Service, nil, shapeOfDeeds(list))
}

// options are those of a node in a test.
type options struct {
	Options
	AuditMost int
}

// start makes the service of a node.
func (n *node) start(o options) {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	door := owner.NewDoor(owner.Options{Cluster: n, Env: &endpoint.Env{}, Logger: o.Log})
	o.Group = system.New(system.Options{Store: n, Door: door, AuditMost: o.AuditMost, Now: o.Now})
	n.Service = New(o.Options)
	door.Open(nil, n.Service)
}

// world is nodes, a clock that tests move, and what was logged.
type world struct {
	testing.TB
	sys   *state
	nodes []*node
	*node // the first
	mu    sync.Mutex
	time  time.Time
	log   *bytes.Buffer
	admin access.Principal
}

func (w *world) now() time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.time
}

func (w *world) pass(d time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.time = w.time.Add(d)
}

const adminPassword = "planted-admin-password"

// newWorld has nodes of which the first leads, the tenants management and acme, and
// their admins, admin and ann.
func newWorld(t testing.TB, nodes int, change func(*options)) *world {
	w := &world{TB: t, sys: &state{}, time: time.UnixMilli(1_800_000_000_123), log: new(bytes.Buffer)}
	out := &guarded{w: w.log}
	for i := range nodes {
		n := &node{sys: w.sys, id: ids.Node(i) + 1}
		o := options{Options: Options{Cost: cheap, Now: w.now, Log: slog.New(slog.NewTextHandler(out, &slog.HandlerOptions{Level: slog.LevelDebug}))}}
		if change != nil {
			change(&o)
		}
		n.start(o)
		w.nodes = append(w.nodes, n)
	}
	w.node = w.nodes[0]
	w.sys.lead(w.node)
	if shown, err := w.First(t.Context(), adminPassword); err != nil || shown != "" {
		t.Fatal(shown, err)
	}
	w.admin = w.login("management/admin:" + adminPassword)
	if _, err := w.CreateTenant(t.Context(), &w.admin, access.NewTenant{ID: "Acme", Name: "Acme Inc."}); err != nil {
		t.Fatal(err)
	}
	acting := w.login("acme/management/admin:" + adminPassword)
	if _, err := w.CreateUser(t.Context(), &acting, access.NewUser{Name: "Ann", Roles: access.RoleTenantAdmin, Password: annPassword}); err != nil {
		t.Fatal(err)
	}
	return w
}

const annPassword = "planted-ann-password"

type guarded struct {
	mu sync.Mutex
	w  *bytes.Buffer
}

func (g *guarded) Write(b []byte) (int, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.w.Write(b)
}

var home = netip.MustParseAddr("192.0.2.1")

func basic(s string) string { return "Basic " + base64.StdEncoding.EncodeToString([]byte(s)) }

func (w *world) try(n *node, credentials string, from netip.Addr) (access.Principal, error) {
	header := basic(credentials)
	if strings.HasPrefix(credentials, "dm_") {
		header = "Bearer " + credentials
	}
	return n.Login(w.Context(), access.Request{Authorization: header, Source: from})
}

func (w *world) login(credentials string) access.Principal {
	w.Helper()
	p, err := w.try(w.node, credentials, home)
	if err != nil {
		w.Fatalf("%s: %v", credentials, err)
	}
	return p
}

// user makes a user of acme.
func (w *world) user(name string, roles access.Roles) access.User {
	w.Helper()
	ann := w.login("acme/ann:" + annPassword)
	u, err := w.CreateUser(w.Context(), &ann, access.NewUser{Name: name, Roles: roles, Password: access.Secret("planted-" + name)})
	if err != nil {
		w.Fatal(err)
	}
	return u
}

// kind names the kind of an error.
func kind(err error) string {
	for _, k := range []struct {
		name string
		err  error
	}{{"unauthorized", access.ErrUnauthorized}, {"forbidden", access.ErrForbidden}, {"elsewhere", system.ErrElsewhere}} {
		if isKind(err, k.err) {
			return k.name
		}
	}
	if _, ok := err.(*access.Throttled); ok {
		return "throttled"
	}
	if err == nil {
		return "ok"
	}
	name, _ := api.Describe(err)
	if name == "" {
		return fmt.Sprintf("internal: %v", err)
	}
	return name
}

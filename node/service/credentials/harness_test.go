package credentials

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/shell"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/core/owner"
	"dormouse/persistence/seal"
)

const shards = 8

// disk is a State in memory and what commits to it, in order. hold keeps back
// what is proposed until it is let go, or lost in a crash.
type disk struct {
	*storetest.Store
	mu    sync.Mutex
	hold  func(shard ids.Shard, b *wire.Batch) bool // nil: commit all
	held  []func(err error)
	reads int
	full  error // what commits answer
}

func (d *disk) Get(s ids.Shard, c wire.Class, key, dst []byte) ([]byte, bool, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.reads++
	return d.Store.Get(s, c, key, dst)
}

func (d *disk) propose(shard ids.Shard, b *wire.Batch, done func(error)) {
	d.mu.Lock()
	finish := func(err error) {
		if err == nil {
			d.Apply(shard, b)
		}
		done(err)
	}
	if d.hold != nil && d.hold(shard, b) {
		d.held = append(d.held, finish)
		d.mu.Unlock()
		return
	}
	err := d.full
	d.mu.Unlock()
	finish(err)
}

// letGo ends the holding: what was held commits, or fails.
func (d *disk) letGo(err error) {
	d.mu.Lock()
	held := d.held
	d.held, d.hold = nil, nil
	d.mu.Unlock()
	for _, finish := range held {
		finish(err)
	}
}

// holdClass holds what writes to a class.
func (d *disk) holdClass(c wire.Class) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.hold = func(_ ids.Shard, b *wire.Batch) (holds bool) {
		_ = b.Each(func(w wire.Write) error { holds = holds || w.Class == c; return nil })
		return holds
	}
}

// node is a Store over a real shell; its endpoints know of credentials alone.
type node struct {
	*testing.T
	*Store
	disk  *disk
	shell *shell.Shell
	log   *strings.Builder // of the Store, at every level
}

var ring = func() *seal.Ring {
	r, err := seal.New(bytes.Repeat([]byte{7}, seal.KeySize))
	if err != nil {
		panic(err)
	}
	return r
}()

// inTime runs a test on a clock of its own.
func inTime(t *testing.T, f func(t *testing.T, n *node)) {
	synctest.Test(t, func(t *testing.T) { f(t, start(t, &disk{Store: new(storetest.Store)})) })
}

func start(t *testing.T, d *disk) *node {
	n := &node{T: t, disk: d, log: new(strings.Builder)}
	env := &endpoint.Env{
		State: d, Key: ids.Key{1}, Shards: shards, Model: model.Core(), Seal: ring,
		Random: func() uint32 { return 1 }, Full: func() bool { return false },
		Level: func() format.Level { return format.Program().Newest },
	}
	var err error
	n.shell, err = shell.New(shell.Options{
		Env: env, Propose: d.propose, Send: func([]shell.Out) {}, Loops: 2,
		Load: func(s *endpoint.Shard, id ids.Endpoint) (shell.Cell, error) { return endpoint.LoadFrom(s, id) },
	})
	if err != nil {
		t.Fatal(err)
	}
	for id := range ids.Shard(shards) {
		n.shell.Lead(id, func(err error) {
			if err != nil {
				t.Errorf("lead shard %d: %v", id, err)
			}
		})
	}
	n.shell.Start()
	synctest.Wait()
	t.Cleanup(n.shell.Stop)
	logger := slog.New(slog.NewTextHandler(n.log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	n.Store = New(env, d, owner.NewDoor(owner.Options{Env: env, Logger: logger}), logger)
	n.door.Open(n.shell, n.Store)
	return n
}

// at is a shard that the node leads.
func (n *node) at(shard ids.Shard) owner.Here {
	at, _ := n.door.Led(shard)
	return at
}

// of is the shard of an endpoint.
func (n *node) of(name string) owner.Here { return n.at(n.env.Shards.Of(n.env.Key.Endpoint(name))) }

// pass lets virtual time go by.
func pass(d time.Duration) { <-time.After(d) }

var background = context.Background()

func of(endpoint, identity, key string) platform.NewCredentials {
	return platform.NewCredentials{Endpoint: endpoint, Identity: identity, Key: []byte(key)}
}

// add wants an endpoint to have credentials.
func (n *node) add(endpoint, identity, key string, replace bool) {
	n.Helper()
	if _, _, err := n.Add(background, of(endpoint, identity, key), replace); err != nil {
		n.Fatalf("add %s %s: %v", endpoint, identity, err)
	}
}

func (n *node) validKeys(identity []byte) ([]Key, error) {
	valid, _, err := n.KnownKeys(identity)
	return valid, err
}

func (n *node) validBootstrapKeys(identity []byte) ([]Key, error) {
	valid, _, err := n.KnownBootstrapKeys(identity)
	return valid, err
}

// newestKey returns the newest valid key of an identity. It finds none if a record cannot be read.
func (n *node) newestKey(identity []byte) (key []byte, name string, serial uint64, ok bool) {
	return firstKey(n.validKeys(identity))
}

func (n *node) newestBootstrapKey(identity []byte) (key []byte, name string, serial uint64, ok bool) {
	return firstKey(n.validBootstrapKeys(identity))
}

func firstKey(keys []Key, err error) (key []byte, name string, serial uint64, ok bool) {
	if err != nil || len(keys) == 0 {
		return nil, "", 0, false
	}
	return keys[0].Secret, keys[0].Endpoint, keys[0].Serial, true
}

// knows checks what a handshake finds: key@endpoint, "" for nothing.
func (n *node) knows(identity, want string) {
	n.Helper()
	key, name, _, ok := n.newestKey([]byte(identity))
	got := ""
	if ok {
		got = string(key) + "@" + name
	}
	if got != want {
		n.Errorf("%s is %q, want %q", identity, got, want)
	}
}

// claimed is a claim as it is committed: "endpoint", "endpoint?" while it is
// reserved, "" for none.
func (n *node) claimed(identity string) string {
	n.Helper()
	c, err := n.Store.claim(n.env.Key.Identity([]byte(identity)))
	if err != nil {
		n.Fatal(err)
	}
	if c.Confirmed() {
		return c.Endpoint
	}
	return c.Endpoint + "?"
}

func (n *node) sweepAll() {
	n.Helper()
	for shard := range ids.Shard(shards) {
		if err := n.Sweep(background, n.at(shard)); err != nil {
			n.Fatal(err)
		}
	}
}

// check is what holds at every moment: who has an identity has its claim.
func (n *node) check() {
	n.Helper()
	for shard := range ids.Shard(shards) {
		err := n.disk.Scan(shard, wire.ClassCredentials, nil, nil, false, func(_, value []byte) bool {
			c, err := endpoint.ParseCredentials(value)
			if held := strings.TrimSuffix(n.claimed(c.Identity), "?"); err != nil || held != c.Endpoint {
				n.Errorf("%s has %s, which is claimed by %q, %v", c.Endpoint, c.Identity, held, err)
			}
			return true
		})
		if err != nil {
			n.Fatal(err)
		}
	}
}

var errBroken = errors.New("the disk is broken")

// forgetMarks takes away what shards write of themselves from time to time.
func (d *disk) forgetMarks() { d.DeleteClass(wire.ClassMeta) }

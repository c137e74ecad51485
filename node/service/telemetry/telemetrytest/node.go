// Package telemetrytest provides a telemetry.Service on an in-memory node, for testing the service and
// its callers.
package telemetrytest

import (
	"context"
	"io"
	"log/slog"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/api"
	"dormouse/node/core/nodetest"
	"dormouse/node/core/owner"
	"dormouse/node/service/binaries"
	"dormouse/node/service/telemetry"
)

// Node is an in-memory test node that implements wire.Reader and owner.Gate. It commits every write
// immediately.
type Node struct {
	*telemetry.Service
	Env *endpoint.Env
	// Rules are additional retention rules that apply to all tenants. They must be set before the first
	// request.
	Rules []telemetry.Rule

	// Disk stores the records. If it is nil, they are kept in memory. It must be set before the first
	// request.
	Disk Disk

	// Followers are told of each commit. More can be added before the first request.
	Followers []func([]wire.ShardBatch)

	records storetest.Store
	gate    *nodetest.Node
}

// Disk is the part of a persistence/store that a Node needs to keep its records on disk.
type Disk interface {
	wire.Reader
	Commit(batches []wire.ShardBatch, sync bool) error
}

// New returns a test node with four shards, which keeps data for one year. sources provides the managed
// objects, and lives provides the lifecycle events.
func New(sources telemetry.Sources, lives func(tenant string) api.Events) *Node {
	return NewSharded(4, sources, lives)
}

// NewSharded is like New, but creates the given number of shards.
func NewSharded(shards ids.Shards, sources telemetry.Sources, lives func(tenant string) api.Events) *Node {
	n := &Node{}
	n.gate = nodetest.New(n, n.commit)
	n.Env = n.gate.Env
	n.Env.Shards = shards
	logger := slog.New(slog.NewTextHandler(io.Discard, nil))
	door := owner.NewDoor(owner.Options{Env: n.Env, Logger: logger})
	n.Service = telemetry.New(telemetry.Options{
		Door: door, Env: n.Env, Sources: sources, Files: files{n}, Lives: lives, Kept: func(tenant string, now time.Time) telemetry.Kept {
			k := telemetry.KeptSince(now.AddDate(-1, 0, 0))
			k.Rules = n.Rules
			k.Default = telemetry.AllData
			return k
		},
	})
	n.Followers = append(n.Followers, n.Follow())
	door.Open(n, n.Service)
	return n
}

// files implements telemetry.Files by storing event files among the node's in-memory records.
type files struct{ n *Node }

type staged struct {
	binaries.Writer
	head binaries.Head
}

// Stage implements telemetry.Files. It limits the size of a file to 1 MiB.
func (f files) Stage(_ context.Context, tenant string, source ids.Object) (telemetry.Staged, error) {
	s := &staged{head: binaries.Head{Upload: binaries.NewUpload(time.Now(), f.n.Env.Random()), Part: binaries.PartSize, Tenant: tenant}}
	s.Most = 1 << 20
	s.Commit = func(number uint32, part []byte) error {
		f.n.records.Put(f.n.Env.Shards.OfObject(source), wire.ClassBytes, binaries.PartKey(source, s.head.Upload, number), part)
		return nil
	}
	return s, nil
}

func (s *staged) Whole() (h binaries.Head, err error) {
	s.head.Length, err = s.Close()
	return s.head, err
}

func (s *staged) Drop() {}

// File opens the content of a file that is attached to an event. It implements telemetry.Files.
func (f files) File(_ string, source ids.Object, u binaries.Upload) (*binaries.Bytes, bool, error) {
	return binaries.OpenFile(f.n, &binaries.Cache{}, f.n.Env.Shards.OfObject(source), source, u)
}

// Get reads one record from n.Disk, or from memory if n.Disk is nil. It implements wire.Reader.
func (n *Node) Get(s ids.Shard, c wire.Class, key, dst []byte) ([]byte, bool, error) {
	if n.Disk != nil {
		return n.Disk.Get(s, c, key, dst)
	}
	return n.records.Get(s, c, key, dst)
}

// Scan visits a range of records in n.Disk, or in memory if n.Disk is nil. It implements
// wire.Reader.
func (n *Node) Scan(s ids.Shard, c wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	if n.Disk != nil {
		return n.Disk.Scan(s, c, from, to, reverse, f)
	}
	return n.records.Scan(s, c, from, to, reverse, f)
}

// Pause makes the node run writes asynchronously, and holds them back until resume is called.
func (n *Node) Pause() (resume func()) { return n.gate.Pause() }

// Leads reports whether the test node leads a shard. It implements owner.Gate.
func (n *Node) Leads(shard ids.Shard) bool { return n.gate.Leads(shard) }

// Post delivers an event to an endpoint of the test node. It implements owner.Gate.
func (n *Node) Post(id ids.Endpoint, ev endpoint.Event) error { return n.gate.Post(id, ev) }

// Do runs f on a shard of the test node, and commits the writes that f makes. It implements owner.Gate.
func (n *Node) Do(shard ids.Shard, f func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects), failed func(error)) error {
	return n.gate.Do(shard, f, failed)
}

func (n *Node) commit(shard ids.Shard, b *wire.Batch) error {
	batches := []wire.ShardBatch{{Shard: shard, Batch: b}}
	for _, wrote := range n.Followers {
		defer wrote(batches)
	}
	if n.Disk != nil {
		return n.Disk.Commit(batches, false)
	}
	n.records.Apply(shard, b)
	return nil
}

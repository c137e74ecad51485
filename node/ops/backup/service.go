package backup

import (
	"context"
	"encoding/json"
	"errors"
	"sync/atomic"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/persistence/seal"
	"dormouse/persistence/store"
)

// Options configure a Service. All fields except ClusterKeys, Propose and Backlog are required.
type Options struct {
	Door  *owner.Door
	Store *store.Store
	Ring  *seal.Ring
	Level func() format.Level
	// SealChecks returns one encrypted check value for each key with which stored secrets may be
	// encrypted.
	SealChecks func() ([][]byte, error)
	// ClusterKeys returns the fingerprints of the keys with which stored secrets may be encrypted,
	// collected from all nodes that respond.
	ClusterKeys func(context.Context) []string
	// Propose commits a batch to a shard that this node leads, as shards.Engine does. Without it, every backup reads
	// all records.
	Propose func(shard ids.Shard, b *wire.Batch, done func(error))
	// Outage returns the description of a lost majority, or "" if this node knows of none. It may be nil.
	Outage func() string
}

// Service creates backups, and serves snapshots of this node's shards to backups that other nodes
// create. Its methods are safe for concurrent use.
type Service struct {
	o         Options
	history   History // may be nil
	snapshots snapshots
	running   chan struct{} // a semaphore with one slot for each running Take
	succeeded atomic.Int64  // the time of the last successful backup, in Unix seconds
	alive     context.Context
	stop      context.CancelFunc
	sleep     func(context.Context, time.Duration) bool // timing.Sleep, except in tests

	read, reused atomic.Int64 // see ReadBytes and ReusedBytes
}

const (
	// maxRunning is the maximum number of backups that clients can download from one node at the same
	// time.
	maxRunning = 2
	// callTimeout is the time limit for one call to another node.
	callTimeout = 30 * time.Second
)

var errStopping = api.Refuse(api.ErrBusy, "A node is shutting down. Try again.")

// New creates the backup service, and registers it with the request router o.Door to handle backup requests
// from other nodes.
func New(o Options) *Service {
	s := &Service{o: o, running: make(chan struct{}, maxRunning), snapshots: snapshots{held: map[uint64]*backupSnapshots{}}}
	s.sleep = timing.Sleep
	s.alive, s.stop = context.WithCancel(context.Background())
	o.Door.Handle(owner.KindBackup, s.serveOther)
	return s
}

// Close cancels running backups and releases all snapshots. It must be called before the store is
// closed.
func (s *Service) Close() {
	s.stop()
	s.snapshots.close()
}

// LastSuccess returns the time at which this node last sent a complete backup, in Unix seconds, or 0 if
// it has not sent any. The client may still have rejected that backup or failed to store it.
func (s *Service) LastSuccess() int64 { return s.succeeded.Load() }

// ReadBytes returns the size of the records that were read, on any node, for the backups requested from this node.
func (s *Service) ReadBytes() int64 { return s.read.Load() }

// ReusedBytes returns the total size of the records that backups requested from this node did not have to read, because
// the records were unchanged and the client already had them.
func (s *Service) ReusedBytes() int64 { return s.reused.Load() }

// call is a request between nodes for one step of a backup, such as taking a shard's snapshot or reading a chunk from
// it. The protocol is described in docs/formats/backup.md.
type call struct {
	Step   string     `json:"step"`
	Backup uint64     `json:"backup"`
	Shard  ids.Shard  `json:"shard"`
	From   position   `json:"from,omitzero"`
	Marks  shardMarks `json:"marks,omitzero"`
}

const (
	stepOpen    = "open"    // take a snapshot
	stepList    = "list"    // list chunks; the response is a listing
	stepRead    = "read"    // read a chunk; the response is the packed chunk
	stepRenew   = "renew"   // keep the snapshots, because the backup is still running
	stepRelease = "release" // release the snapshots, because the backup has ended
)

// thisNode is the placeholder node ID that selects the local node.
const thisNode ids.Node = 0

// ask runs one step of a backup on the given node, which may be thisNode, and returns the response. The
// call times out after callTimeout.
func (s *Service) ask(ctx context.Context, node ids.Node, c call) ([]byte, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if node == thisNode {
		return s.serve(ctx, c)
	}
	request, err := owner.Encode([]byte{owner.Version}, c)
	if err != nil {
		return nil, err
	}
	return s.o.Door.Ask(ctx, node, owner.KindBackup, request)
}

// serveOther handles a backup request from another node. It implements owner.Server.
func (s *Service) serveOther(ctx context.Context, request, dst []byte) (ids.Shard, []byte, error) {
	var c call
	if json.Unmarshal(request, &c) != nil || !s.o.Store.Shards().Has(c.Shard) {
		return 0, nil, owner.RequestError("the backup request from another node is malformed")
	}
	answer, err := s.serve(ctx, c)
	return c.Shard, append(dst, answer...), err
}

// serve runs one step of a backup on this node, and returns the step's response.
func (s *Service) serve(ctx context.Context, c call) (answer []byte, err error) {
	ring := s.o.Ring.Clone() // a key rotation must not happen between computing an ID and packing its chunk
	switch c.Step {
	case stepOpen:
		answer, err = s.open(ctx, c)
	case stepList:
		err = s.snapshots.read(c.Backup, c.Shard, ring, func(r *shardReader) error {
			answer, err = s.list(ctx, r, c.From)
			return err
		})
	case stepRead:
		err = s.snapshots.read(c.Backup, c.Shard, ring, func(r *shardReader) error {
			answer, err = s.pack(ctx, r, c.From)
			return err
		})
	case stepRenew:
		s.snapshots.renew(c.Backup)
	case stepRelease:
		s.snapshots.release(c.Backup)
	default:
		err = owner.RequestError("the backup request from another node specifies an unknown step")
	}
	return answer, err
}

// list returns one page of a shard's chunk descriptions as JSON, starting at the given position. On the last page it
// also saves all descriptions, so that the next backup can skip unchanged chunks.
func (s *Service) list(ctx context.Context, r *shardReader, from position) ([]byte, error) {
	var l listing
	err := s.o.Door.Pacer.Run(ctx, owner.BackupWork, func(ctx context.Context) (err error) {
		l, err = r.list(from, func() { _ = owner.Pause(ctx) }) // Run reports the end of the context
		return err
	})
	if err != nil {
		return nil, err
	}
	if l.Next == nil {
		ctx, cancel := context.WithTimeout(ctx, callTimeout/3)
		defer cancel()
		if err := r.catalog.save(func(b *wire.Batch) error { return s.commit(ctx, r.shard, b) }); err != nil {
			s.o.Door.Logger.Info("could not record what a backup has read of a shard, so the next backup will read it again", "shard", int(r.shard), "error", err)
		}
	} else if r.shard == 0 && from.Class == 0 {
		l.Estimate, _ = s.o.Store.StateBytes(r.shard) // the backup does not depend on the estimate
	}
	return json.Marshal(l)
}

// pack returns the compressed and encrypted backup chunk that starts at the given position. It fails if the chunk does
// not match its cached description. In that case it also clears the cache, so that the next attempt reads the whole
// shard.
func (s *Service) pack(ctx context.Context, r *shardReader, at position) ([]byte, error) {
	var packed []byte
	err := s.o.Door.Pacer.Run(ctx, owner.BackupWork, func(context.Context) (err error) {
		packed, err = r.pack(at)
		return err
	})
	if errors.Is(err, errStaleCatalog) {
		s.o.Door.Logger.Error("a backup has found changes that earlier incremental backups may have missed, and will read the whole shard",
			"shard", int(r.shard), "class", string(at.Class))
		err = errors.Join(err, s.Reread(ctx, r.shard))
	}
	return packed, err
}

// open takes a backup snapshot of a shard that this node leads. The snapshot contains all writes committed before the
// call, and stays valid if the leader changes later. The response says whether the shard has stored the backup's
// identifying number.
func (s *Service) open(ctx context.Context, c call) (answer []byte, err error) {
	// The Raft read barrier ensures that the local store contains everything that has been committed.
	if err := s.o.Door.Barrier(ctx, c.Shard); err != nil {
		return nil, err
	}
	if err := s.requireShardMark(c.Shard, c.Marks.Required); err != nil {
		return nil, err
	}
	s.beginEpoch(ctx, c.Shard, c.Marks.Own)
	isMarked, err := s.hasShardMark(c.Shard, c.Marks.Own)
	if err == nil {
		err = s.snapshots.take(s.o.Store, c.Backup, c.Shard)
	}
	if err != nil {
		return nil, err
	}
	if isMarked {
		answer = []byte(markedAnswer)
	}
	// The second barrier confirms that this node still leads the shard, so its replica cannot have been replaced or
	// removed while the snapshot was taken.
	return answer, s.o.Door.Barrier(ctx, c.Shard)
}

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
	"dormouse/node/backend"
	"dormouse/node/owner"
	"dormouse/persistence/archive"
	"dormouse/persistence/seal"
	"dormouse/persistence/store"
)

// Options of a Service. All but ClusterKeys are required.
type Options struct {
	Door  *owner.Door
	Store *store.Store
	Ring  *seal.Ring
	Level func() format.Level
	// SealChecks has a sealed text for each key that stored secrets may lie under.
	SealChecks func() ([][]byte, error)
	// ClusterKeys returns the fingerprints of such keys at all nodes that answer.
	ClusterKeys func(context.Context) []string
}

// Service takes backups, and serves this node's shards to the backups of other nodes. Its
// methods may be called concurrently.
type Service struct {
	o         Options
	history   History // may be nil
	snapshots snapshots
	running   chan struct{} // a place for each Take
	succeeded atomic.Int64  // Unix seconds
	alive     context.Context
	stop      context.CancelFunc
}

const (
	// maxRunning bounds the backups that clients fetch from one node.
	maxRunning = 2
	// callTimeout bounds one call to another node.
	callTimeout = 30 * time.Second
)

var errStopping = backend.Refuse(backend.ErrBusy, "A node is stopping: try again.")

// New makes the service and has the door pass the calls of other nodes to it.
func New(o Options) *Service {
	s := &Service{o: o, running: make(chan struct{}, maxRunning), snapshots: snapshots{held: map[uint64]*held{}}}
	s.alive, s.stop = context.WithCancel(context.Background())
	o.Door.Handle(owner.KindBackup, s.serveOther)
	return s
}

// Close ends running backups and releases all snapshots. The store cannot close before.
func (s *Service) Close() {
	s.stop()
	s.snapshots.close()
}

// LastSuccess is when this node last sent a whole backup, in Unix seconds; 0 for never.
// The client may have refused it, or failed to store it.
func (s *Service) LastSuccess() int64 { return s.succeeded.Load() }

// call is a request to the node that has, or is to take, a snapshot (docs/formats/backup.md).
type call struct {
	Step   string    `json:"step"`
	Backup uint64    `json:"backup"`
	Shard  ids.Shard `json:"shard"`
	From   position  `json:"from,omitzero"`
}

const (
	stepOpen    = "open"    // take a snapshot
	stepList    = "list"    // the answer is a listing
	stepRead    = "read"    // the answer is a packed chunk
	stepRenew   = "renew"   // the backup is still running
	stepRelease = "release" // it is over
)

// thisNode stands for this node where one is named.
const thisNode ids.Node = 0

// ask has a node carry out a call.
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
	answer, err := s.o.Door.Ask(ctx, node, owner.KindBackup, request)
	var coded interface{ Code() uint16 }
	if errors.As(err, &coded) && coded.Code() == owner.RequestError("").Code() && s.o.Level() < format.Second {
		err = backend.Refuse(backend.ErrConflict, "Node %s runs a release without backups: upgrade it first.", node)
	}
	return answer, err
}

func (s *Service) serveOther(ctx context.Context, request, dst []byte) (ids.Shard, []byte, error) {
	var c call
	if json.Unmarshal(request, &c) != nil || !s.o.Store.Shards().Has(c.Shard) {
		return 0, nil, owner.RequestError("a malformed call for a backup")
	}
	answer, err := s.serve(ctx, c)
	return c.Shard, append(dst, answer...), err
}

func (s *Service) serve(ctx context.Context, c call) (answer []byte, err error) {
	ring := s.o.Ring.Clone() // a rotation must not come between an ID and its chunk
	switch c.Step {
	case stepOpen:
		err = s.open(ctx, c)
	case stepList:
		err = s.snapshots.read(c.Backup, c.Shard, func(from scanner) error {
			l, err := listChunks(from, ring, c.Shard, c.From)
			if err == nil {
				answer, err = json.Marshal(l)
			}
			return err
		})
	case stepRead:
		err = s.snapshots.read(c.Backup, c.Shard, func(from scanner) error {
			var records wire.Batch
			_, err := readChunk(from, c.Shard, c.From, &records)
			answer = archive.Pack(ring, archive.IDOf(ring, &records), &records)
			return err
		})
	case stepRenew:
		s.snapshots.renew(c.Backup)
	case stepRelease:
		s.snapshots.release(c.Backup)
	default:
		err = owner.RequestError("an unknown step of a backup")
	}
	return answer, err
}

// open takes a snapshot between two read barriers. The first brings all that was committed
// into the store. The second shows that the node still leads, so its replica was not being
// replaced or removed. From then on the snapshot is good wherever the leadership goes.
func (s *Service) open(ctx context.Context, c call) error {
	if err := s.o.Door.Barrier(ctx, c.Shard); err != nil {
		return err
	}
	if err := s.snapshots.take(s.o.Store, c.Backup, c.Shard); err != nil {
		return err
	}
	return s.o.Door.Barrier(ctx, c.Shard)
}

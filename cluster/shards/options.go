package shards

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// What a callback may be told.
var (
	// ErrLeadershipLost: this node leads the shard no more, and of what was on its
	// way then nobody knows whether it will be committed.
	ErrLeadershipLost = errors.New("this node lost the leadership of the shard")
	// ErrNotLeader: this node does not lead the shard. Nothing was done.
	ErrNotLeader = errors.New("this node is not the leader of the shard")
	// ErrClosed: the engine is closed.
	ErrClosed = errors.New("shard replication has been shut down on this node")
	// ErrBusy: too much is pending. Later it may go well.
	ErrBusy = errors.New("too many writes are waiting to be committed")
	// ErrTimeout: no majority answered in time.
	ErrTimeout = errors.New("a majority of the shard's nodes did not respond in time")
	// ErrNoReplica: the node holds no replica of the shard.
	ErrNoReplica = errors.New("this node has no replica of the shard")
	// ErrMove: the group cannot be changed so now.
	ErrMove = errors.New("the replicas cannot be changed now")
)

// Storage keeps logs and states (persistence/store). An error of Commit, Get or
// Scan ends the engine: nobody could know what is there.
type Storage interface {
	// Refuses answers nil, or why a batch that nobody has promised yet is not
	// taken: the disk is full, as a rule.
	Refuses(shard ids.Shard, b *wire.Batch) error
	// Commit writes batches in order, however full the disk is. With sync it
	// writes all or none, and returns when they are durable. Without, they can be
	// read at once, but a crash may lose the last whole batches of each shard. They
	// become durable with the next synced write that does more than append to logs.
	Commit(batches []wire.ShardBatch, sync bool) error
	wire.Reader
	// Moment keeps the state as it is now, for a reader that is slow.
	Moment() (Moment, error)
}

// Moment is what is read of one moment.
type Moment interface {
	wire.Scanner
	Close() error
}

// Events are told what changes. They are called by the engine's goroutine and
// must neither block nor call the engine's methods that wait; fields that are nil
// are not called.
type Events struct {
	// Led: this node leads the shard, and its state has all that was committed.
	Led func(shard ids.Shard, term uint64)
	// Yielded: it leads it no more. It follows each Led.
	Yielded func(shard ids.Shard)
	// Fatal: nothing is committed any more and no callback comes; the process
	// should end. It must not call Close. Default: the engine stands still.
	Fatal func(error)
	// Compare receives the snapshot that Engine.Compare has asked for, and must close it.
	Compare func(shard ids.Shard, id uint64, state Moment)
}

// Options of an engine. The zero value of a field is its default.
type Options struct {
	// Self is this node. It must be the same for the whole life of the storage.
	Self ids.Node
	// Run is a random number that identifies this start of the node. Without it, the engine does not detect
	// conflicting histories.
	Run uint64
	// Shards are 0 to Shards-1, and ids.System.
	Shards ids.Shards
	// Found makes the groups that the storage has nothing of, with this node as
	// the one voter of each; the state that lies there already is theirs. Only
	// the node that founds a cluster does so.
	Found bool

	Storage Storage
	Events  Events

	// Send hands a frame to another node; it owns the frame. It may drop it and
	// never blocks. Default: nobody is there.
	Send func(to ids.Node, frame []byte)
	// Others are the nodes that there are, besides those that a group names: who
	// belongs to no group any more, and knows only of members that do not either,
	// asks them. It must be quick. Default: nobody.
	Others func() []ids.Node
	// Fetch asks another node's Serve; see fetch.go. The text of an error that Serve
	// returned is a part of the one that Fetch returns.
	Fetch func(ctx context.Context, from ids.Node, request []byte) (answer []byte, err error)

	// MaxPending bounds the proposals that wait, and MaxPendingBytes their
	// bytes; beyond either a proposal fails with ErrBusy. Defaults 65536 and
	// 64 MiB. A device has one exchange in flight, so this is a stalled disk,
	// or an import without bounds of its own.
	MaxPending      int
	MaxPendingBytes int

	// MaxReceived bounds the bytes of frames that wait; beyond they are dropped,
	// as the network may at any time. Default 32 MiB.
	MaxReceived int

	// EntryBytes ends an entry, in bytes; default 1 MiB. What is proposed to one
	// shard in one turn is one entry up to this.
	EntryBytes int

	// Linger is how long proposals wait from the start of a turn that made entries, so that
	// they share the next entries and one sync. A proposal after a pause goes at once.
	// While those entries are not committed, proposals wait up to three times as long.
	// Messages and reads never wait. Default 5 ms; negative: none.
	Linger time.Duration
	// LingerPerEntry shortens that after a turn with few entries. Default: Linger.
	LingerPerEntry time.Duration
	// OnlyRoutineLingers exempts all proposals but those of ProposeRoutine from Linger. It suits a node without peers,
	// on which an entry costs only a sync.
	OnlyRoutineLingers bool
	// EnoughToGo proposals wait for no more; default 1024.
	EnoughToGo int
	// Period is how often a busy node proposes the batches of ProposeRoutine; see batching.go. Default: they are like others.
	Period time.Duration

	// AsyncLog lets another goroutine write and sync the logs, so that messages and ticks are handled meanwhile.
	AsyncLog bool
	// Workers is the number of goroutines that store committed entries. Default: the engine's goroutine does it.
	Workers int
	// Schedule replaces the goroutines of AsyncLog and Workers for a caller of Turn. It must call the function later,
	// and then make a turn.
	Schedule func(write func())

	// Tick is the unit of time of the groups: heartbeats leave every second
	// tick, a leader that is silent for 12 to 24 is replaced. Default 100 ms.
	Tick time.Duration

	// Stuck is how long a write may take until this node leads nothing any more, for the
	// others have other leaders by then: more than 24 ticks. What is proposed is refused
	// until the write returns. Default: it waits as long as it takes.
	Stuck time.Duration

	// SyncTime returns how long a sync of the disk currently takes, or 0 if the disk hangs. The timeouts of elections
	// and Stuck grow with it (slowdisk.go). It must be quick, and may be called concurrently. Default: 0.
	SyncTime func() time.Duration

	// LogBytes is what a leader keeps of its log in memory for members that respond but
	// lag behind, per replica. Default 4 MiB; where nobody lags it keeps a 64th, and
	// followers a 16th. The disk then has less of it than memory.
	LogBytes int

	// HoldBytes is what a replica retains of its log, on disk only, for members that are
	// absent or are copying the state. A member that needs more copies the state.
	// Default 256 MiB, more where LogBytes is.
	HoldBytes int

	// SpareBytes returns the free disk space that the node can do without. The retained logs
	// of all groups together stay below it, so they take at most half of what was spare
	// without them. It must be quick. Default: no limit.
	SpareBytes func() int64

	// StateBytes estimates the uncompressed size of a shard's state for TransferStatus.Total.
	// It may read from disk. Default: there is no estimate.
	StateBytes func(ids.Shard) (int64, error)

	// AdmitsBulk reports whether the storage can take another part of a state without delaying
	// other writes. Transfers wait while it cannot. Default: it always can.
	AdmitsBulk func() bool

	// NewLoader returns the Loader for a new replica. Default: its records are written with Storage.Commit.
	NewLoader func(ids.Shard) Loader

	// FetchBytes limits the sum of the states that this node sends and receives, in bytes a
	// second; default 32 MiB, negative: no limit. See also Engine.SetTransferRate.
	FetchBytes int

	// PartBytes is how much of a state one answer to Fetch has, and a record more;
	// default 1 MiB.
	PartBytes int

	// Go runs what takes its time beside the engine: the transfer of a state.
	// Default: a goroutine, which Close waits for.
	Go func(func())

	// Log is where the groups' own words go; default nowhere.
	Log *slog.Logger
}

const defaultTransferRate = 32 << 20

// Ticks of the groups.
const (
	electionTicks  = 12
	heartbeatTicks = 2
	readTicks      = 30 // a read that is not confirmed by then fails
	fetchTicks     = 100
)

func (o Options) withDefaults() (Options, error) {
	switch {
	case o.Self == 0:
		return o, errors.New("the node ID must not be 0")
	case o.Shards == 0 || o.Shards > ids.MaxShards:
		return o, fmt.Errorf("the number of shards is %d, but must be 1 to %d", o.Shards, ids.MaxShards)
	case o.Storage == nil:
		return o, errors.New("the options must specify a store for the shards' data")
	}
	o.MaxPending = orDefault(o.MaxPending, 1<<16)
	o.MaxPendingBytes = orDefault(o.MaxPendingBytes, 64<<20)
	o.MaxReceived = orDefault(o.MaxReceived, 32<<20)
	o.EntryBytes = orDefault(o.EntryBytes, 1<<20)
	o.EnoughToGo = orDefault(o.EnoughToGo, 1024)
	o.LogBytes = orDefault(o.LogBytes, 4<<20)
	o.HoldBytes = max(orDefault(o.HoldBytes, 256<<20), o.LogBytes)
	o.PartBytes = orDefault(o.PartBytes, 1<<20)
	if o.SpareBytes == nil {
		o.SpareBytes = func() int64 { return math.MaxInt64 }
	}
	if o.SyncTime == nil {
		o.SyncTime = func() time.Duration { return 0 }
	}
	if o.Tick <= 0 {
		o.Tick = 100 * time.Millisecond
	}
	switch {
	case o.Linger == 0:
		o.Linger = 5 * time.Millisecond
	case o.Linger < 0:
		o.Linger = 0
	}
	if o.Send == nil {
		o.Send = func(ids.Node, []byte) {}
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	return o, nil
}

func orDefault(v, def int) int {
	if v <= 0 {
		return def
	}
	return v
}

// Stats are counters since the start, and what waits now.
type Stats struct {
	Proposals int64 // committed
	Rounds    int64 // synced writes
	Entries   int64 // that this node has created for proposals
	Messages  int64 // sent to other nodes
	Handovers int64 // leaderships that the previous leader handed to this node
	Elections int64 // other leaderships that this node won, in groups with several voters
	Failed    int64 // refused by the storage, or lost with the leadership
	Busy      int64 // answered ErrBusy
	Dropped   int64 // frames that found no room
	Pending   int   // proposals not answered
	Bytes     int   // of their batches
	Sent      int64 // bytes of frames
	Received  int64
	Installed int64 // states taken over from other nodes
	Copied    int64 // bytes of states that came from other nodes
	Kept      int64 // bytes of older states that were the same there
	Served    int64 // bytes of states and their digests that went to other nodes
	Retained  int64 // bytes of log entries that are now kept on disk for other members
	Advances  int64 // steps by which incoming states have progressed, not counting what a failed attempt had reached
}

func (s Stats) String() string {
	return fmt.Sprintf("%d proposals in %d rounds, %d failed, %d refused, %d pending", s.Proposals, s.Rounds, s.Failed, s.Busy, s.Pending)
}

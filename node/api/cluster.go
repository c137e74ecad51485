package api

import (
	"context"
	"io"
	"slices"
	"strconv"

	"dormouse/codec/format"
	"dormouse/codec/ids"
)

// BackupPath is the API path that streams backups.
const BackupPath = "/cluster/backup"

// Cluster inspects and administers the cluster that this node belongs to. Its methods may be called
// concurrently.
type Cluster interface {
	// Nodes returns all nodes of the cluster, ordered by name.
	Nodes(ctx context.Context) ([]Node, error)
	// Shards returns the Raft groups of all shards, beginning with the system group ("system"). The
	// information about a shard comes from its leader, if the leader can be reached.
	Shards(ctx context.Context) ([]ShardGroup, error)
	// Self returns the description of the local node.
	Self(ctx context.Context) (Node, error)
	// Drain starts moving all data off the named node, or cancels that move if keep is true. It returns
	// once the cluster has agreed on the change, before the data has moved. It may return ErrNotFound
	// or ErrBusy.
	Drain(ctx context.Context, name string, keep bool, consent ...string) error
	// Remove permanently removes the named node from the cluster. It returns ErrConflict if the node is
	// still running and holds data.
	Remove(ctx context.Context, name string) error
	// Recover makes this node the only voter of a shard that has permanently lost its majority. Data
	// that this node's replica does not have is lost. Recover returns ErrConflict if the shard has a
	// leader, and ErrNotFound if this node has no replica of the shard.
	Recover(ctx context.Context, shard ids.Shard) error
	// Reload makes all nodes read their settings, keys and certificates again. The result maps the name
	// of each node that failed to its error message.
	Reload(ctx context.Context) (faults map[string]string, err error)
	// Backup reads a backup request and writes a backup of all shards (docs/formats/backup.md). If the
	// request is rejected, Backup returns ErrBadRequest, ErrTooLarge, ErrBusy or ErrConflict before it
	// writes the first byte.
	Backup(ctx context.Context, request io.Reader, to io.Writer) error
	// Format returns the cluster's format level and the state of an upgrade.
	Format(ctx context.Context) (Format, error)
	// Finalize raises the cluster's format level to the highest level that all nodes can read.
	// Afterwards, older releases cannot rejoin the cluster. If the level cannot be raised, Finalize
	// returns an ErrConflict that gives the reason.
	Finalize(ctx context.Context) (Format, error)
}

// Format describes the cluster's format level, which is the version of the data formats that the nodes
// write to disk and send to each other.
type Format struct {
	Level int    `json:"level"`
	Next  int    `json:"next,omitempty"`  // the level that the cluster can be raised to now, or 0
	Waits string `json:"waits,omitempty"` // what prevents raising the level

	Upgrading bool   `json:"upgrading,omitempty"` // a node supports a newer level, so the upgrade is not finished
	RisesAt   string `json:"risesAt,omitempty"`   // when the cluster will finish the upgrade automatically (RFC 3339)
}

// RequireNodes returns a conflict unless every node runs a release that supports a format level, which need not be in force
// yet. The argument to completes the phrase "The cluster cannot".
func (f Format) RequireNodes(level format.Level, to string) error {
	if max(f.Level, f.Next) >= int(level) {
		return nil
	}
	return Refuse(ErrConflict, "The cluster cannot %s until every node is up and runs the new release. Finish the upgrade first.", to)
}

// Node describes the identity and state of one node of the cluster.
type Node struct {
	Name        string `json:"name"`
	ID          string `json:"id"` // 16 hexadecimal digits
	Zone        string `json:"zone,omitempty"`
	Address     string `json:"address,omitempty"` // the node's gossip address
	State       string `json:"state"`             // up, full (disk), failing (disk), down, draining, leaving or alone; for non-members, joining or foreign
	Incarnation uint64 `json:"incarnation,omitempty"`
	Replicas    int    `json:"replicas"` // number of shards that the node should hold
	Leads       int    `json:"leads"`    // number of shards that the node is known to lead
	Self        bool   `json:"self,omitempty"`
	Version     string `json:"version,omitempty"` // program version; set only for the local node
	Formats     string `json:"formats,omitempty"` // format levels that the node can read, such as 1 or 1-2

	Finding Finding `json:"finding,omitzero"` // why the node is down or foreign, if the cause is known
	Repair  Repair  `json:"repair,omitzero"`  // what happens to the replicas of a node that is down
	Fault   string  `json:"fault,omitempty"`  // the code of the most severe fault of a running node
}

// ShardGroup describes the Raft group of one shard: its leader and the nodes that hold its replicas.
type ShardGroup struct {
	Shard    string   `json:"shard"`            // the shard number, or "system"
	Leader   string   `json:"leader,omitempty"` // the leader's node name; empty if no leader is known
	Term     uint64   `json:"term,omitempty"`
	Voters   []string `json:"voters"`
	Learners []string `json:"learners"`
	Wanted   []string `json:"wanted,omitempty"` // the nodes that the topology assigns, preferred leader first
	Behind   []string `json:"behind,omitempty"` // replicas that do not respond to the leader, or lag far behind
	// RemoteVoters is set if Voters is empty because the shard has neither a leader nor a replica on the responding
	// node. It lists the voters according to a replica on another node, or else the silent nodes that may have the shard.
	RemoteVoters []string `json:"remoteVoters,omitempty"`

	Damaged   []string `json:"damaged,omitempty"`   // replicas of which some records are unreadable
	Differing []string `json:"differing,omitempty"` // replicas that differ from the others, and are kept but not used
	// BrokenLinks lists the pairs of running voters that cannot replicate with each other.
	BrokenLinks [][2]string `json:"brokenLinks,omitempty"`
}

// KnownVoters returns the voters as far as any node knows them.
func (s *ShardGroup) KnownVoters() []string { return slices.Concat(s.Voters, s.RemoteVoters) }

// ShardName returns the name of a shard in the API: "system" for the system group, and otherwise the
// shard number.
func ShardName(s ids.Shard) string {
	if s == ids.System {
		return "system"
	}
	return strconv.Itoa(int(s))
}

// Condition is the result of one readiness check. All conditions must be ready for the node to serve
// requests.
type Condition struct {
	Name   string `json:"name"` // such as storage
	Ready  bool   `json:"ready"`
	Detail string `json:"detail,omitempty"` // an explanatory sentence, mainly for a condition that is not ready

	Finding Finding `json:"finding,omitzero"` // Detail as cause and remedy, if a remedy is known
}

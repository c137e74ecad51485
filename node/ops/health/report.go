package health

import (
	"slices"
	"time"

	"dormouse/codec/ids"
)

// Report is what a node says about itself. It travels as JSON (docs/formats/peers.md).
type Report struct {
	Node        ids.Node `json:"node,string"`
	Name        string   `json:"name"`
	Incarnation uint64   `json:"incarnation"`
	Sequence    uint64   `json:"sequence"` // orders the reports of one incarnation

	Room    *int64        `json:"room,omitempty"` // bytes until the disk is low on space
	Latency time.Duration `json:"latency"`        // of the disk; 0 if it is not known

	Condition
}

// Condition is the part of a report of whose changes the other nodes are told at once.
type Condition struct {
	Disk     Disk        `json:"disk,omitzero"`
	Damage   []Damage    `json:"damage,omitempty"`
	Obstacle string      `json:"obstacle,omitempty"` // why the damage is not being repaired, and what to do
	Diverged []Diverged  `json:"diverged,omitempty"`
	Disputed []ids.Shard `json:"disputed,omitempty"` // led shards whose replicas differ, without a majority for any
	Broken   []Broken    `json:"broken,omitempty"`

	Leads     bool `json:"leads,omitempty"`   // the node leads at least one group
	IsCopying bool `json:"copying,omitempty"` // a copy to this node has recently made progress

	// These are replicas on other nodes, in the groups that this node leads.
	Stalled     []Replica `json:"stalled,omitempty"`
	WithoutRoom []Replica `json:"withoutRoom,omitempty"`
}

// Disk lists the faults of a node's disk.
type Disk struct {
	IsFull    bool   `json:"full,omitempty"`
	Hangs     bool   `json:"hangs,omitempty"`
	Failure   string `json:"failure,omitempty"`  // the error of a recent operation
	LostFile  string `json:"lostFile,omitempty"` // was deleted while it was in use
	IsClogged bool   `json:"clogged,omitempty"`  // damage keeps the store from accepting writes

	// A DiskJudge sets these.
	IsSlow     bool `json:"slow,omitempty"`
	SharesHang bool `json:"sharesHang,omitempty"` // most other disks hang too, or are very slow
}

// HasFailed reports whether the node cannot store or read.
func (d Disk) HasFailed() bool {
	return d.Hangs && !d.SharesHang || d.Failure != "" || d.LostFile != "" || d.IsClogged
}

// Damage describes a damaged file.
type Damage struct {
	What        string      `json:"what"`
	Shards      []ids.Shard `json:"shards,omitempty"`
	AffectsNode bool        `json:"affectsNode,omitempty"` // only a rebuild of the whole node repairs it
}

// Diverged is a replica that differs from the others.
type Diverged struct {
	Shard           ids.Shard `json:"shard"`
	HasOtherHistory bool      `json:"otherHistory,omitempty"`
}

// Broken is a channel on which the reporting node does not reach a running node.
type Broken struct {
	To      ids.Node `json:"to,string"`
	Channel Channel  `json:"channel"`
	Port    uint16   `json:"port"`
}

// Replica identifies the replica of a shard on a node.
type Replica struct {
	Shard ids.Shard `json:"shard"`
	Node  ids.Node  `json:"node,string"`
}

// Supersedes reports whether r is a later report of the same node than other.
func (r Report) Supersedes(other Report) bool {
	return r.Incarnation > other.Incarnation || r.Incarnation == other.Incarnation && r.Sequence > other.Sequence
}

// IsDamaged reports whether records of the node's replica of a shard may be unreadable.
func (c Condition) IsDamaged(shard ids.Shard) bool {
	return slices.ContainsFunc(c.Damage, func(d Damage) bool { return slices.Contains(d.Shards, shard) })
}

// HasDiverged reports whether the node's replica of a shard differs from the others.
func (c Condition) HasDiverged(shard ids.Shard) bool {
	return slices.ContainsFunc(c.Diverged, func(d Diverged) bool { return d.Shard == shard })
}

// IsIntact reports whether nothing is known against the node's replica of a shard.
func (c Condition) IsIntact(shard ids.Shard) bool {
	return !c.IsDamaged(shard) && !c.HasDiverged(shard)
}

// NeedsRebuild reports whether the node has damage that copies of shards cannot repair.
func (c Condition) NeedsRebuild() bool {
	return c.Disk.LostFile != "" || slices.ContainsFunc(c.Damage, func(d Damage) bool { return d.AffectsNode })
}

// maxDamage limits the length of a report.
const maxDamage = 16

// AddDamage adds a damaged file. It merges the parts of one file, and all files beyond a limit.
func (c *Condition) AddDamage(d Damage) {
	i := slices.IndexFunc(c.Damage, func(other Damage) bool { return other.What == d.What })
	if i < 0 && len(c.Damage) < maxDamage {
		c.Damage = append(c.Damage, d)
		return
	}
	if i < 0 {
		i = maxDamage - 1
		d.What = "further files are damaged"
	}
	shards := slices.Concat(c.Damage[i].Shards, d.Shards)
	slices.Sort(shards)
	c.Damage[i] = Damage{d.What, slices.Compact(shards), c.Damage[i].AffectsNode || d.AffectsNode}
}

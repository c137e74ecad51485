package health

import (
	"slices"

	"dormouse/codec/ids"
)

// The kinds of faults. They are the codes of doctor's findings, and the labels of the metric node_fault.
const (
	DiskHangs       = "disk_hangs"
	DiskFails       = "disk_fails"
	LostFiles       = "lost_files"
	ReplicaDiffers  = "replica_differs"
	DamagedData     = "damaged_data"
	ChannelBroken   = "channel_broken"
	DiskSlow        = "disk_slow"
	CatchUpStalled  = "catch_up_stalled"
	MoveWithoutRoom = "move_without_room"
)

// Kinds lists the kinds of faults, the most severe first.
var Kinds = []string{DiskHangs, DiskFails, LostFiles, ReplicaDiffers, DamagedData, ChannelBroken, DiskSlow, CatchUpStalled, MoveWithoutRoom}

// Faults returns the kinds of faults that a running node has, in the order of Kinds.
func (m Model) Faults(id ids.Node) []string {
	r := m.Reports[id]
	has := map[string]bool{
		DiskHangs:       r.Disk.Hangs,
		DiskFails:       r.Disk.Failure != "",
		LostFiles:       r.Disk.LostFile != "",
		ReplicaDiffers:  len(r.Diverged)+len(r.Disputed) > 0,
		DamagedData:     len(r.Damage) > 0,
		ChannelBroken:   m.isBlamedForChannel(id),
		DiskSlow:        r.Disk.IsSlow,
		CatchUpStalled:  len(m.Stalled(id)) > 0,
		MoveWithoutRoom: len(m.WithoutRoom(id)) > 0,
	}
	return slices.DeleteFunc(slices.Clone(Kinds), func(kind string) bool { return !has[kind] })
}

// Describe returns a sentence about a node with a kind of fault.
func Describe(kind string) string {
	return map[string]string{
		DiskHangs:       "The node's disk does not respond.",
		DiskFails:       "The node's disk reports errors.",
		LostFiles:       "Files of the node were deleted while they were in use.",
		ReplicaDiffers:  "A replica on the node differs from the others.",
		DamagedData:     "A file of the node is damaged.",
		ChannelBroken:   "A port is blocked between this node and another.",
		DiskSlow:        "The node's disk is much slower than those of the other nodes.",
		CatchUpStalled:  "The node lags behind, and makes no progress.",
		MoveWithoutRoom: "The node has no room for the shards that it should hold.",
	}[kind]
}

package placement

import (
	"dormouse/cluster/shards"
	"dormouse/codec/ids"
)

// Report is what a node tells the leader of the system group during a repair. It travels as JSON.
type Report struct {
	// Room is the number of bytes that the node can store before its disk is low on space.
	Room     int64     `json:"room"`
	Replicas []Replica `json:"replicas"`
}

// Replica describes a node's replica of a shard.
type Replica struct {
	Group   shards.Status `json:"group"`
	Bytes   int64         `json:"bytes,omitempty"`   // the size on disk; only the leader reports it
	Applied uint64        `json:"applied,omitempty"` // the index of the last applied log entry
}

// Survey combines the reports of the nodes that responded.
type Survey struct {
	room   map[ids.Node]int64
	shards map[ids.Shard]Replica // the best informed replica of each shard
}

// NewSurvey returns a survey without reports.
func NewSurvey() *Survey {
	return &Survey{room: map[ids.Node]int64{}, shards: map[ids.Shard]Replica{}}
}

// Add includes the report of a node.
func (s *Survey) Add(from ids.Node, report Report) {
	s.room[from] = report.Room
	for _, r := range report.Replicas {
		if known := s.shards[r.Group.Shard].Group; r.Group.Term > known.Term || r.Group.Term == known.Term && r.Group.Leads {
			s.shards[r.Group.Shard] = r
		}
	}
}

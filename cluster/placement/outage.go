package placement

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Obstacle is the reason why a replica cannot be rebuilt. The values are stored. If the replicas of a node meet
// different obstacles, the highest one is reported.
type Obstacle byte

// The obstacles to a repair. The zero value means that there is none.
const (
	NoNode     Obstacle = 1 + iota // every node that could take the replica has one already
	NoZone                         // every other node would give its zone a majority
	NoSpace                        // no suitable node has enough free disk space
	NoMajority                     // the group cannot change its members
)

// Outage describes a member that is down, or that was lost and has only just returned.
type Outage struct {
	// DownFor is for how long the leaders of the system group have seen the node down. It is a sum of intervals
	// rather than a point in time, so it depends on no wall clock. It stops growing when the node is lost.
	DownFor   time.Duration
	Lost      bool
	Remaining int // the groups in which a lost node has not been replaced yet, including the system group
	Obstacle  Obstacle
}

// Outages holds the outage of each member that has one. docs/formats/peers.md specifies the stored form.
type Outages map[ids.Node]Outage

const outagesVersion = 1

// HasLost reports whether any node is lost.
func (o Outages) HasLost() bool {
	for _, outage := range o {
		if outage.Lost {
			return true
		}
	}
	return false
}

// Append appends the stored form.
func (o Outages) Append(dst []byte) []byte {
	dst = append(dst, outagesVersion)
	for _, id := range slices.Sorted(maps.Keys(o)) {
		outage := o[id]
		lost := byte(0)
		if outage.Lost {
			lost = 1
		}
		dst = append(binary.BigEndian.AppendUint64(dst, uint64(id)), lost, byte(outage.Obstacle))
		dst = binary.BigEndian.AppendUint16(dst, uint16(outage.Remaining))
		dst = binary.AppendUvarint(dst, uint64(outage.DownFor/time.Second))
	}
	return dst
}

// ParseOutages reads what Append writes. Its errors wrap wire.ErrFields.
func ParseOutages(b []byte) (Outages, error) {
	f := wire.NewFields(b)
	o := Outages{}
	version := f.Byte()
	for f.Len() > 0 && !f.CutOff() {
		id := ids.Node(f.Uint64())
		o[id] = Outage{Lost: f.Byte() != 0, Obstacle: Obstacle(f.Byte()), Remaining: int(f.Uint16()), DownFor: time.Duration(f.Uvarint()) * time.Second}
	}
	if version != outagesVersion || f.Err() != nil {
		return nil, fmt.Errorf("cannot decode the record of the nodes that are down: %w", wire.ErrFields)
	}
	return o, nil
}

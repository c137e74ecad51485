package search

import (
	"slices"
	"strings"

	"dormouse/codec/ids"
)

// Predecessor identifies a device that another one has replaced, directly or through further replacements.
type Predecessor struct {
	ID       ids.Object `json:"id,string"`
	Endpoint string     `json:"endpoint"`
	Serial   string     `json:"serial,omitempty"`
}

// Predecessors is the line of a device: the devices in whose place it serves, beginning with the latest.
type Predecessors []Predecessor

// MaxPredecessors limits the line of a device, which is part of its registration record.
const MaxPredecessors = 32

// names reports whether v, a value of a term with the given key, names a device individually.
func (v *Value) names(key Key, p *Predecessor) bool {
	switch {
	case v.Open || v.Text == "":
		return false
	case key == Free:
		return strings.EqualFold(v.Text, p.Endpoint) || strings.EqualFold(v.Text, p.Serial)
	case key == DeviceName: // any other name passes to the new device
		return strings.EqualFold(v.Text, p.Endpoint)
	case key == Serial:
		return strings.EqualFold(v.Text, p.Serial)
	case key == ID:
		return p.ID == ids.Object(v.Count)
	case key == Line:
		return v.Text == p.Endpoint || p.ID != 0 && p.ID == ids.Object(v.Count)
	}
	return key == Endpoint && v.Text == p.Endpoint
}

// namesAny reports whether v names one of the devices of a line.
func (v *Value) namesAny(key Key, line Predecessors) bool {
	return slices.ContainsFunc(line, func(p Predecessor) bool { return v.names(key, &p) })
}

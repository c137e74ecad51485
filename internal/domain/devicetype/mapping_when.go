package devicetype

import (
	"cmp"
	"slices"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/notation"
	"dormouse/internal/domain/reading"
)

// The IDs of the resources in which an object instance reports when its values were measured, and of
// the Location object.
const (
	timestamp           = 5518 // Time
	fractionalTimestamp = 6050 // Float, 0..1 s
	location            = 6
	locationTimestamp   = 5 // the Timestamp resource of the Location object
)

// stamp is the measurement time that one object instance reports in its timestamp resources.
type stamp struct {
	instance lwm2m.Path
	at       time.Time
	fraction time.Duration
}

// isPlausibleTime reports whether a timestamp sent by the device is plausible, and recent enough for its data to be
// stored.
func (m *mapper) isPlausibleTime(at time.Time) bool {
	return reading.Trusted(at, m.now) && !at.Before(m.device.Oldest)
}

// chooseTime chooses the time for the measurements, events and alarms produced from the value n.
//
// It prefers the value's own timestamp, then its object instance's timestamp, and then the current time. A device
// timestamp that was not chosen is returned in the field Time.Device.
func (m *mapper) chooseTime(n *lwm2m.Node, verdict reading.Verdict) Time {
	own, stamped := n.At.Resolve(m.now)
	if !stamped {
		if i, ok := m.findStamp(n.Path); ok && !m.stamps[i].at.IsZero() {
			own = m.stamps[i].at.Add(m.stamps[i].fraction)
			stamped = true
		}
	}
	switch {
	case !stamped, own.Unix() <= 0: // 0 means that the time is not set
		return Time{At: m.now}
	case m.isPlausibleTime(own) && (m.device.DeviceTime || m.acceptsOwnStamp(n, own, verdict)):
		return Time{At: own, Stamped: true}
	}
	return Time{At: m.now, Device: own}
}

// acceptsOwnStamp reports whether the value n is dated by its timestamp, which resolves to the time own, without the
// setting Device.DeviceTime. The values of a history are, because their arrival cannot tell them apart. A positive
// relative time never dates a value: it denotes the future, so it is usually the time since the device's start.
func (m *mapper) acceptsOwnStamp(n *lwm2m.Node, own time.Time, verdict reading.Verdict) bool {
	if n.At >= 0 && n.At < lwm2m.RelativeBelow {
		return false
	}
	if m.repeat(n.Path) != nil || m.device.Whole[n.Path] > 1 {
		return true
	}
	return !m.device.StampsOnlyOrder && !verdict.Stopped && reading.IsCredibleAlone(own, m.now)
}

// findStamps fills m.stamps with the time that each object instance reports in its timestamp resources.
func (m *mapper) findStamps(nodes []lwm2m.Node) {
	for i := range nodes {
		n := &nodes[i]
		if isFraction(n.Path) {
			m.stamps = append(m.stamps, stamp{instance: n.Path.Prefix(2), fraction: fraction(n.Value)})
		} else if IsTimestamp(n.Path) {
			if at, ok := notation.Time(n.Value); ok {
				m.stamps = append(m.stamps, stamp{instance: n.Path.Prefix(2), at: at})
			}
		}
	}
	slices.SortStableFunc(m.stamps, func(a, b stamp) int { return a.instance.Compare(b.instance) })
	merged := m.stamps[:0]
	for _, s := range m.stamps {
		last := len(merged) - 1
		switch {
		case last < 0 || merged[last].instance != s.instance:
			merged = append(merged, s)
		case s.at.IsZero():
			merged[last].fraction = s.fraction
		default:
			merged[last].at = s.at
		}
	}
	m.stamps = merged
}

func (m *mapper) findStamp(p lwm2m.Path) (int, bool) {
	if len(m.stamps) == 0 {
		return 0, false
	}
	return slices.BinarySearchFunc(m.stamps, p.Prefix(2), func(s stamp, p lwm2m.Path) int { return s.instance.Compare(p) })
}

// inOrder returns nodes sorted by device timestamp, oldest first, without modifying nodes. Values
// without a timestamp count as the newest. Sorting is needed because devices send buffered history in
// either direction.
func (m *mapper) inOrder(nodes []lwm2m.Node) []lwm2m.Node {
	order := func(a, b lwm2m.Node) int { return cmp.Compare(a.At.Order(m.now), b.At.Order(m.now)) }
	if slices.IsSortedFunc(nodes, order) {
		return nodes
	}
	nodes = slices.Clone(nodes)
	slices.SortStableFunc(nodes, order)
	return nodes
}

// findRepeated fills m.repeated with the resources that have more than one value in the message.
func (m *mapper) findRepeated(nodes []lwm2m.Node) {
	ascending := func(a, b lwm2m.Node) int {
		if c := a.Path.Compare(b.Path); c != 0 {
			return c
		}
		return -1 // makes IsSortedFunc treat equal paths as unsorted
	}
	if slices.IsSortedFunc(nodes, ascending) {
		return
	}
	all := make([]lwm2m.Path, len(nodes))
	for i := range nodes {
		all[i] = nodes[i].Path
	}
	slices.SortFunc(all, lwm2m.Path.Compare)
	for i := 1; i < len(all); i++ {
		if all[i] != all[i-1] {
			continue
		}
		if len(m.repeated) == 0 || m.repeated[len(m.repeated)-1].path != all[i] {
			m.repeated = append(m.repeated, repeat{all[i], -1, 1})
		}
		m.repeated[len(m.repeated)-1].left++
	}
}

// repeat tracks a resource that has more than one value in the message.
type repeat struct {
	path  lwm2m.Path
	value int // the resource's index in Values; -1 until its first value is recorded
	left  int // the number of values that keep has not processed yet
}

// repeat returns the entry of m.repeated for the resource p, or nil if the message has at most one
// value for p.
func (m *mapper) repeat(p lwm2m.Path) *repeat {
	if len(m.repeated) == 0 {
		return nil
	}
	if m.repeated[0].path == p {
		return &m.repeated[0]
	}
	i, ok := slices.BinarySearchFunc(m.repeated, p, func(r repeat, p lwm2m.Path) int { return r.path.Compare(p) })
	if !ok {
		return nil
	}
	return &m.repeated[i]
}

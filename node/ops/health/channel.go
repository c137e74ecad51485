package health

// Channel is one of the ways in which a node reaches another. The values travel between nodes.
type Channel int

// The channels. Only Raft is indispensable, because its connections can replace all the others.
const (
	Raft Channel = iota
	Datagrams
	Calls
	GossipUDP
	GossipTCP

	Channels // the number of channels
)

// Protocol returns "TCP" or "UDP".
func (c Channel) Protocol() string {
	if c == Datagrams || c == GossipUDP {
		return "UDP"
	}
	return "TCP"
}

// Purpose says what the channel carries.
func (c Channel) Purpose() string {
	switch c {
	case Raft:
		return "replication"
	case Datagrams:
		return "forwarded datagrams"
	case Calls:
		return "commands"
	}
	return "gossip"
}

// A failed probe counts twice as much as a successful one. A channel therefore breaks after four failures in a row,
// or when more than a third of its probes fail. It recovers after eight successes.
const (
	failureWeight = 2
	avoidFrom     = 2 * failureWeight
	brokenFrom    = 4 * failureWeight
)

// ChannelState sums up the recent probes of one channel. The zero value is a working channel.
type ChannelState struct {
	score int
	worst int // the highest score since it was last 0
}

// Observe adds the result of a probe.
func (s *ChannelState) Observe(hasArrived bool) {
	if hasArrived {
		s.score = max(s.score-1, 0)
	} else {
		s.score = min(s.score+failureWeight, brokenFrom)
	}
	s.worst = max(s.worst, s.score)
	if s.score == 0 {
		s.worst = 0
	}
}

// IsSuspect reports whether the channel should be probed more often.
func (s ChannelState) IsSuspect() bool { return s.score > 0 }

// IsAvoided reports whether traffic should take another path. That costs little, so it needs less evidence than IsBroken.
func (s ChannelState) IsAvoided() bool { return s.worst >= avoidFrom }

// IsBroken reports whether the channel counts as a fault.
func (s ChannelState) IsBroken() bool { return s.worst == brokenFrom }

// DatagramProbe judges a UDP channel by the number of probes that the other node has counted. Unlike an echo, that
// shows the direction of a fault, and does not depend on delays.
type DatagramProbe struct{ sent, counted uint64 }

// suspectBurst is the number of datagrams that tell occasional loss from heavy loss.
const suspectBurst = 6

// Next takes the other node's present count, judges the previous datagrams, and returns how many to send now.
func (p *DatagramProbe) Next(counted uint64, state *ChannelState) int {
	if p.sent > 0 && counted >= p.counted {
		state.Observe(3*(counted-p.counted) >= 2*p.sent)
	}
	p.sent = 1
	p.counted = counted
	if state.IsSuspect() {
		p.sent = suspectBurst
	}
	return int(p.sent)
}

// LossMeter judges a TCP connection by its retransmissions. Heavy loss lets many probes through in time, although it
// stalls the connection for seconds. A shorter timeout would mistake an overloaded node for that.
type LossMeter struct {
	lastSent, lastRepeated uint32
	sent, repeated         float64 // recent segments
}

const (
	lossyShare = 0.3
	// lossyFrom is the number of recent retransmissions below which their share may be chance.
	lossyFrom = 15
	// lossWindow is about how many segments count as recent.
	lossWindow = 80
)

// IsLossy takes the connection's present counts of sent segments and of the retransmissions among them. The loss must
// have continued since the last call. Otherwise, one timeout that repeats a whole window would fail several probes.
func (m *LossMeter) IsLossy(sent, repeated uint32) bool {
	continues := repeated != m.lastRepeated
	if sent >= m.lastSent && repeated >= m.lastRepeated { // otherwise the connection is a new one
		m.sent += float64(sent - m.lastSent)
		m.repeated += float64(repeated - m.lastRepeated)
	}
	m.lastSent = sent
	m.lastRepeated = repeated
	if m.sent > lossWindow {
		m.sent, m.repeated = lossWindow, m.repeated*lossWindow/m.sent
	}
	return continues && m.repeated >= max(lossyFrom, lossyShare*m.sent)
}

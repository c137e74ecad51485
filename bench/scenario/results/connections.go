package results

import (
	"slices"

	"dormouse/bench/scenario"
)

// connectionCounts say how the devices connected in one phase.
type connectionCounts struct {
	resumed, reregistrations, disconnects int
	open                                  int // TCP connections at the end of the phase
}

// Resume counts a successful handshake as one that resumed a session.
func (r *Recorder) Resume() { r.current.connections.resumed++ }

// Reregister counts a device that registers again because it has lost its registration.
func (r *Recorder) Reregister() { r.current.connections.reregistrations++ }

// Disconnect counts a TCP connection that a registered device has lost.
func (r *Recorder) Disconnect() { r.current.connections.disconnects++ }

// Connections records how many TCP connections are open at the end of the phase.
func (r *Recorder) Connections(open int) { r.current.connections.open = open }

// addConnectionFigures adds the figures about connections to those of a phase, which must include "handshakes".
func (r *Recorder) addConnectionFigures(p *phaseRecord, f Figures) {
	c := p.connections
	f["handshakes-resumed"], f["handshakes-full"] = float64(c.resumed), f["handshakes"]-float64(c.resumed)
	f["reregistrations"] = float64(c.reregistrations)
	if !r.scenario.UsesTCP() {
		return
	}
	f["connections"] = float64(c.open)
	f["disconnects"] = float64(c.disconnects)
	first := slices.IndexFunc(r.phases, func(p *phaseRecord) bool { return p.connections.open > 0 })
	if first >= 0 && r.phases[first].start.Memory > 0 {
		f.setKnown("server.memory-per-connection", float64(p.end.Memory-r.phases[first].start.Memory), float64(c.open))
	}
}

var connectionColumns = []string{
	"handshakes-full", "handshakes-resumed", "reregistrations", "connections", "disconnects", "server.memory-per-connection",
}

// connectionTable has a row for each phase with handshakes, repeated Registers or TCP connections.
func (all runs) connectionTable(phases []string) table {
	t := all.newTable("Connections", "phase", connectionColumns)
	for _, phase := range phases {
		figuresOf := func(r *Report) Figures { return r.phase(phase).Figures }
		hasAny := func(r *Report) bool {
			return slices.ContainsFunc(connectionColumns, func(name string) bool { return figuresOf(r)[name] > 0 })
		}
		if slices.ContainsFunc(all, hasAny) {
			all.addRows(&t, phase, scenario.PhaseMetrics, figuresOf)
		}
	}
	return t
}

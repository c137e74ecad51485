package doctor

import (
	"fmt"
	"sync"
	"time"
)

// StrayRecords counts the DTLS records that have matched no session, and all datagrams from devices, in the same period.
type StrayRecords struct {
	Dropped  uint64 `json:"dropped,omitempty"`
	Received uint64 `json:"received,omitempty"`
}

const (
	strayMinutes = 15
	// A few devices of any fleet have always lost their sessions, so a warning needs both a number and a share.
	manyStrayRecords = 50
	strayPercent     = 1
)

// StrayHistory turns a node's totals into those of the last minutes. It is safe for concurrent use.
type StrayHistory struct {
	mu     sync.Mutex
	totals [strayMinutes]StrayRecords // oldest first
}

// StraySampleInterval is how often StrayHistory.Sample must be called.
const StraySampleInterval = time.Minute

// Sample notes the current totals.
func (h *StrayHistory) Sample(total StrayRecords) {
	h.mu.Lock()
	defer h.mu.Unlock()
	copy(h.totals[:], h.totals[1:])
	h.totals[strayMinutes-1] = total
}

// Recent returns by how much the totals have grown since the oldest sample.
func (h *StrayHistory) Recent(total StrayRecords) StrayRecords {
	h.mu.Lock()
	defer h.mu.Unlock()
	return StrayRecords{total.Dropped - h.totals[0].Dropped, total.Received - h.totals[0].Received}
}

// checkSessions warns if the cluster drops many DTLS records. It adds up all nodes, because the node that drops a record
// is usually not the one that has received it.
func (e *exam) checkSessions() string {
	var all StrayRecords
	for _, n := range e.reported {
		all.Dropped += n.Report.StrayRecords.Dropped
		all.Received += n.Report.StrayRecords.Received
	}
	if all.Dropped >= manyStrayRecords && 100*all.Dropped >= strayPercent*all.Received {
		e.add(warning, "dtls_records_without_session",
			fmt.Sprintf("%d DTLS records have matched no session in the last %d minutes, so the values in them were lost.", all.Dropped, strayMinutes),
			"Probably a NAT or a load balancer has given devices without a Connection ID new source ports, for example after a "+
				"reload of nginx. A restore or the removal of keys also ends sessions. The devices recover at their next handshake. "+
				"Turn on the Connection ID in them, or use a balancer that keeps its flows (docs/load-balancers.md).")
	}
	return ""
}

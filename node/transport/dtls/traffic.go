package dtls

import (
	"dormouse/codec/dtlsrec"
	"dormouse/internal/domain/traffic"
)

// maxEarlierHellos is more than a client sends before it gives up. A higher record number does not count transmissions.
const maxEarlierHellos = 8

// countHellos counts the datagrams up to the ClientHello with a cookie. The front has kept no state for the earlier ones, but
// their lengths follow from this one, and their number from its record number.
func (r *running) countHellos(c *clientHello) {
	const versionAndLength = 3
	earlier := max(c.record, 1)
	if c.isFragmented || earlier > maxEarlierHellos {
		earlier = 1
	}
	for range earlier {
		r.traffic.AddReceived(dtlsrec.HeaderLen + len(c.message) - cookieLen)
		r.traffic.AddSent(dtlsrec.HeaderLen + dtlsrec.HandshakeHeaderLen + versionAndLength + cookieLen)
	}
	r.traffic[traffic.Retransmissions] += earlier - 1
	r.traffic.AddReceived(dtlsrec.HeaderLen + len(c.message))
}

// trafficWithLastFlight returns the counts of a full handshake whose last flight waits for the commit.
func (r *running) trafficWithLastFlight() traffic.Counts {
	const changeCipherSpec = dtlsrec.HeaderLen + 1
	counts := r.traffic
	// This record is only measured and never sent, so its sequence number remains unused.
	finished := r.last.cipher.Seal(nil, dtlsrec.TypeHandshake, 1, 0, r.last.peerCID, r.last.finished)
	counts.AddSent(changeCipherSpec + len(finished))
	return counts
}

// repeatLastFlightLocked returns the function that responds to a repeated Finished, and reports the traffic since the
// previous response. The caller must hold f.mu.
func (f *Front) repeatLastFlightLocked(r *running) func() {
	send := f.lastFlightLocked(r)
	counts := r.traffic
	counts[traffic.Retransmissions]++
	r.traffic = traffic.Counts{}
	return func() {
		send()
		if f.o.Events.LateTraffic != nil {
			f.o.Events.LateTraffic(r.endpoint, counts)
		}
	}
}

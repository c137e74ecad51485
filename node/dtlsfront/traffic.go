package dtlsfront

import (
	"dormouse/codec/dtlsrec"
	"dormouse/internal/domain/traffic"
)

// The lengths of the headers of an unencrypted record and of a handshake message (RFC 6347, sections 4.1 and 4.2.2).
const recordHeaderLen, messageHeaderLen = 13, 12

// countHellos counts the datagrams up to the ClientHello with a cookie. The front has kept no state for the first two,
// but their lengths follow from the third.
func (r *running) countHellos() {
	const versionAndLength = 3
	r.traffic.AddReceived(recordHeaderLen + len(r.hello) - cookieLen)
	r.traffic.AddSent(recordHeaderLen + messageHeaderLen + versionAndLength + cookieLen)
	r.traffic.AddReceived(recordHeaderLen + len(r.hello))
}

// trafficWithLastFlight returns the counts of a full handshake whose last flight waits for the commit.
func (r *running) trafficWithLastFlight() traffic.Counts {
	const changeCipherSpec = recordHeaderLen + 1
	counts := r.traffic
	// This record is only measured and never sent, so its sequence number remains unused.
	finished := r.last.cipher.Seal(nil, dtlsrec.TypeHandshake, 1, 0, r.last.peerCID, r.last.finished)
	counts.AddSent(changeCipherSpec + len(finished))
	return counts
}

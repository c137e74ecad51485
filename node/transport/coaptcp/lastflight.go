package coaptcp

import (
	"crypto/tls"
	"net"
	"time"

	"dormouse/codec/dtlsrec"
	"dormouse/internal/domain/traffic"
)

// maxHold limits how long the last flight is held back. It is well below the handshake timeouts of clients, because
// some of them do not try again after a timeout.
const maxHold = 5 * time.Second

// lastFlightHolder is the socket below a TLS connection. It holds back the server's ChangeCipherSpec and Finished of
// TLS 1.2, so that the handshake can still fail after the client has proven its key. Package crypto/tls has no hook at
// that point: it calls VerifyConnection before it checks the client's signature.
//
// With TLS 1.3, the server's Finished precedes the client's certificate, and there is nothing to hold back.
type lastFlightHolder struct {
	net.Conn
	isHolding bool
	held      []byte

	counts *traffic.Counts // of the handshake; nil once it is over
}

// holdIfTLS12 is a tls.Config.VerifyConnection.
func (h *lastFlightHolder) holdIfTLS12(state tls.ConnectionState) error {
	h.isHolding = state.Version == tls.VersionTLS12
	return nil
}

func (h *lastFlightHolder) Read(b []byte) (int, error) {
	n, err := h.Conn.Read(b)
	if h.counts != nil {
		h.counts[traffic.BytesFromDevice] += uint64(n)
	}
	return n, err
}

func (h *lastFlightHolder) Write(b []byte) (int, error) {
	if h.counts != nil {
		h.counts[traffic.BytesToDevice] += uint64(len(b))
	}
	if !h.isHolding {
		return h.Conn.Write(b)
	}
	h.held = append(h.held, b...)
	return len(b), nil
}

// holdDuring calls decide, and sends the held flight in the meantime if that takes longer than maxHold.
func (h *lastFlightHolder) holdDuring(decide func()) {
	flushed := make(chan struct{})
	timer := time.AfterFunc(maxHold, func() {
		h.flush()
		close(flushed)
	})
	decide()
	if !timer.Stop() {
		<-flushed
	}
}

// replaceWithAlert replaces the held flight with a fatal alert. The alert is not encrypted, because the client has not
// received the server's ChangeCipherSpec (RFC 5246, section 7.2).
func (h *lastFlightHolder) replaceWithAlert(description dtlsrec.AlertDescription) {
	const length = 2
	h.held = []byte{
		byte(dtlsrec.TypeAlert), tls.VersionTLS12 >> 8, tls.VersionTLS12 & 0xff, 0, length,
		byte(dtlsrec.Fatal), byte(description),
	}
}

// flush sends what has been held back, and lets later writes pass.
func (h *lastFlightHolder) flush() {
	if len(h.held) > 0 {
		_ = h.SetWriteDeadline(time.Now().Add(writeTimeout))
		_, _ = h.Conn.Write(h.held) // if the connection is broken, its reader notices that too
		_ = h.SetWriteDeadline(time.Time{})
	}
	h.isHolding = false
	h.held = nil
}

package overload

import (
	"time"

	"dormouse/codec/coap"
)

// The thresholds at which each overload measure takes effect. They are compared with an event loop's backlog:
// its queued events plus those whose writes are not yet committed. No measure drops data that has been
// acknowledged.
const (
	ResumeReads    = 256  // below this backlog, actors/shell returns to the devices whose Reads were postponed
	SlowHandshakes = 512  // node/transport/dtls starts only a tenth as many handshakes
	PostponeReads  = 768  // Reads that no user is waiting for are postponed
	QueueRegisters = 1024 // node/transport/route delays unencrypted Registers of unknown devices, or sends 5.03
	ShareTurns     = 2048 // actors/shell queues datagrams and serves the tenants in turn
)

// Limits on the Max-Age option, which tells a rejected device how long to wait before it retries.
const (
	leastAge    = 2 * time.Second
	leastWindow = 8 * time.Second
	mostAge     = 5 * time.Minute
)

// Spread chooses retry times for devices that are rejected under overload. The more devices are
// rejected, the wider their retries are spread. The zero value is ready to use.
type Spread struct{ until time.Time }

// MaxAge returns the Max-Age option for a 5.03 response (RFC 7252 section 5.9.3.4), which tells a rejected
// device when to retry. Retries are spread over a time window, which every call widens by the given duration.
// The argument random selects a time within that window.
func (s *Spread) MaxAge(now time.Time, each time.Duration, random uint32) coap.Option {
	window := min(max(s.until.Sub(now), 0)+each, mostAge-leastAge)
	s.until = now.Add(window)
	var m coap.Message
	m.AddUint(coap.OptMaxAge, uint32(leastAge.Seconds())+random%uint32(max(window, leastWindow).Seconds()+1))
	return m.Options[0]
}

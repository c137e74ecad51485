// Package overload says what a node gives up when more comes than it can do, and in which
// order. The measure is the backlog of a loop: events that wait, and those whose writes are
// not committed yet. It has no clock and no lock. docs/storms.md has the reasons.
package overload

import (
	"time"

	"dormouse/codec/coap"
)

// The backlog from which each step holds. What was acknowledged is never given up.
const (
	SlowHandshakes = 512  // node/dtlsfront begins a tenth as many
	PostponeReads  = 768  // those that nobody waits for
	QueueRegisters = 1024 // plain ones of unknown devices wait, or get 5.03; node/route
	ShareTurns     = 2048 // datagrams wait in a room, where tenants take turns; actors/shell
)

// Bounds of Max-Age.
const (
	leastAge    = 2 * time.Second
	leastWindow = 8 * time.Second
	mostAge     = 5 * time.Minute
)

// Spread chooses when refused devices shall come again: the more are refused, the wider
// apart. The zero value is ready.
type Spread struct{ until time.Time }

// MaxAge is the option of a 5.03 (RFC 7252 section 5.9.3.4). each is the time that one
// device adds to the window.
func (s *Spread) MaxAge(now time.Time, each time.Duration, random uint32) coap.Option {
	window := min(max(s.until.Sub(now), 0)+each, mostAge-leastAge)
	s.until = now.Add(window)
	var m coap.Message
	m.AddUint(coap.OptMaxAge, uint32(leastAge.Seconds())+random%uint32(max(window, leastWindow).Seconds()+1))
	return m.Options[0]
}

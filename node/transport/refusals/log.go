package refusals

import (
	"context"
	"log/slog"
	"time"

	"dormouse/node/api"
)

// minLogInterval is the minimum time between two log lines about the same rejection cause.
const minLogInterval = time.Minute

// causeLimiter holds the state with which the recording and logging of one rejection cause are rate-limited.
type causeLimiter struct {
	second int64 // the Unix second to which the count in looked refers
	looked int

	until  time.Time    // no line is logged before this time
	last   *api.Refusal // the latest rejection that has not been logged yet
	others int          // number of further rejections that have not been logged
	timer  *time.Timer  // logs last when it fires; nil if nothing is pending
}

// allowDetail counts one rejection, and reports whether it is within the limit of perSecond rejections that
// are recorded in detail in the current second.
func (t *causeLimiter) allowDetail(now time.Time) bool {
	if second := now.Unix(); second != t.second {
		t.second = second
		t.looked = 0
	}
	t.looked++
	return t.looked <= perSecond
}

// logOrDefer logs a device rejection. If the same cause was already logged within the minimum interval (the
// constant quiet), it schedules the log line for later instead. b.mu must be held.
func (b *Book) logOrDefer(now time.Time, t *causeLimiter, r *api.Refusal) {
	if !now.Before(t.until) && t.timer == nil {
		b.writeLogLine(now, t, r)
		return
	}
	if t.last != nil {
		t.others++
	}
	t.last = r
	if t.timer == nil {
		t.timer = time.AfterFunc(t.until.Sub(now), func() { b.due(t) })
	}
}

func (b *Book) due(t *causeLimiter) {
	b.mu.Lock()
	defer b.mu.Unlock()
	t.timer = nil
	if !b.closed {
		b.writeLogLine(time.Now(), t, t.last)
	}
}

// writeLogLine writes the log line for a device rejection, including how many rejections were not logged. It then
// starts the interval during which no further line is logged for the same cause. b.mu must be held.
func (b *Book) writeLogLine(now time.Time, t *causeLimiter, r *api.Refusal) {
	level := slog.LevelWarn
	if r.Device == "" { // unknown devices can cause any number of rejections
		level = slog.LevelInfo
	}
	more := []any{"endpoint", r.Endpoint, "identity", r.Identity, "address", r.Address, "listener", r.Listener, "cause", r.Cause, "reason", r.Reason}
	if r.Subject != "" {
		more = append(more, "subject", r.Subject)
	}
	if t.others > 0 {
		more = append(more, "others", t.others)
	}
	b.log.Log(context.Background(), level, "a device was rejected", more...)
	t.until = now.Add(minLogInterval)
	t.last = nil
	t.others = 0
}

// Close cancels the pending log lines. Rejections that are noted afterwards are neither recorded nor
// logged.
func (b *Book) Close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.closed = true
	for i := range b.told {
		if t := b.told[i].timer; t != nil {
			t.Stop()
		}
	}
}

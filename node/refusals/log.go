package refusals

import (
	"context"
	"log/slog"
	"time"

	"dormouse/node/backend"
)

// quiet is how long the log says nothing more of a cause.
const quiet = time.Minute

// told is what the log knows of a cause.
type told struct {
	second int64 // in which looked were looked at
	looked int

	until  time.Time        // nothing is said before
	last   *backend.Refusal // that nothing was said of yet
	others int              // beside it
	timer  *time.Timer      // says it; nil: nothing waits
}

// looks says whether one more refusal is looked at in this second.
func (t *told) looks(now time.Time) bool {
	if second := now.Unix(); second != t.second {
		t.second, t.looked = second, 0
	}
	t.looked++
	return t.looked <= perSecond
}

// tell writes a line now, or when the time has come. mu is held.
func (b *Book) tell(now time.Time, t *told, r *backend.Refusal) {
	if !now.Before(t.until) && t.timer == nil {
		b.say(now, t, r)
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

func (b *Book) due(t *told) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if t.timer = nil; !b.closed {
		b.say(time.Now(), t, t.last)
	}
}

// say writes a line. mu is held.
func (b *Book) say(now time.Time, t *told, r *backend.Refusal) {
	level := slog.LevelWarn
	if r.Device == "" { // strangers make as many as they like
		level = slog.LevelInfo
	}
	more := []any{"endpoint", r.Endpoint, "identity", r.Identity, "address", r.Address, "listener", r.Listener, "cause", r.Cause, "reason", r.Reason}
	if r.Subject != "" {
		more = append(more, "subject", r.Subject)
	}
	if t.others > 0 {
		more = append(more, "others", t.others)
	}
	b.log.Log(context.Background(), level, "a device was refused", more...)
	t.until, t.last, t.others = now.Add(quiet), nil, 0
}

// Close ends what waits to be said.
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

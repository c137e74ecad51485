package web

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/login"
)

// An event stream keeps the live parts of one page up to date. It renders the page again with the page's own
// function and template, and sends the parts that changed. Live updates therefore need no separate rendering
// code, and any node can serve the stream. The pause between renderings grows with their duration, which
// limits the CPU time that each open page uses.

const (
	// maxStreams limits the open event streams of one tenant on a node.
	maxStreams = 512
	// minRefreshPause is the shortest pause between two renderings of a live page.
	minRefreshPause = 500 * time.Millisecond
	// MaxRefreshPause is the longest such pause.
	MaxRefreshPause = 10 * time.Second
	// pauseFactor is how many times longer a stream pauses than its last rendering took.
	pauseFactor = 25
	// restFactor takes the place of pauseFactor for expensive work, whose pause has no upper limit.
	restFactor = 100
	// maxRestAfterFailure limits the pause of an expensive page that could not be loaded. The attempt may have taken
	// long only because it waited for an unavailable shard.
	maxRestAfterFailure = 30 * time.Second
	// heartbeatInterval is how often a stream sends an event even if nothing changed.
	heartbeatInterval = 2 * time.Second
	// maxStreamAge limits how long a stream lasts. The browser then reconnects, perhaps to another
	// node.
	maxStreamAge = time.Hour
)

// Stream is the state of the event stream that keeps one page up to date.
type Stream struct {
	site    *Site
	user    *access.Principal
	sent    map[string]string // the live parts as last sent, by ID
	current map[string]string
	present []string // the IDs that takePresent returned last

	unavailable bool   // the page's subject, such as a device, has been deleted, or the user may no longer see it
	failure     string // why the node could not load the page when it last tried, or "" if it could

	pause time.Duration // shortest pause between two refreshes; see Visit.SetRefreshPause

	pausedUntil time.Time // an expensive page renders no live part before this time; see IsDue
	isPaused    bool      // IsDue has kept the page from being loaded

	Initial map[string]string // the live parts when the stream began, which are those that the browser has
}

// The keys of the context values in a stream's requests for its page.
type (
	streamKey         struct{} // the *Stream, if it wants only the live parts
	backgroundUserKey struct{} // the *access.Principal, whose session has been checked already
)

// StreamOf returns the event stream that asks for the live parts of a page, or nil if the whole page is requested.
func StreamOf(r *http.Request) *Stream {
	p, _ := r.Context().Value(streamKey{}).(*Stream)
	return p
}

// IsBackgroundLoad reports whether the node itself requests a page, for an event stream or to merge an edit.
// No browser receives the forms of such a page, so the page need not compute their hidden fields.
func IsBackgroundLoad(r *http.Request) bool { return r.Context().Value(backgroundUserKey{}) != nil }

// ValueAtLoad returns the value that a number, such as a device count, had when the browser loaded the page.
// On that first load, it stores the current value under the given name in the URL of the page's event stream.
// This lets the stream detect changes that happened before the stream started.
func (v *Visit) ValueAtLoad(name string, current int64) int64 {
	q := v.URL.Query()
	if atLoad, err := strconv.ParseInt(q.Get(name), 10, 64); err == nil && StreamOf(v.Request) != nil {
		return atLoad
	}
	q.Set(name, strconv.FormatInt(current, 10))
	v.URL.RawQuery = q.Encode()
	return current
}

// PaceByDevices sets the pause between refreshes in proportion to the number of devices that the page reads.
// With 100,000 devices or more, the page refreshes every 10 s.
func (v *Visit) PaceByDevices(devices int64) {
	v.SetRefreshPause(time.Duration(devices) * 100 * time.Microsecond)
}

// SetRefreshPause sets the shortest time between two refreshes of the page by its stream.
func (v *Visit) SetRefreshPause(least time.Duration) {
	if p := StreamOf(v.Request); p != nil {
		p.pause = least
	}
}

// IsDue reports whether an expensive page should be loaded again. Such a page needs longer pauses than
// MaxRefreshPause. The browser has just loaded the page when the stream begins, so the first call starts
// a pause of firstRest.
func (p *Stream) IsDue(firstRest time.Duration) bool {
	if p.pausedUntil.IsZero() {
		p.pausedUntil = time.Now().Add(firstRest)
	}
	p.isPaused = time.Now().Before(p.pausedUntil)
	return !p.isPaused
}

// RestAfter starts the next pause of an expensive page whose loading started at begun. The pause is
// restFactor times as long as the loading took, but no shorter than least.
func (p *Stream) RestAfter(begun time.Time, least time.Duration) {
	p.pausedUntil = time.Now().Add(max(least, restFactor*time.Since(begun)))
}

// record stores the result of a refresh, which is either the live parts or the reason why the page could not be loaded.
// While IsDue pauses an expensive page, the previous result stays in place.
func (p *Stream) record(shown View, formError *Error, parts map[string]string) {
	if p.isPaused {
		return
	}
	p.unavailable = shown.Status == http.StatusNotFound || shown.Status == http.StatusForbidden
	cause := failureOf(shown, formError)
	if cause == nil || p.unavailable {
		p.current = parts
		p.failure = ""
		return
	}
	p.current = nil
	p.failure = cmp.Or(cause.Message, http.StatusText(cause.Status))
	p.pausedUntil = timing.Min(p.pausedUntil, time.Now().Add(maxRestAfterFailure))
}

// failureOf returns the error that kept a page from loading, or nil. Such a page is either replaced by the error page,
// or keeps its form and shows a server error above it.
func failureOf(shown View, formError *Error) *Error {
	cause, isError := shown.Data.(*Error)
	switch {
	case isError && shown.Template == errorTemplate:
		return cause
	case formError != nil && formError.Status >= http.StatusInternalServerError:
		return formError
	}
	return nil
}

// takeChanges returns the live parts that differ from those sent last, and records them as sent. It
// does not report parts that have disappeared.
func (p *Stream) takeChanges() map[string]string {
	out := map[string]string{}
	for id, html := range p.current {
		if was, known := p.sent[id]; !known || was != html {
			out[id] = html
		}
	}
	maps.Copy(p.sent, p.current)
	if p.Initial == nil {
		p.Initial = maps.Clone(p.current)
	}
	return out
}

// takePresent returns the sorted IDs of the live parts that the page has now, and reports whether they differ from
// those that it returned last. With them, the browser marks the rows that have left a list.
func (p *Stream) takePresent() (ids []string, isChanged bool) {
	ids = slices.Sorted(maps.Keys(p.current))
	if len(ids) == 0 || p.unavailable || slices.Equal(ids, p.present) { // a page that did not load has no rows to compare
		return nil, false
	}
	p.present = ids
	return ids, true
}

// serveStream handles GET /ui/events?for=ADDRESS. It renders that page repeatedly, and sends the live parts
// that changed as server-sent events.
func (s *Site) serveStream(w http.ResponseWriter, r *http.Request) {
	address := LocalAddress(r.URL.Query().Get("for"))
	if address == "" {
		http.Error(w, "The parameter \"for\" must be the address of a page.", http.StatusBadRequest)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), maxStreamAge)
	defer cancel()
	defer context.AfterFunc(s.lifetime, cancel)()
	out := http.NewResponseController(w)
	w.Header().Set("Content-Type", "text/event-stream")
	p := &Stream{site: s, sent: map[string]string{}}
	s.awaitNewSession(r)
	if p.logIn(ctx, r) == nil { // otherwise the first refresh reports the failure
		release, err := s.streams.Take(ctx, p.user.Tenant)
		if err != nil {
			w.Header().Set("Retry-After", "30")
			http.Error(w, AsError(err).Message, http.StatusServiceUnavailable)
			return
		}
		defer release()
	}
	var lastEvent, nextRefresh time.Time
	sentUnavailable := false
	for {
		if start := time.Now(); !start.Before(nextRefresh) {
			if err := p.refresh(ctx, r, address); err != nil {
				// After a server error, just close: the browser reconnects, perhaps to another
				// node.
				if errors.Is(err, access.ErrUnauthorized) {
					sendEvent(w, out, "over", "session") // session.js asks the user to sign in again
				} else if ctx.Err() == nil && AsError(err).Status < http.StatusInternalServerError {
					sendEvent(w, out, "over", err.Error())
				}
				return
			}
			if ctx.Err() != nil { // the end of the stream has interrupted the rendering, which is no failure of the page
				return
			}
			pause := max(minRefreshPause, p.pause, pauseFactor*time.Since(start))
			nextRefresh = time.Now().Add(min(pause, MaxRefreshPause))
		}
		changes := p.takeChanges()
		if p.failure != "" { // the event "parts" would tell the browser that the page is up to date
			if sendEvent(w, out, "failing", p.failure) != nil {
				return
			}
		} else if len(changes) > 0 || time.Since(lastEvent) >= heartbeatInterval {
			if sendEvent(w, out, "parts", changes) != nil {
				return
			}
			lastEvent = time.Now()
		}
		present, isChanged := p.takePresent()
		if isChanged {
			err := sendEvent(w, out, "present", present)
			if err != nil {
				return
			}
		}
		if p.unavailable != sentUnavailable {
			sentUnavailable = p.unavailable
			if sendEvent(w, out, "unavailable", sentUnavailable) != nil {
				return
			}
		}
		if !timing.Sleep(ctx, min(time.Until(nextRefresh), heartbeatInterval)) {
			return
		}
	}
}

// refresh renders the page again. It checks the session first, and returns an error if that has
// ended.
func (p *Stream) refresh(ctx context.Context, r *http.Request, address string) error {
	err := p.logIn(ctx, r)
	if err != nil {
		return err
	}
	return p.site.requestPage(context.WithValue(ctx, streamKey{}, p), r, p.user, address)
}

// logIn checks the session of the stream's request, and notes its user.
func (p *Stream) logIn(ctx context.Context, r *http.Request) error {
	if login.SessionOf(r) == "" {
		return access.ErrUnauthorized
	}
	principal, err := p.site.Access.Login(ctx, access.Request{
		Authorization: login.Authorization(login.SessionOf(r)), Source: p.site.Source(r), Purpose: access.ForRefresh,
	})
	if err != nil {
		return err
	}
	p.user = &principal
	return nil
}

// requestPage requests a page on behalf of the user who has sent r, and discards the response. Render
// hands the result to the stream or the pageLoad in ctx.
func (s *Site) requestPage(ctx context.Context, r *http.Request, user *access.Principal, address string) error {
	ctx, cancel := context.WithTimeout(api.As(context.WithValue(ctx, backgroundUserKey{}, user), user), PageTimeout)
	defer cancel()
	pageRequest, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return fmt.Errorf("cannot create the request for a page: %w", err)
	}
	pageRequest.Host = r.Host
	pageRequest.RemoteAddr = r.RemoteAddr
	pageRequest.TLS = r.TLS
	pageRequest.Header = r.Header.Clone()
	maps.DeleteFunc(pageRequest.Header, func(name string, _ []string) bool { return strings.HasPrefix(name, "Hx-") })
	pageRequest.URL, err = url.ParseRequestURI(address)
	if err != nil {
		return fmt.Errorf("cannot parse the address of a page: %w", err)
	}
	s.mux.ServeHTTP(&responseBuffer{header: http.Header{}}, pageRequest)
	return nil
}

// sendEvent writes one server-sent event. The browser has 30 s to accept it.
func sendEvent(w http.ResponseWriter, out *http.ResponseController, name string, data any) error {
	b, err := json.Marshal(data)
	if err != nil {
		return fmt.Errorf("cannot encode a live update of the page: %w", err)
	}
	if err := out.SetWriteDeadline(time.Now().Add(30 * time.Second)); err != nil {
		return fmt.Errorf("cannot set the write deadline for a live update of the page: %w", err)
	}
	if _, err := fmt.Fprintf(w, "event: %s\ndata: %s\n\n", name, b); err != nil {
		return fmt.Errorf("cannot send a live update to the browser: %w", err)
	}
	return out.Flush()
}

// LoadTime returns when the browser loaded the page. A list shows only a count of the rows that are newer
// than this time instead of inserting them, so that rows do not move while the user reads them.
func (v *Visit) LoadTime() time.Time {
	q := v.URL.Query()
	if StreamOf(v.Request) != nil {
		if at, err := time.Parse(time.RFC3339Nano, q.Get("loaded")); err == nil {
			return at
		}
	}
	q.Set("loaded", v.Clock.Now.UTC().Format(time.RFC3339Nano)) // the stream's URL inherits it
	v.URL.RawQuery = q.Encode()
	return v.Clock.Now
}

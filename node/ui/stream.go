package ui

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"dormouse/actors/access"
	"dormouse/node/backend"
	"dormouse/node/signin"
	"dormouse/node/ui/words"
)

// A stream keeps the live parts of one page fresh. The page is written again by its own
// function and template, and what differs is sent: so there is one way to draw a thing, and
// what a page shows of the cluster stays right at whatever node it is open. The time that
// this takes sets the pace, so that many open pages take a bounded part of a processor.

const (
	// maxStreams bounds the pages of a node that are live.
	maxStreams = 512
	// quickest is the shortest pause between two looks, share what of its time a stream may
	// spend on them, slowest the longest pause.
	quickest = 500 * time.Millisecond
	slowest  = 10 * time.Second
	share    = 25
	// beat is how often a stream says that it is there.
	beat = 2 * time.Second
	// maxStream is how long one lasts. The browser then asks anew, perhaps at another node.
	maxStream = time.Hour
)

// parts are what a stream knows of its page.
type parts struct {
	site *site
	by   *access.Principal
	zone *time.Location
	last map[string]string // by ID
	now  map[string]string

	pause time.Duration // the least between two looks, see visit.counted

	shown map[string]string // as last was when the stream began: what the browser has
}

type partsKey struct{}

func partsOf(r *http.Request) *parts {
	p, _ := r.Context().Value(partsKey{}).(*parts)
	return p
}

// visit is the stream's look at the page.
func (p *parts) visit(r *http.Request) *visit {
	return &visit{Request: r, site: p.site, by: p.by, proof: signin.Proof(signin.Of(r)), clock: words.Clock{Now: p.site.Now(), Zone: p.zone}}
}

// began is a figure as it was when the browser got the page. It travels in the address of the
// stream, so a change between the page and the start of its stream is noticed too.
func (v *visit) began(name string, now int64) int64 {
	q := v.URL.Query()
	if then, err := strconv.ParseInt(q.Get(name), 10, 64); err == nil && partsOf(v.Request) != nil {
		return then
	}
	q.Set(name, strconv.FormatInt(now, 10))
	v.URL.RawQuery = q.Encode()
	return now
}

// counted says that the page went through so many devices. Its stream then looks
// less often: every 10 s from 100 000 on.
func (v *visit) counted(items int64) { v.pause(time.Duration(items) * 100 * time.Microsecond) }

// pause sets the least time between two looks of the stream of the page.
func (v *visit) pause(least time.Duration) {
	if p := partsOf(v.Request); p != nil {
		p.pause = least
	}
}

func (p *parts) take(now map[string]string) { p.now = now }

// changed is what is other than last time. A part that has gone stays as it is.
func (p *parts) changed() map[string]string {
	out := map[string]string{}
	for id, html := range p.now {
		if was, known := p.last[id]; !known || was != html {
			out[id] = html
		}
	}
	if maps.Copy(p.last, p.now); p.shown == nil {
		p.shown = maps.Clone(p.now)
	}
	return out
}

// stream answers GET /ui/events?for=ADDRESS.
func (s *site) stream(w http.ResponseWriter, r *http.Request) {
	address := inner(r.URL.Query().Get("for"))
	if address == "" {
		http.Error(w, "for is the address of a page.", http.StatusBadRequest)
		return
	}
	select {
	case s.streams <- struct{}{}:
		defer func() { <-s.streams }()
	default:
		w.Header().Set("Retry-After", "30")
		http.Error(w, "The node keeps as many pages live as it can.", http.StatusServiceUnavailable)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), maxStream)
	defer cancel()
	defer context.AfterFunc(s.ending, cancel)()
	out := http.NewResponseController(w)
	w.Header().Set("Content-Type", "text/event-stream")
	p := &parts{site: s, zone: tastesOf(r).zone(), last: map[string]string{}}
	var heard, next time.Time
	for {
		if start := time.Now(); !start.Before(next) {
			if err := p.look(ctx, r, address); err != nil {
				// After a fault of the node the browser asks again, perhaps at another one.
				if ctx.Err() == nil && faultOf(err).Status < http.StatusInternalServerError {
					send(w, out, "over", err.Error())
				}
				return
			}
			next = time.Now().Add(min(max(quickest, p.pause, share*time.Since(start)), slowest))
		}
		if news := p.changed(); len(news) > 0 || time.Since(heard) >= beat {
			if send(w, out, "parts", news) != nil {
				return
			}
			heard = time.Now()
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(min(time.Until(next), beat)):
		}
	}
}

// look writes the page again. Who may not see it any more ends the stream.
func (p *parts) look(ctx context.Context, r *http.Request, address string) error {
	by, err := p.site.Access.Login(ctx, access.Request{Authorization: signin.Authorization(signin.Of(r)), Source: p.site.Source(r)})
	if err != nil {
		return err
	}
	p.by = &by
	ctx, cancel := context.WithTimeout(backend.As(context.WithValue(ctx, partsKey{}, p), &by), patience)
	defer cancel()
	again, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return fmt.Errorf("ui: the page of a stream: %w", err)
	}
	again.Host, again.RemoteAddr, again.Header = r.Host, r.RemoteAddr, r.Header
	if again.URL, err = url.ParseRequestURI(address); err != nil {
		return fmt.Errorf("ui: the page of a stream: %w", err)
	}
	p.site.mux.ServeHTTP(&responseBuffer{header: http.Header{}}, again)
	return nil
}

// send writes one event, and gives the browser a while to take it.
func send(w http.ResponseWriter, out *http.ResponseController, name string, data any) error {
	b, err := json.Marshal(data)
	if err != nil {
		return fmt.Errorf("ui: an event: %w", err)
	}
	if err := out.SetWriteDeadline(time.Now().Add(30 * time.Second)); err != nil {
		return fmt.Errorf("ui: a stream: %w", err)
	}
	if _, err := fmt.Fprintf(w, "event: %s\ndata: %s\n\n", name, b); err != nil {
		return fmt.Errorf("ui: a stream: %w", err)
	}
	return out.Flush()
}

package streams

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/ids"
	"dormouse/codec/jsontext"
	"dormouse/internal/changelog"
	"dormouse/node/backend"
	"dormouse/node/internal/dataout/feed"
)

// Path is the address of the server-sent events.
const Path = "/service/lwm2m-agent/stream"

const (
	// heartbeatInterval is the longest silence of a stream.
	heartbeatInterval = 15 * time.Second
	// startTimeout bounds the work before a stream's first byte.
	startTimeout = 20 * time.Second
	// maxShardsForEachID is the most shards with which each event has an id. With more the id is
	// longer than most events, so only the last event of a batch has one.
	maxShardsForEachID = 64
)

// Request says which events a client wants.
type Request struct {
	Grant       Grant
	Kinds       changelog.Kinds
	Filter      feed.Filter
	Devices     []ids.Object // empty for all
	LastEventID string       // "" to begin now
}

func (q *Request) wants(m *feed.Message) bool {
	return q.Filter.Passes(m) && (m.Kind == 0 || len(q.Devices) == 0 || slices.Contains(q.Devices, m.Device))
}

// ServeEvents answers a request with server-sent events, until the client, its login or the node
// ends. It returns an error only if it has written nothing.
func (h *Hub) ServeEvents(w http.ResponseWriter, r *http.Request, q Request) error {
	ctx, release, err := h.Admit(r.Context(), q.Grant, feed.ReadPermissions(q.Kinds))
	if err != nil {
		return err
	}
	defer release()
	from, err := h.findStart(ctx, &q)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no") // or nginx holds events back
	if r.Method == http.MethodHead {
		return nil
	}
	f := h.FollowLive(q.Grant.Identity, q.Kinds, from)
	defer f.Close()
	s := &eventStream{w: w, control: http.NewResponseController(w), request: &q, position: from}
	defer Interrupt(ctx, s.control.SetWriteDeadline)()
	if err := s.run(ctx, f); IsRefused(err) {
		_, sentence := backend.Judge(err)
		_, _ = w.Write(append(jsontext.AppendString([]byte("event: end\ndata: {\"message\":"), sentence), "}\n\n"...))
	}
	return nil
}

// Interrupt sets a near deadline when ctx ends, so that a slow client cannot hold a handler. The handler
// calls stop before it returns: its ResponseWriter must not be used afterwards.
func Interrupt(ctx context.Context, setDeadline func(time.Time) error) (stop func()) {
	done := make(chan struct{})
	cancel := context.AfterFunc(ctx, func() {
		defer close(done)
		_ = setDeadline(time.Now().Add(closeTimeout)) // a writer without deadlines does not block
	})
	return func() {
		if !cancel() {
			<-done
		}
	}
}

// findStart returns the position of a new or a resumed stream, once the shards log its kinds.
func (h *Hub) findStart(ctx context.Context, q *Request) (feed.Position, error) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	if q.LastEventID == "" {
		return h.Begin(ctx, q.Grant.Identity, q.Kinds)
	}
	from, err := feed.ParsePosition(q.LastEventID, access.Stored(q.Grant.Tenant), h.o.Log.Shards())
	if err != nil {
		_, sentence := backend.Judge(err)
		return nil, backend.Refuse(backend.ErrBadRequest, "Last-Event-ID must be the last id: line of a stream, and not the id inside an event. %s", sentence)
	}
	return from, h.Lease(ctx, q.Grant.Identity, q.Kinds)
}

// eventStream is the writing end of one stream.
type eventStream struct {
	w        http.ResponseWriter
	control  *http.ResponseController
	request  *Request
	position feed.Position // behind what was sent or left out
	text     []byte
}

// run sends the first id, and then events and heartbeats. It returns why it has ended.
func (s *eventStream) run(ctx context.Context, f *Follower) error {
	s.text = append(s.text, "retry: 1000\n"...)
	s.endEvent(true)
	for {
		if err := s.flush(ctx); err != nil {
			return err
		}
		quiet, cancel := context.WithTimeout(context.Background(), heartbeatInterval)
		for len(s.text) == 0 && quiet.Err() == nil {
			b, ok, err := f.Next(ctx, quiet.Done())
			if err != nil {
				cancel()
				return err
			}
			if ok {
				s.addBatch(b, f.Position()[b.Shard])
			}
		}
		if cancel(); len(s.text) == 0 {
			s.text = append(s.text, ": still here\n"...)
			s.endEvent(true) // the id passes the changes that were left out
		}
	}
}

// addBatch adds the events that the client wants. end is the cursor behind the batch.
func (s *eventStream) addBatch(b Batch, end changelog.Cursor) {
	open := false // the last event still lacks its id and its end
	for i := range b.Messages {
		if m := &b.Messages[i]; s.request.wants(m) {
			if open {
				s.endEvent(len(s.position) <= maxShardsForEachID)
			}
			s.text = append(m.AppendCloudEvent(append(s.text, "data: "...)), '\n')
			s.position[b.Shard], open = m.Cursor, true
		}
	}
	if s.position[b.Shard] = end; open {
		s.endEvent(true)
	}
}

func (s *eventStream) endEvent(withID bool) {
	if withID && len(s.position) <= feed.MaxTextShards {
		s.text = append(append(append(s.text, "id: "...), s.position.Text(access.Stored(s.request.Grant.Tenant))...), '\n')
	}
	s.text = append(s.text, '\n')
}

func (s *eventStream) flush(ctx context.Context) error {
	if err := s.control.SetWriteDeadline(time.Now().Add(WriteTimeout)); err != nil && !errors.Is(err, http.ErrNotSupported) {
		return err
	}
	if ctx.Err() != nil { // checked after the deadline was set, which may have replaced the short one
		return context.Cause(ctx)
	}
	_, err := s.w.Write(s.text)
	if s.text = s.text[:0]; err != nil {
		return err
	}
	return s.control.Flush()
}

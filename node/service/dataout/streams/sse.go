package streams

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/jsontext"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/feed"
)

// Path is the URL path at which clients open a stream of server-sent events.
const Path = "/service/lwm2m-agent/stream"

const (
	// heartbeatInterval is how long an event stream may be silent before the server sends a heartbeat.
	heartbeatInterval = 15 * time.Second
	// startTimeout limits the time to set up an event stream before its first byte is sent.
	startTimeout = 20 * time.Second
	// maxShardsForEachID is the largest number of shards for which every server-sent event has an id line. An
	// id holds a log position for each shard, so with more shards it would be longer than most events. In
	// that case, only the last event of each batch has an id.
	maxShardsForEachID = 64
)

// Request describes which changes a client wants to receive as server-sent events, and where its stream
// starts.
type Request struct {
	Grant       Grant
	Kinds       changelog.Kinds
	Filter      feed.Filter
	Choice      feed.Choice
	Devices     []ids.Object // empty selects all devices
	LastEventID string       // the position to resume from; empty to start with the next change
}

func (q *Request) wants(m *feed.Message) bool {
	return m.Kind == 0 || len(q.Devices) == 0 || slices.ContainsFunc(q.Devices, m.IsAbout)
}

// newSelector validates the choice of a request, and binds its selection for as long as the stream lasts.
func (h *Hub) newSelector(ctx context.Context, q *Request) (feed.Selector, error) {
	if q.Choice.IsEmpty() {
		return feed.Selector{}, nil
	}
	if err := q.Choice.Check(h.o.Log.FormatLevel()); err != nil {
		return feed.Selector{}, err
	}
	wanted := search.Selection{Text: q.Choice.Selection, Mode: search.Act}
	binder := h.o.Selections.In(ctx, access.Stored(q.Grant.Tenant))
	if err := binder.CheckEach(wanted); err != nil {
		return feed.Selector{}, err
	}
	binding, err := binder.Bind(nil, wanted)
	return feed.NewSelector(q.Choice, binding.Selections, nil), err
}

// ServeEvents responds to a request with a stream of server-sent events, until the client disconnects,
// its login ends or the node stops. It returns an error only if it has not written a response.
func (h *Hub) ServeEvents(w http.ResponseWriter, r *http.Request, q Request) error {
	ctx, release, err := h.Admit(r.Context(), q.Grant, feed.ReadPermissions(q.Kinds)|q.Choice.ReadPermissions())
	if err != nil {
		return err
	}
	defer release()
	selector, err := h.newSelector(ctx, &q)
	if err != nil {
		return err
	}
	from, err := h.findStart(ctx, &q)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no") // otherwise nginx buffers the events
	if r.Method == http.MethodHead {
		return nil
	}
	f := h.FollowLive(q.Grant.Identity, q.Kinds, from)
	defer f.Close()
	s := &eventStream{w: w, control: http.NewResponseController(w), request: &q, selector: selector, position: from}
	defer Interrupt(ctx, s.control.SetWriteDeadline)()
	if err := s.run(ctx, f); IsRefused(err) || errors.Is(err, api.ErrUnprocessable) {
		_, sentence := api.Judge(err)
		_, _ = w.Write(append(jsontext.AppendString([]byte("event: end\ndata: {\"message\":"), sentence), "}\n\n"...))
	}
	return nil
}

// Interrupt arranges for setDeadline to be called with a short deadline when ctx ends, so that a slow
// client cannot keep an HTTP handler blocked. The handler must call stop before it returns, because its
// ResponseWriter must not be used afterwards.
func Interrupt(ctx context.Context, setDeadline func(time.Time) error) (stop func()) {
	done := make(chan struct{})
	cancel := context.AfterFunc(ctx, func() {
		defer close(done)
		_ = setDeadline(time.Now().Add(closeTimeout)) // a writer that does not support deadlines does not block
	})
	return func() {
		if !cancel() {
			<-done
		}
	}
}

// findStart returns the log position at which a new or resumed event stream starts. It first ensures
// that the shards log the requested kinds of changes.
func (h *Hub) findStart(ctx context.Context, q *Request) (feed.Position, error) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	if q.LastEventID == "" {
		return h.Begin(ctx, q.Grant.Identity, q.Kinds)
	}
	from, err := feed.ParsePosition(q.LastEventID, access.Stored(q.Grant.Tenant), h.o.Log.Shards())
	if err != nil {
		_, sentence := api.Judge(err)
		return nil, api.Refuse(api.ErrBadRequest, "Last-Event-ID must be the value of the stream's last \"id:\" line, not the id field in an event's data. %s", sentence)
	}
	return from, h.Lease(ctx, q.Grant.Identity, q.Kinds)
}

// eventStream writes server-sent events to one client.
type eventStream struct {
	w        http.ResponseWriter
	control  *http.ResponseController
	request  *Request
	selector feed.Selector
	position feed.Position // the log position after all messages that were sent or filtered out
	text     []byte
}

// run sends the stream's initial id, followed by events and heartbeats. It returns the error that ended
// the stream.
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
			if err == nil {
				// After a failure, the client reconnects and continues before this batch.
				b.Messages, err = f.hub.o.Log.Select(ctx, f.tenant.stored, &s.selector, s.request.Filter, b.Messages)
			}
			if err != nil {
				cancel()
				return err
			}
			if ok {
				s.addBatch(b, f.Position()[b.Shard])
			}
		}
		cancel()
		if len(s.text) == 0 {
			s.text = append(s.text, ": still here\n"...)
			s.endEvent(true) // the id moves the client past the changes that were filtered out
		}
	}
}

// addBatch buffers a server-sent event for each message of the batch that the client has requested. end
// is the log cursor after the batch.
func (s *eventStream) addBatch(b Batch, end changelog.Cursor) {
	open := false // true if the last event still needs its id and its terminating blank line
	for i := range b.Messages {
		if m := &b.Messages[i]; s.request.wants(m) {
			if open {
				s.endEvent(len(s.position) <= maxShardsForEachID)
			}
			s.text = append(m.AppendCloudEvent(append(s.text, "data: "...)), '\n')
			s.position[b.Shard] = m.Cursor
			open = true
		}
	}
	s.position[b.Shard] = end
	if open {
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
	if ctx.Err() != nil { // check afterwards, because the new deadline may have replaced that of Interrupt
		return context.Cause(ctx)
	}
	_, err := s.w.Write(s.text)
	s.text = s.text[:0]
	if err != nil {
		return err
	}
	return s.control.Flush()
}

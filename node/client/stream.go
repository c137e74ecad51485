package client

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"net/url"
	"strings"
	"time"

	"dormouse/internal/util/timing"
)

const (
	streamPath = "/service/lwm2m-agent/stream"
	// maxSilence is how long the client waits for data before it closes the stream's connection. A node
	// sends a keep-alive comment every 15 s.
	maxSilence = 45 * time.Second
	// reconnectPause is the pause before each attempt to connect again.
	reconnectPause = time.Second
	// maxEventLine is the maximum length of a line in the event stream, in bytes.
	maxEventLine = 16 << 20
)

// StreamOptions selects the changes that [Client.Stream] delivers.
type StreamOptions struct {
	// Kinds are one or more of values, measurements, events, alarms, operations, registrations,
	// checkins and devices.
	Kinds []string
	// Devices limits the stream to the managed objects with these IDs. An empty list selects all
	// devices.
	Devices []string
	// Filter is a condition in the query language of the inventory, or empty.
	Filter string
	// Selection, IncludeUnknown and Attributes are as in [Subscription].
	Selection      string
	IncludeUnknown bool
	Attributes     []string
	// After resumes an earlier stream: set it to the Position of the last change received. If After is
	// empty, the stream starts at the current time.
	After string
	// OnState, if not nil, is called with nil whenever the stream has connected, and with the error
	// whenever the stream is interrupted or fails to reconnect.
	OnState func(err error)
}

// A Change is one event delivered by [Client.Stream], in the CloudEvents format.
type Change struct {
	ID      string          `json:"id"`      // the same if the change is delivered again
	Source  string          `json:"source"`  // names the cluster and the tenant
	Type    string          `json:"type"`    // such as "dormouse.alarm.created"; "dormouse.gap" announces lost changes
	Subject string          `json:"subject"` // the ID of the device
	Time    time.Time       `json:"time"`
	Data    json.RawMessage `json:"data"`
	// Endpoint is the device's endpoint name, in which percent signs and unprintable bytes are percent-encoded.
	Endpoint string `json:"endpoint,omitempty"`
	// JSON is the complete event as it was received.
	JSON json.RawMessage `json:"-"`
	// Position can be passed as After in [StreamOptions] to resume the stream after this change, on any
	// node.
	Position string `json:"-"`
}

// Stream returns an iterator over the tenant's changes as they happen. After the first successful
// connection, it reconnects after every interruption and resumes at the last position, so a change may
// be delivered twice. The iterator ends with an error when ctx is done, when the first connection
// attempt fails, or when the node rejects the stream permanently.
func (c *Client) Stream(ctx context.Context, o StreamOptions) iter.Seq2[Change, error] {
	return func(yield func(Change, error) bool) {
		s := &stream{client: c, options: o, yield: yield}
		if s.options.OnState == nil {
			s.options.OnState = func(error) {}
		}
		for {
			err := s.follow(ctx)
			status := StatusCode(err)
			refused := status != 0 && status < http.StatusInternalServerError && status != http.StatusTooManyRequests
			switch {
			case err == nil:
				return
			case ctx.Err() != nil:
				yield(Change{}, ctx.Err())
				return
			case !s.connected || refused || errors.Is(err, errBadStream):
				yield(Change{}, err)
				return
			}
			s.options.OnState(err)
			timing.Sleep(ctx, reconnectPause)
		}
	}
}

// errBadStream is wrapped by the stream errors that reconnecting would not fix.
var errBadStream = errors.New("cannot read the event stream")

// stream holds the state of one call of Client.Stream. Its options.After is updated with each event ID
// that arrives, so that a new connection resumes from there.
type stream struct {
	client    *Client
	options   StreamOptions
	yield     func(Change, error) bool
	connected bool
}

// follow opens one connection and delivers its events until the connection fails, and returns the
// cause. It returns nil if the caller has stopped iterating.
func (s *stream) follow(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(maxSilence, cancel)
	defer silence.Stop()
	response, err := s.connect(ctx)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	lines := bufio.NewScanner(response.Body)
	lines.Buffer(nil, maxEventLine)
	var event map[string]string // an event is complete only after its terminating empty line
	for first := true; lines.Scan(); silence.Reset(maxSilence) {
		if name, value, _ := strings.Cut(lines.Text(), ":"); len(lines.Bytes()) > 0 {
			if event == nil {
				event = map[string]string{}
			}
			event[name] = strings.TrimPrefix(value, " ")
			continue
		}
		silence.Stop() // time spent in the caller does not count as silence
		if first {
			first = false
			s.connected = true
			s.options.OnState(nil)
		}
		if more, err := s.dispatch(event); !more {
			return err
		}
		event = nil
	}
	if err := lines.Err(); err != nil {
		return fmt.Errorf("the event stream was interrupted: %w", err)
	}
	return errors.New("the node ended the stream")
}

// connect requests the event stream, resuming after options.After if that is set. It returns
// errBadStream if an interrupted stream has no position to resume from, or if the response is not an
// event stream.
func (s *stream) connect(ctx context.Context) (*http.Response, error) {
	o := &s.options
	query := url.Values{"kinds": {strings.Join(o.Kinds, ",")}, "device": o.Devices}
	header := http.Header{"Accept": {"text/event-stream"}}
	if o.Filter != "" {
		query.Set("filter", o.Filter)
	}
	if o.Selection != "" {
		query.Set("selection", o.Selection)
	}
	if o.IncludeUnknown {
		query.Set("includeUnknown", "true")
	}
	query["attributes"] = o.Attributes
	if o.After != "" {
		header.Set("Last-Event-ID", o.After)
	} else if s.connected {
		return nil, fmt.Errorf("%w: it was interrupted, and the cluster did not send a position to resume from", errBadStream)
	}
	response, err := s.client.Send(ctx, http.MethodGet, streamPath+"?"+query.Encode(), header, nil)
	if err == nil && !strings.HasPrefix(response.Header.Get("Content-Type"), "text/event-stream") {
		response.Body.Close()
		return nil, fmt.Errorf("%w: the response has the unexpected Content-Type %.60q", errBadStream, response.Header.Get("Content-Type"))
	}
	return response, err
}

// dispatch records the position of a server-sent event and, if the event is a change, yields it to the
// caller. It reports whether to continue reading the stream.
func (s *stream) dispatch(event map[string]string) (more bool, err error) {
	if id := event["id"]; id != "" {
		s.options.After = id
	}
	if event["data"] == "" || event["event"] != "" { // after an "end" event, the next connection attempt returns the cause
		return true, nil
	}
	change := Change{JSON: json.RawMessage(event["data"]), Position: s.options.After}
	if err := json.Unmarshal(change.JSON, &change); err != nil {
		return false, fmt.Errorf("%w: %v", errBadStream, err)
	}
	return s.yield(change, nil), nil
}

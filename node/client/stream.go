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

	"dormouse/internal/timing"
)

const (
	streamPath = "/service/lwm2m-agent/stream"
	// maxSilence is how long a stream may be silent. A node sends a comment every 15 s.
	maxSilence = 45 * time.Second
	// reconnectPause is the pause before each attempt to connect again.
	reconnectPause = time.Second
	// maxEventLine bounds a line of a stream, in bytes.
	maxEventLine = 16 << 20
)

// StreamOptions say which changes [Client.Stream] follows.
type StreamOptions struct {
	// Kinds are one or more of values, measurements, events, alarms, operations, registrations,
	// checkins and devices.
	Kinds []string
	// Devices are IDs of managed objects. None means all.
	Devices []string
	// Filter is a condition in the query language of the inventory, or empty.
	Filter string
	// After is the Position of the last change that an earlier stream has had. Empty means now.
	After string
	// OnState, unless nil, is called with nil when the stream has connected, and with the cause each
	// time that it is interrupted or fails to connect again.
	OnState func(err error)
}

// A Change is one event of a stream: a CloudEvent.
type Change struct {
	ID      string          `json:"id"`      // the same if the change is delivered again
	Source  string          `json:"source"`  // names the cluster and the tenant
	Type    string          `json:"type"`    // such as "dormouse.alarm.created"; "dormouse.gap" announces lost changes
	Subject string          `json:"subject"` // the ID of the device
	Time    time.Time       `json:"time"`
	Data    json.RawMessage `json:"data"`
	// JSON is the whole event as it came.
	JSON json.RawMessage `json:"-"`
	// Position resumes a stream behind this change, at any node: see [StreamOptions].
	Position string `json:"-"`
}

// Stream follows the changes of the tenant. Once it has connected, it connects again after each
// interruption and goes on where it was; a change may then come twice. It ends with an error when
// ctx ends, when its first attempt fails, or when the node refuses it for good.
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

// errBadStream marks the faults that another connection would not mend.
var errBadStream = errors.New("client: the stream cannot be followed")

// stream is the state of one call of Stream. options.After follows the ids that arrive.
type stream struct {
	client    *Client
	options   StreamOptions
	yield     func(Change, error) bool
	connected bool
}

// follow reads one connection. It returns nil if the caller wants no more changes.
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
	var event map[string]string // an event counts only once its empty line has come
	for first := true; lines.Scan(); silence.Reset(maxSilence) {
		if name, value, _ := strings.Cut(lines.Text(), ":"); len(lines.Bytes()) > 0 {
			if event == nil {
				event = map[string]string{}
			}
			event[name] = strings.TrimPrefix(value, " ")
			continue
		}
		silence.Stop() // the caller may take its time
		if first {
			first, s.connected = false, true
			s.options.OnState(nil)
		}
		if more, err := s.dispatch(event); !more {
			return err
		}
		event = nil
	}
	if err := lines.Err(); err != nil {
		return fmt.Errorf("client: the stream broke off: %w", err)
	}
	return errors.New("client: the node ended the stream")
}

func (s *stream) connect(ctx context.Context) (*http.Response, error) {
	o := &s.options
	query, header := url.Values{"kinds": {strings.Join(o.Kinds, ",")}, "device": o.Devices}, http.Header{"Accept": {"text/event-stream"}}
	if o.Filter != "" {
		query.Set("filter", o.Filter)
	}
	if o.After != "" {
		header.Set("Last-Event-ID", o.After)
	} else if s.connected {
		return nil, fmt.Errorf("%w: it was interrupted, and this cluster names no position to resume from", errBadStream)
	}
	response, err := s.client.Send(ctx, http.MethodGet, streamPath+"?"+query.Encode(), header, nil)
	if err == nil && !strings.HasPrefix(response.Header.Get("Content-Type"), "text/event-stream") {
		response.Body.Close()
		return nil, fmt.Errorf("%w: the answer has the type %.60q", errBadStream, response.Header.Get("Content-Type"))
	}
	return response, err
}

// dispatch passes an event on if it is a change, and reports whether to go on.
func (s *stream) dispatch(event map[string]string) (more bool, err error) {
	if id := event["id"]; id != "" {
		s.options.After = id
	}
	if event["data"] == "" || event["event"] != "" { // after an event "end", the next attempt learns the cause
		return true, nil
	}
	change := Change{JSON: json.RawMessage(event["data"]), Position: s.options.After}
	if err := json.Unmarshal(change.JSON, &change); err != nil {
		return false, fmt.Errorf("%w: %v", errBadStream, err)
	}
	return s.yield(change, nil), nil
}

package realtime

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/node/backend"
	"dormouse/node/internal/dataout/streams"
)

const (
	// maxRequest bounds the body of a request, or a message of a socket, in bytes.
	maxRequest = 256 << 10
	// maxMessages bounds the Bayeux messages in one of them.
	maxMessages = 1000
	// defaultHold and maxHold bound how long a connect waits for its answer.
	defaultHold, maxHold = 30 * time.Second, time.Minute
)

// The meta channels of Bayeux 1.0.
const (
	metaHandshake   = "/meta/handshake"
	metaConnect     = "/meta/connect"
	metaSubscribe   = "/meta/subscribe"
	metaUnsubscribe = "/meta/unsubscribe"
	metaDisconnect  = "/meta/disconnect"
)

// request is a message of a client. Bayeux lets it have more members, which are ignored.
type request struct {
	ID           json.RawMessage `json:"id"`
	Channel      string          `json:"channel"`
	ClientID     string          `json:"clientId"`
	Subscription json.RawMessage `json:"subscription"` // a channel or a list of them
	Advice       struct {
		Timeout *float64 `json:"timeout"` // milliseconds
	} `json:"advice"`
	Ext struct {
		Login Credentials `json:"com.cumulocity.authn"`
	} `json:"ext"`
}

// Credentials are the login in the handshake of a socket.
type Credentials struct {
	Token     string `json:"token"` // base64 of tenant/user:password, or a bearer token
	XSRFToken string `json:"xsrfToken"`
}

// parseRequests reads an array of messages, or a single one.
func parseRequests(text []byte) (list []request, err error) {
	if len(text) > maxRequest {
		return nil, backend.Refuse(backend.ErrTooLarge, "Bayeux messages have at most %d bytes together.", maxRequest)
	}
	if text = bytes.TrimSpace(text); bytes.HasPrefix(text, []byte("{")) {
		text = append(append([]byte("["), text...), ']')
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	if first, _ := decoder.Token(); first != json.Delim('[') || !json.Valid(text) {
		return nil, backend.Refuse(backend.ErrBadRequest, "The body must be a JSON array of Bayeux messages.")
	}
	for decoder.More() && len(list) <= maxMessages {
		var q request
		if err := decoder.Decode(&q); err != nil {
			return nil, backend.Refuse(backend.ErrBadRequest, "Message %d is no Bayeux message: a member has the wrong type.", len(list)+1)
		}
		list = append(list, q)
	}
	if len(list) == 0 || len(list) > maxMessages {
		return nil, backend.Refuse(backend.ErrBadRequest, "A request has 1 to %d Bayeux messages.", maxMessages)
	}
	return list, nil
}

// channels returns those that a subscribe or unsubscribe names.
func (q *request) channels() ([]string, error) {
	names := []string{""}
	if json.Unmarshal(q.Subscription, &names[0]) != nil && (json.Unmarshal(q.Subscription, &names) != nil || len(names) == 0) {
		return nil, backend.Refuse(backend.ErrBadRequest, "subscription must name a channel.")
	}
	return names, nil
}

// hold is how long a connect may wait.
func (q *request) hold() time.Duration {
	if q.Advice.Timeout == nil {
		return defaultHold
	}
	return time.Duration(min(max(*q.Advice.Timeout, 0), float64(maxHold.Milliseconds()))) * time.Millisecond
}

// reply is the answer to a request.
type reply struct {
	ID              json.RawMessage `json:"id,omitempty"`
	Channel         string          `json:"channel"`
	Successful      bool            `json:"successful"`
	ClientID        string          `json:"clientId,omitempty"`
	Subscription    json.RawMessage `json:"subscription,omitempty"`
	Version         string          `json:"version,omitempty"`
	MinimumVersion  string          `json:"minimumVersion,omitempty"`
	ConnectionTypes []string        `json:"supportedConnectionTypes,omitempty"`
	Error           string          `json:"error,omitempty"`
	Advice          *advice         `json:"advice,omitempty"`
}

type advice struct {
	Reconnect string `json:"reconnect"`
	Interval  int64  `json:"interval"`
	Timeout   int64  `json:"timeout,omitempty"`
}

// errUnknownClient says that a session has ended, never was, or is another user's.
var errUnknownClient = backend.Refuse(backend.ErrNotFound, "Unknown client")

// answer returns the reply to a request that ended with err, which may be nil.
func (q *request) answer(err error) []byte {
	r := reply{ID: q.ID, Channel: q.Channel, Successful: err == nil, ClientID: q.ClientID, Subscription: q.Subscription}
	if q.Channel == metaHandshake {
		r.Version, r.MinimumVersion, r.ConnectionTypes = "1.0", "1.0", []string{"long-polling", "websocket"}
	}
	connects := q.Channel == metaHandshake || q.Channel == metaConnect
	verdict, sentence := backend.Judge(err)
	sentence = strings.ReplaceAll(sentence, ":", ",") // colons part the fields of an error
	switch {
	case err == nil && connects:
		r.Advice = &advice{"retry", 0, defaultHold.Milliseconds()}
	case err == nil:
	case errors.Is(err, backend.ErrNotFound):
		r.Error, r.Advice = "402::Unknown client", &advice{Reconnect: "handshake"}
	case q.Channel == metaHandshake && errors.Is(err, access.ErrUnauthorized):
		r.Error, r.Advice = "403::Handshake denied", &advice{Reconnect: "none"}
	default:
		r.Error = fmt.Sprintf("%d::%s", verdict.Status, sentence)
		if connects {
			r.Advice = adviceAfter(q.Channel, err, verdict)
		}
	}
	text, _ := json.Marshal(r) // the raw members were parsed as JSON
	return text
}

// adviceAfter tells a client whether to repeat a handshake or a connect that has failed.
func adviceAfter(channel string, err error, v backend.Verdict) *advice {
	switch {
	case streams.IsRefused(err) || v.Retry == "" && v.Kind != nil:
		return &advice{Reconnect: "none"}
	case channel == metaHandshake:
		return &advice{Reconnect: "handshake", Interval: 1000}
	}
	return &advice{Reconnect: "retry", Interval: 1000}
}

// joinMessages returns the JSON array of messages.
func joinMessages(messages ...[]byte) []byte {
	return append(append([]byte("["), bytes.Join(messages, []byte(","))...), ']')
}

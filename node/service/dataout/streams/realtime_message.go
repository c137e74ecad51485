package streams

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

const (
	// maxRequest is the maximum size of an HTTP request body or a WebSocket message, in bytes.
	maxRequest = 256 << 10
	// maxMessages is the maximum number of Bayeux messages in one HTTP request or WebSocket message.
	maxMessages = 1000
	// defaultHold and maxHold are the default and the maximum time for which the server delays its
	// response to a /meta/connect request.
	defaultHold, maxHold = 30 * time.Second, time.Minute
)

// These constants are the meta channels that Bayeux 1.0 defines.
const (
	metaHandshake   = "/meta/handshake"
	metaConnect     = "/meta/connect"
	metaSubscribe   = "/meta/subscribe"
	metaUnsubscribe = "/meta/unsubscribe"
	metaDisconnect  = "/meta/disconnect"
)

// request is a Bayeux message from a client. Any further fields that Bayeux allows are ignored.
type request struct {
	ID           json.RawMessage `json:"id"`
	Channel      string          `json:"channel"`
	ClientID     string          `json:"clientId"`
	Subscription json.RawMessage `json:"subscription"` // a channel name or an array of channel names
	Advice       struct {
		Timeout *float64 `json:"timeout"` // in milliseconds
	} `json:"advice"`
	Ext struct {
		Login RealtimeCredentials `json:"com.cumulocity.authn"`
	} `json:"ext"`
}

// RealtimeCredentials holds the login that a WebSocket client sends in its Bayeux handshake.
type RealtimeCredentials struct {
	Token     string `json:"token"` // tenant/user:password in base64, or a bearer token
	XSRFToken string `json:"xsrfToken"`
}

// parseRequests parses either a JSON array of Bayeux messages or a single message.
func parseRequests(text []byte) (list []request, err error) {
	if len(text) > maxRequest {
		return nil, api.Refuse(api.ErrTooLarge, "The Bayeux messages in one request must not exceed %d bytes in total.", maxRequest)
	}
	text = bytes.TrimSpace(text)
	if bytes.HasPrefix(text, []byte("{")) {
		text = append(append([]byte("["), text...), ']')
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	if first, _ := decoder.Token(); first != json.Delim('[') || !json.Valid(text) {
		return nil, api.Refuse(api.ErrBadRequest, "The body must be a JSON array of Bayeux messages.")
	}
	for decoder.More() && len(list) <= maxMessages {
		var q request
		if err := decoder.Decode(&q); err != nil {
			return nil, api.Refuse(api.ErrBadRequest, "Message %d is not a valid Bayeux message: one of its fields has the wrong type.", len(list)+1)
		}
		list = append(list, q)
	}
	if len(list) == 0 || len(list) > maxMessages {
		return nil, api.Refuse(api.ErrBadRequest, "A request must contain 1 to %d Bayeux messages.", maxMessages)
	}
	return list, nil
}

// channels returns the channel names in a subscribe or unsubscribe request.
func (q *request) channels() ([]string, error) {
	names := []string{""}
	if json.Unmarshal(q.Subscription, &names[0]) != nil && (json.Unmarshal(q.Subscription, &names) != nil || len(names) == 0) {
		return nil, api.Refuse(api.ErrBadRequest, "The field \"subscription\" must be a channel name or a list of channel names.")
	}
	return names, nil
}

// hold returns how long the server may delay its response to a /meta/connect request. This is the
// timeout that the client advises, limited to maxHold, or defaultHold if it advises no timeout.
func (q *request) hold() time.Duration {
	if q.Advice.Timeout == nil {
		return defaultHold
	}
	return time.Duration(min(max(*q.Advice.Timeout, 0), float64(maxHold.Milliseconds()))) * time.Millisecond
}

// reply is the server's Bayeux response to a client's request.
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

// errUnknownClient reports that a client ID names a Bayeux session that has ended, never existed or
// belongs to another user.
var errUnknownClient = api.Refuse(api.ErrNotFound, "Unknown client")

// answer returns the encoded Bayeux response to the request. err is the result of processing the
// request, and nil means success.
func (q *request) answer(err error) []byte {
	r := reply{ID: q.ID, Channel: q.Channel, Successful: err == nil, ClientID: q.ClientID, Subscription: q.Subscription}
	if q.Channel == metaHandshake {
		r.Version = "1.0"
		r.MinimumVersion = "1.0"
		r.ConnectionTypes = []string{"long-polling", "websocket"}
	}
	connects := q.Channel == metaHandshake || q.Channel == metaConnect
	verdict, sentence := api.Judge(err)
	sentence = strings.ReplaceAll(sentence, ":", ",") // colons separate the fields of a Bayeux error
	switch {
	case err == nil && connects:
		r.Advice = &advice{"retry", 0, defaultHold.Milliseconds()}
	case err == nil:
	case errors.Is(err, api.ErrNotFound):
		r.Error = "402::Unknown client"
		r.Advice = &advice{Reconnect: "handshake"}
	case q.Channel == metaHandshake && errors.Is(err, access.ErrUnauthorized):
		r.Error = "403::Handshake denied"
		r.Advice = &advice{Reconnect: "none"}
	default:
		r.Error = fmt.Sprintf("%d::%s", verdict.Status, sentence)
		if connects {
			r.Advice = adviceAfter(q.Channel, err, verdict)
		}
	}
	text, _ := json.Marshal(r) // cannot fail, because the raw fields were parsed as valid JSON
	return text
}

// adviceAfter returns the Bayeux advice that tells a client whether and how to retry a failed handshake
// or connect request.
func adviceAfter(channel string, err error, v api.Verdict) *advice {
	switch {
	case IsRefused(err) || v.Retry == "" && v.Kind != nil:
		return &advice{Reconnect: "none"}
	case channel == metaHandshake:
		return &advice{Reconnect: "handshake", Interval: 1000}
	}
	return &advice{Reconnect: "retry", Interval: 1000}
}

// joinMessages combines encoded Bayeux messages into a JSON array.
func joinMessages(messages ...[]byte) []byte {
	return append(append([]byte("["), bytes.Join(messages, []byte(","))...), ']')
}

package subscriptions

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"dormouse/internal/util/msgcode"
	"dormouse/node/api"
	"dormouse/node/service/dataout/target"
)

// Path is the URL path of the collection of subscriptions in the HTTP API.
const Path = "/service/lwm2m-agent/subscriptions"

// Change is the request body that creates or updates a subscription. In an update, omitted fields keep
// their current values.
type Change struct {
	Name      string         `json:"name,omitempty"`
	Kinds     []string       `json:"kinds,omitempty"`
	Filter    *string        `json:"filter,omitempty"`
	Target    *target.Config `json:"target,omitempty"`
	RateLimit *int           `json:"rateLimit,omitempty"`
	Paused    *bool          `json:"paused,omitempty"`

	// These read-only fields are accepted and ignored, so that a client can send back a subscription
	// that it has read.
	ID       json.RawMessage `json:"id,omitempty"`
	Secrets  json.RawMessage `json:"secrets,omitempty"`
	Status   json.RawMessage `json:"status,omitempty"`
	Warnings json.RawMessage `json:"warnings,omitempty"`

	nullInTarget []string // names of the fields of the target that are null in the request
}

// ReadNulls applies the JSON null values in a request body to the Change that was decoded from that
// body. A null removes the filter, the rate limit or a secret of the target. ReadNulls returns an error
// if a field that cannot be removed is null.
func (c *Change) ReadNulls(body []byte) error {
	var members map[string]json.RawMessage
	if err := json.Unmarshal(body, &members); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		if strings.EqualFold(name, "target") {
			c.nullInTarget = nullMembers(members[name])
		}
		if string(members[name]) != "null" {
			continue
		}
		switch strings.ToLower(name) { // encoding/json also ignores the case of field names
		case "filter":
			c.Filter = new("")
		case "ratelimit":
			c.RateLimit = new(0)
		case "name", "kinds", "target", "paused":
			return api.RefuseField(api.ErrUnprocessable, name, "must not be null. Specify a value, or omit the field.")
		}
	}
	return nil
}

// nullMembers returns the names of the fields of a JSON object whose value is null.
func nullMembers(object json.RawMessage) (names []string) {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(object, &members) // the object has already been decoded successfully
	for name, value := range members {
		if string(value) == "null" {
			names = append(names, name)
		}
	}
	return names
}

// Subscription is the representation of a subscription in the HTTP API.
type Subscription struct {
	Name   string   `json:"name"`
	ID     string   `json:"id"`
	Kinds  []string `json:"kinds"`
	Filter string   `json:"filter,omitempty"`
	// Target contains no secrets, except for a webhook signing secret that the node has just generated.
	Target    target.Config `json:"target"`
	Secrets   []string      `json:"secrets"`             // names of the stored secrets
	RateLimit int           `json:"rateLimit,omitempty"` // messages per second
	Paused    bool          `json:"paused"`
	Status    *Status       `json:"status,omitempty"`   // nil in the response to a create or update request
	Warnings  []string      `json:"warnings,omitempty"` // only in the response to an update
}

// These constants are the possible values of Status.State.
const (
	Active    = "active"
	Failing   = "failing"
	Paused    = "paused"
	Suspended = "suspended" // the subscription's tenant is suspended
)

// These constants are the possible values of Status.Trend, which shows how the lag is developing.
const (
	Steady  = "steady"
	Rising  = "rising"
	Falling = "falling"
)

// Status reports the delivery state of a subscription, aggregated over the whole cluster.
type Status struct {
	State       string       `json:"state"`
	PauseReason string       `json:"pauseReason,omitempty"`
	PauseCode   msgcode.Code `json:"pauseCode,omitempty"`
	Lag         float64      `json:"lag"` // age of the oldest undelivered change, in seconds
	Trend       string       `json:"trend"`
	LastError   *Problem     `json:"lastError,omitempty"`
	Delivered   uint64       `json:"delivered"`
	DeadLetters int          `json:"deadLetters"`
	Gaps        uint64       `json:"gaps"`
	// HoursLeft estimates how many more hours the change log will keep the oldest undelivered change if
	// nothing is delivered. It is 0 only if the log has already dropped that change.
	HoursLeft float64 `json:"hoursLeft"`
	// Warning is set if the MQTT broker has lost the session that queues commands, or keeps that
	// session for too short a time.
	Warning string `json:"warning,omitempty"`
	// UnreachableShards is the number of shards that did not respond and are therefore missing from
	// this status.
	UnreachableShards int `json:"unreachableShards,omitempty"`
}

// Problem records when and why a target failed or rejected a message.
type Problem struct {
	Time    time.Time `json:"time"`
	Message string    `json:"message"`
}

// Sent is the API representation of a message that a target has either acknowledged or rejected. A
// rejected message is called a dead letter.
type Sent struct {
	ID       string    `json:"id"`
	Time     time.Time `json:"time"` // when the target responded
	Kind     string    `json:"kind"`
	DeviceID string    `json:"deviceId,omitempty"`
	Endpoint string    `json:"endpoint,omitempty"`
	Reason   string    `json:"reason,omitempty"` // why the target rejected the message; only for dead letters
	// Message is the message in the target's format. It is omitted if the message was too large to
	// store.
	Message json.RawMessage `json:"message,omitempty"`
}

// SortKey returns a string that sorts messages from all shards by their commit time.
func (s *Sent) SortKey() string {
	shard, rest, _ := strings.Cut(s.ID, "-")
	return rest + "-" + shard
}

// Rewind is the request body that moves a subscription's position in the change log to a given time.
type Rewind struct {
	Time string `json:"time"`
}

// Test is the request body for sending a test message. If Target is nil, the subscription's saved
// target is tested.
type Test struct {
	Target *target.Config `json:"target,omitempty"`
}

// TestResult is the result of sending a test message to a target.
type TestResult struct {
	URL       string          `json:"url,omitempty"` // the target's URL, redacted so that the audit log can record it
	Delivered bool            `json:"delivered"`
	Error     string          `json:"error,omitempty"`
	Duration  int64           `json:"duration"` // milliseconds
	Message   json.RawMessage `json:"message"`
}

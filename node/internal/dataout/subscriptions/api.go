package subscriptions

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"dormouse/node/backend"
	"dormouse/node/internal/dataout/target"
)

// Path is the collection of subscriptions in the API.
const Path = "/service/lwm2m-agent/subscriptions"

// Change is the body that creates or changes a subscription. In a change, absent members stay.
type Change struct {
	Name      string         `json:"name,omitempty"`
	Kinds     []string       `json:"kinds,omitempty"`
	Filter    *string        `json:"filter,omitempty"`
	Target    *target.Config `json:"target,omitempty"`
	RateLimit *int           `json:"rateLimit,omitempty"`
	Paused    *bool          `json:"paused,omitempty"`

	// These are ignored, so that a client may send back what it has read.
	ID      json.RawMessage `json:"id,omitempty"`
	Secrets json.RawMessage `json:"secrets,omitempty"`
	Status  json.RawMessage `json:"status,omitempty"`

	nullInTarget []string // names of the target's members that are null
}

// ReadNulls completes a Change that was decoded from a body: null removes the filter, the rate
// limit or a secret of the target, and is refused for a member that cannot be removed.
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
		switch strings.ToLower(name) { // as encoding/json matches names
		case "filter":
			c.Filter = new("")
		case "ratelimit":
			c.RateLimit = new(0)
		case "name", "kinds", "target", "paused":
			return backend.Refuse(backend.ErrUnprocessable, "%s: it cannot be null: give a value, or leave it out.", name)
		}
	}
	return nil
}

// nullMembers names the members of a JSON object that are null.
func nullMembers(object json.RawMessage) (names []string) {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(object, &members) // it has been decoded before
	for name, value := range members {
		if string(value) == "null" {
			names = append(names, name)
		}
	}
	return names
}

// Subscription is a definition as the API shows it.
type Subscription struct {
	Name   string   `json:"name"`
	ID     string   `json:"id"`
	Kinds  []string `json:"kinds"`
	Filter string   `json:"filter,omitempty"`
	// Target has no secrets, except one that the node has just made.
	Target    target.Config `json:"target"`
	Secrets   []string      `json:"secrets"`             // the names of those that are stored
	RateLimit int           `json:"rateLimit,omitempty"` // messages a second
	Paused    bool          `json:"paused"`
	Status    *Status       `json:"status,omitempty"` // nil in the answer to a change
}

// The values of Status.State.
const (
	Active    = "active"
	Failing   = "failing"
	Paused    = "paused"
	Suspended = "suspended" // its tenant is
)

// The values of Status.Trend.
const (
	Steady  = "steady"
	Rising  = "rising"
	Falling = "falling"
)

// Status is how a subscription is doing in the whole cluster.
type Status struct {
	State       string   `json:"state"`
	PauseReason string   `json:"pauseReason,omitempty"`
	Lag         float64  `json:"lag"` // seconds: the age of the oldest change that waits
	Trend       string   `json:"trend"`
	LastError   *Problem `json:"lastError,omitempty"`
	Delivered   uint64   `json:"delivered"`
	DeadLetters int      `json:"deadLetters"`
	Gaps        uint64   `json:"gaps"`
	// HoursLeft estimates how long the log keeps the oldest change that waits, if nothing is delivered.
	// It is 0 only if the log has dropped that change.
	HoursLeft float64 `json:"hoursLeft"`
	// Warning says that an MQTT broker has lost the session for commands, or keeps it too briefly.
	Warning string `json:"warning,omitempty"`
	// UnreachableShards did not answer, and are missing from the figures.
	UnreachableShards int `json:"unreachableShards,omitempty"`
}

// Problem is a failure or a refusal of a target.
type Problem struct {
	Time    time.Time `json:"time"`
	Message string    `json:"message"`
}

// Sent is a message that a target has acknowledged, or a dead letter.
type Sent struct {
	ID       string    `json:"id"`
	Time     time.Time `json:"time"` // of the target's answer
	Kind     string    `json:"kind"`
	DeviceID string    `json:"deviceId,omitempty"`
	Endpoint string    `json:"endpoint,omitempty"`
	Reason   string    `json:"reason,omitempty"` // of a dead letter
	// Message is in the target's format. It is absent if it was too large to keep.
	Message json.RawMessage `json:"message,omitempty"`
}

// SortKey orders messages by the time of their commit, over all shards.
func (s *Sent) SortKey() string {
	shard, rest, _ := strings.Cut(s.ID, "-")
	return rest + "-" + shard
}

// Rewind is the body that moves a subscription to a time.
type Rewind struct {
	Time string `json:"time"`
}

// Test is the body of a test. Without a Target, the saved one is tested.
type Test struct {
	Target *target.Config `json:"target,omitempty"`
}

// TestResult is the outcome of a test.
type TestResult struct {
	URL       string          `json:"url,omitempty"` // of the target, as the audit log may have it
	Delivered bool            `json:"delivered"`
	Error     string          `json:"error,omitempty"`
	Duration  int64           `json:"duration"` // milliseconds
	Message   json.RawMessage `json:"message"`
}

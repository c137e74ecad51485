package platform

import (
	"encoding/json"
	"strings"
	"time"
)

// SubscriptionStatus reports the delivery state of a subscription, aggregated over the whole cluster.
type SubscriptionStatus struct {
	State       string             `json:"state"`
	PauseReason string             `json:"pauseReason,omitempty"`
	PauseCode   string             `json:"pauseCode,omitempty"`
	Lag         float64            `json:"lag"` // age of the oldest undelivered change, in seconds
	Trend       string             `json:"trend"`
	LastError   *SubscriptionError `json:"lastError,omitempty"`
	Delivered   uint64             `json:"delivered"`
	DeadLetters int                `json:"deadLetters"`
	Gaps        uint64             `json:"gaps"`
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

// SubscriptionError records when and why a target failed or rejected a message.
type SubscriptionError struct {
	Time    time.Time `json:"time"`
	Message string    `json:"message"`
}

// SentMessage is the API representation of a message that a target has either acknowledged or rejected. A
// rejected message is called a dead letter.
type SentMessage struct {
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
func (s *SentMessage) SortKey() string {
	shard, rest, _ := strings.Cut(s.ID, "-")
	return rest + "-" + shard
}

// SubscriptionTest is the result of sending a test message to a target.
type SubscriptionTest struct {
	URL       string          `json:"url,omitempty"` // the target's URL, redacted so that the audit log can record it
	Delivered bool            `json:"delivered"`
	Error     string          `json:"error,omitempty"`
	Duration  int64           `json:"duration"` // milliseconds
	Message   json.RawMessage `json:"message"`
}

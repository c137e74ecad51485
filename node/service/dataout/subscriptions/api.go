package subscriptions

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"dormouse/codec/platform"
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

	Selection      *string   `json:"selection,omitempty"`
	IncludeUnknown *bool     `json:"includeUnknown,omitempty"`
	Attributes     *[]string `json:"attributes,omitempty"`

	// These read-only fields are accepted and ignored, so that a client can send back a subscription
	// that it has read.
	ID       json.RawMessage `json:"id,omitempty"`
	Secrets  json.RawMessage `json:"secrets,omitempty"`
	Status   json.RawMessage `json:"status,omitempty"`
	Warnings json.RawMessage `json:"warnings,omitempty"`

	nullInTarget []string // names of the fields of the target that are null in the request
}

// ReadNulls applies the JSON null values in a request body to the Change that was decoded from that
// body. A null removes an optional setting, such as the filter, or a secret of the target. ReadNulls returns an error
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
		case "selection":
			c.Selection = new(platform.AllDevices)
		case "includeunknown":
			c.IncludeUnknown = new(false)
		case "attributes":
			c.Attributes = new([]string)
		case "ratelimit":
			c.RateLimit = new(0)
		case "name", "kinds", "target", "paused":
			return api.RefuseField(api.ErrUnprocessable, name, "must not be null. Specify a value, or omit the field.")
		}
	}
	return nil
}

// ChangesSelector reports whether the change sets the filter or the selection.
func (c *Change) ChangesSelector() bool { return c.Filter != nil || c.Selection != nil }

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

	Selection      string   `json:"selection,omitempty"`
	IncludeUnknown bool     `json:"includeUnknown,omitempty"`
	Attributes     []string `json:"attributes,omitempty"`

	// Target contains no secrets, except for a webhook signing secret that the node has just generated.
	Target    target.Config `json:"target"`
	Secrets   []string      `json:"secrets"`             // names of the stored secrets
	RateLimit int           `json:"rateLimit,omitempty"` // messages per second
	Paused    bool          `json:"paused"`
	Status    *Status       `json:"status,omitempty"`   // nil in the response to a create or update request
	Warnings  []string      `json:"warnings,omitempty"` // only in the response to an update

	// SecretsVersion is the value of api.SecretsVersionHeader. Only Get sets it.
	SecretsVersion string `json:"-"`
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

// Rewind is the request body that moves a subscription's position in the change log to a given time.
type Rewind struct {
	Time string `json:"time"`
}

// Test is the request body for sending a test message. If Target is nil, the subscription's saved
// target is tested.
type Test struct {
	Target *target.Config `json:"target,omitempty"`
}

// The types that the Go client also uses.
type (
	Status     = platform.SubscriptionStatus
	Problem    = platform.SubscriptionError
	Sent       = platform.SentMessage
	TestResult = platform.SubscriptionTest
)

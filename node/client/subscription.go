package client

import (
	"context"
	"iter"
	"net/http"
	"time"

	"dormouse/codec/platform"
)

const subscriptionsPath = "/service/lwm2m-agent/subscriptions"

// A Subscription delivers a tenant's changes to another server.
type Subscription struct {
	Name   string   `json:"name"`
	ID     string   `json:"id"` // differs if the name is reused for a new subscription
	Kinds  []string `json:"kinds"`
	Filter string   `json:"filter,omitempty"`
	// Selection is a search filter. Only the changes that a device has made while it matched are sent.
	Selection      string   `json:"selection,omitempty"`
	IncludeUnknown bool     `json:"includeUnknown,omitempty"` // also selects the devices that an exclusion may cover
	Attributes     []string `json:"attributes,omitempty"`     // the attributes of the device that each message gets
	// Target holds "type", "url" and the options of that type. It contains no secrets, except for a
	// webhook's "secret" in the response to the call that made the node generate it.
	Target    map[string]any      `json:"target"`
	Secrets   []string            `json:"secrets"`             // the names of the stored secrets
	RateLimit int                 `json:"rateLimit,omitempty"` // messages per second
	Paused    bool                `json:"paused"`
	Status    *SubscriptionStatus `json:"status,omitempty"` // nil in the response to a change

	// Warnings is set only in the response to a change.
	Warnings []string `json:"warnings,omitempty"`
}

// SubscriptionChange holds the settings with which a subscription is created or updated. In an update,
// nil fields keep their current values.
type SubscriptionChange struct {
	Kinds  []string `json:"kinds,omitempty"`
	Filter *string  `json:"filter,omitempty"`

	Selection      *string   `json:"selection,omitempty"`
	IncludeUnknown *bool     `json:"includeUnknown,omitempty"`
	Attributes     *[]string `json:"attributes,omitempty"`

	// Target replaces the whole target. Secrets that it omits are kept, unless the target's server
	// changes.
	Target    map[string]any `json:"target,omitempty"`
	RateLimit *int           `json:"rateLimit,omitempty"` // 0 means no limit
	Paused    *bool          `json:"paused,omitempty"`
}

func subscriptionPath(name, below string) string { return itemPath(subscriptionsPath, name) + below }

// Subscriptions lists the tenant's subscriptions by name, each with its status.
func (c *Client) Subscriptions(ctx context.Context) iter.Seq2[*Subscription, error] {
	return List[*Subscription](ctx, c, subscriptionsPath, "subscriptions", nil)
}

// Subscription reads a subscription with its status.
func (c *Client) Subscription(ctx context.Context, name string) (*Subscription, error) {
	return call[Subscription](ctx, c, http.MethodGet, subscriptionPath(name, ""), "", nil)
}

// CreateSubscription adds a subscription, which receives every change made after the call returns. It
// fails with status 409 if the name is already in use.
func (c *Client) CreateSubscription(ctx context.Context, name string, s SubscriptionChange) (*Subscription, error) {
	return call[Subscription](ctx, c, http.MethodPost, subscriptionsPath, "", struct {
		Name string `json:"name"`
		SubscriptionChange
	}{name, s})
}

// UpdateSubscription changes the settings of a subscription. The subscription keeps its position in the
// change log.
func (c *Client) UpdateSubscription(ctx context.Context, name string, s SubscriptionChange) (*Subscription, error) {
	return call[Subscription](ctx, c, http.MethodPut, subscriptionPath(name, ""), "", s)
}

// DeleteSubscription removes a subscription with its dead letters.
func (c *Client) DeleteSubscription(ctx context.Context, name string) error {
	return c.Do(ctx, http.MethodDelete, subscriptionPath(name, ""), nil, nil)
}

// PauseSubscription pauses the delivery of a subscription. New changes accumulate in the change log.
func (c *Client) PauseSubscription(ctx context.Context, name string) error {
	return c.Do(ctx, http.MethodPost, subscriptionPath(name, "/pause"), nil, nil)
}

// ResumeSubscription continues the delivery of a paused subscription from the position at which it
// stopped.
func (c *Client) ResumeSubscription(ctx context.Context, name string) error {
	return c.Do(ctx, http.MethodPost, subscriptionPath(name, "/resume"), nil, nil)
}

// RewindSubscription moves a subscription's position in the change log, so that delivery continues with
// the changes made since the given time.
func (c *Client) RewindSubscription(ctx context.Context, name string, to time.Time) error {
	return c.Do(ctx, http.MethodPost, subscriptionPath(name, "/rewind"), map[string]time.Time{"time": to}, nil)
}

// TestSubscription sends a test message to the subscription's target. If target is not nil, the message
// goes there instead, and the subscription need not exist. A failed delivery does not cause an error,
// so check Delivered in the result.
func (c *Client) TestSubscription(ctx context.Context, name string, target map[string]any) (*SubscriptionTest, error) {
	return call[SubscriptionTest](ctx, c, http.MethodPost, subscriptionPath(name, "/test"), "", SubscriptionChange{Target: target})
}

// SentMessages reads the last 20 messages that the target has acknowledged, the newest first.
func (c *Client) SentMessages(ctx context.Context, name string) ([]SentMessage, error) {
	page, err := GetPage[SentMessage](ctx, c, subscriptionPath(name, "/messages"), "messages", nil)
	return page.Items, err
}

// DeadLetters lists the messages that the subscription's target has rejected, newest first.
func (c *Client) DeadLetters(ctx context.Context, name string) iter.Seq2[*SentMessage, error] {
	return List[*SentMessage](ctx, c, subscriptionPath(name, "/deadLetters"), "deadLetters", nil)
}

// DeleteDeadLetters deletes all dead letters of a subscription.
func (c *Client) DeleteDeadLetters(ctx context.Context, name string) error {
	return c.Do(ctx, http.MethodDelete, subscriptionPath(name, "/deadLetters"), nil, nil)
}

// The status of a subscription, its messages and the result of a test.
type (
	SubscriptionStatus = platform.SubscriptionStatus
	SubscriptionError  = platform.SubscriptionError
	SentMessage        = platform.SentMessage
	SubscriptionTest   = platform.SubscriptionTest
)

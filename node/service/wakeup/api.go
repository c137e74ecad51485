package wakeup

import (
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/waking"
)

// Path is the API path of a tenant's webhook for waking devices.
const Path = "/service/lwm2m-agent/waking"

// TestPath is the API path to which a TestCall is posted.
const TestPath = Path + "/test"

// TestCall names the device for which the webhook is called as a test.
type TestCall struct {
	Endpoint string `json:"endpointId"`
}

// These constants are the values of Settings.State.
const (
	Off    = "off" // the tenant has no webhook
	Paused = "paused"
	On     = "on"
)

// Webhook holds the fields that a user enters, apart from the secrets.
type Webhook struct {
	waking.Template
	waking.OAuth
	waking.Limits
	Success          string `json:"success,omitempty"`          // a regular expression that the body of a successful response matches
	Sender           string `json:"sender,omitempty"`           // the number from which the provider sends the SMS
	CA               string `json:"ca,omitempty"`               // the PEM certificates to trust instead of the system's
	AllowUnencrypted bool   `json:"allowUnencrypted,omitempty"` // secrets may be sent to an http:// URL
	Paused           bool   `json:"paused"`
}

// Status holds the fields that the server adds to a Webhook.
type Status struct {
	State       string    `json:"state,omitempty"`
	PauseReason string    `json:"pauseReason,omitempty"`
	SecretNames []string  `json:"secretNames,omitempty"`
	CallsToday  int       `json:"callsToday,omitempty"`
	FailedToday int       `json:"failedToday,omitempty"`
	LastFailure string    `json:"lastFailure,omitempty"` // the time and the error of today's last failed call
	Failures    []Failure `json:"failures,omitempty"`    // today's latest failed call of each device, newest first
	Warnings    []string  `json:"warnings,omitempty"`
}

// Failure is a call that has failed, or whose outcome is unknown.
type Failure struct {
	Device ids.Object `json:"deviceId,string"`
	Time   time.Time  `json:"time"`
	Reason string     `json:"reason"`
}

// Settings is the API's form of a tenant's webhook.
type Settings struct {
	Webhook
	Status
	SecretsVersion string `json:"-"` // the value of api.SecretsVersionHeader
}

// Change is the request that creates or changes the webhook. Omitted fields keep their values, and Status is ignored.
type Change struct {
	URL              *string           `json:"url,omitempty"`
	Method           *string           `json:"method,omitempty"`
	Headers          map[string]string `json:"headers,omitzero"` // replaces all headers
	ContentType      *string           `json:"contentType,omitempty"`
	Body             *string           `json:"body,omitempty"`
	Success          *string           `json:"success,omitempty"`
	Sender           *string           `json:"sender,omitempty"`
	TokenURL         *string           `json:"tokenUrl,omitempty"`
	ClientID         *string           `json:"clientId,omitempty"`
	Scope            *string           `json:"scope,omitempty"`
	Audience         *string           `json:"audience,omitempty"`
	PerDevice        *int              `json:"perDevice,omitempty"`
	PerDay           *int              `json:"perDay,omitempty"`
	CA               *string           `json:"ca,omitempty"`
	AllowUnencrypted *bool             `json:"allowUnencrypted,omitempty"`
	Paused           *bool             `json:"paused,omitempty"`
	Secrets          map[string]string `json:"secrets,omitempty"` // new values, by name
	Status
}

// Replacement returns the change that gives every field the value that it has in w.
func (w Webhook) Replacement() Change {
	if w.Headers == nil {
		w.Headers = map[string]string{}
	}
	return Change{
		URL: &w.URL, Method: &w.Method, Headers: w.Headers, ContentType: &w.ContentType, Body: &w.Body,
		Success: &w.Success, Sender: &w.Sender, TokenURL: &w.TokenURL, ClientID: &w.ClientID, Scope: &w.Scope, Audience: &w.Audience,
		PerDevice: &w.PerDevice, PerDay: &w.PerDay, CA: &w.CA, AllowUnencrypted: &w.AllowUnencrypted, Paused: &w.Paused,
	}
}

// NeededSecrets returns the sorted names of the secrets that the template and the token endpoint need.
func (w *Webhook) NeededSecrets() []string {
	names := w.SecretNames()
	if w.TokenURL != "" {
		names = append(names, waking.ClientSecret)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// NewWebhook returns a webhook that has only the default limits.
func NewWebhook() Webhook { return Webhook{Limits: waking.Limits{PerDevice: 3, PerDay: 100}} }

// applyTo returns the webhook with the fields that the change sets.
func (c *Change) applyTo(w Webhook) Webhook {
	assign(&w.URL, c.URL)
	assign(&w.Method, c.Method)
	assign(&w.ContentType, c.ContentType)
	assign(&w.Body, c.Body)
	assign(&w.Success, c.Success)
	assign(&w.Sender, c.Sender)
	assign(&w.TokenURL, c.TokenURL)
	assign(&w.ClientID, c.ClientID)
	assign(&w.Scope, c.Scope)
	assign(&w.Audience, c.Audience)
	assign(&w.PerDevice, c.PerDevice)
	assign(&w.PerDay, c.PerDay)
	assign(&w.CA, c.CA)
	assign(&w.AllowUnencrypted, c.AllowUnencrypted)
	assign(&w.Paused, c.Paused)
	if c.Headers != nil {
		w.Headers = c.Headers
	}
	w.Template = w.WithDefaults()
	return w
}

func assign[T any](field, value *T) {
	if value != nil {
		*field = *value
	}
}

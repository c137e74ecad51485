package api

import (
	"context"
	"encoding/json"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api/access"
)

// DecodersPath is the API path of the collection of payload decoders.
const DecodersPath = "/service/lwm2m-agent/decoders"

// Decoders manages the decoders that decode the payloads of a tenant's devices. A tenant can use its
// own decoders and the decoders of the management tenant. The methods return ErrNotFound if no decoder
// has the given name.
type Decoders interface {
	Decoders(tenant string) ([]Decoder, error)
	Decoder(ctx context.Context, tenant, name string) (Decoder, error)
	// PlanDecoder plans to create a decoder if create is true, and otherwise to update the decoder with the given
	// name. The function put applies the plan, and fails if the decoder has changed in between.
	PlanDecoder(ctx context.Context, by *access.Principal, name string, c DecoderChange, create bool) (plan Plan, put func() (Decoder, error), err error)
	// PlanRemoval is the same for the deletion of a decoder. It returns ErrConflict while a mapping refers to the decoder.
	PlanRemoval(ctx context.Context, by *access.Principal, name string) (plan Plan, remove func() error, err error)
	// DecoderCalls returns the most recent calls of a decoder, newest first.
	DecoderCalls(ctx context.Context, tenant, name string) ([]DecoderCall, error)
	// DeadValues returns up to most payloads that the decoder failed to decode. They are ordered by
	// Cursor, starting after the cursor given in after.
	DeadValues(ctx context.Context, tenant, name, after string, most int) ([]DeadValue, error)
	// RetryDecoder sends the payloads that failed to the decoder again, and returns their number. If id
	// is not empty, only the payload with that ID is retried.
	RetryDecoder(ctx context.Context, tenant, name, id string) (int, error)
	// TryDecoder decodes a test payload without storing anything. If name is empty, it runs the script
	// in v.Script instead of a stored decoder.
	TryDecoder(ctx context.Context, tenant, name string, v TryValue) (Tried, error)
	// Redecode starts decoding the selected stored payloads again, for example after a script has been corrected.
	// It returns once the request is committed, or with ErrConflict while an earlier request is still running.
	Redecode(ctx context.Context, tenant, name string, r Redecode) error
	// Reach counts, for each decoder of the mapping in order, the tenant's devices that have registered
	// the object and to which the decoder applies. The parameter devices lists the candidates for
	// DecoderReach.Selected.
	Reach(ctx context.Context, tenant string, object uint16, m *devicetype.Mapping, devices []ids.Object) ([]DecoderReach, error)
}

// DecoderReach describes which devices have their payloads sent to one of the decoders that a resource
// mapping uses.
type DecoderReach struct {
	Decoder  string         `json:"decoder"`
	Filter   string         `json:"filter,omitempty"`
	Devices  int            `json:"devices"`
	Models   map[string]int `json:"models"`             // device counts for the most common models; "" is an unknown model
	Exact    bool           `json:"exact"`              // false if there were too many devices to examine them all
	Selected []string       `json:"selected,omitempty"` // IDs of the requested devices to which the decoder applies
}

// Redecode selects the stored payloads to decode again, by time range and device. Every field is
// optional.
type Redecode struct {
	From   time.Time `json:"dateFrom,omitzero"`
	To     time.Time `json:"dateTo,omitzero"` // exclusive
	Device string    `json:"device,omitempty"`
}

// Redecoded reports the progress of a request to decode stored payloads again.
type Redecoded struct {
	Redecode
	Started  time.Time `json:"started"`
	Replaced int       `json:"replaced"`          // number of payloads whose results were replaced
	Failed   int       `json:"failed"`            // number of payloads that failed and keep their old results
	Failure  string    `json:"failure,omitempty"` // the error message of one failed payload
}

// The kinds of decoders. Each value is the name of the JSON field that defines a decoder of that kind.
const (
	DecoderURL     = "url"
	DecoderScript  = "script"
	DecoderBuiltin = "builtin"
)

// Decoder describes a payload decoder as the API shows it. A decoder is an HTTP service, a script or a
// built-in decoder.
type Decoder struct {
	Name      string  `json:"name"`
	URL       string  `json:"url,omitempty"`
	Timeout   float64 `json:"timeout,omitempty"` // seconds
	Signed    bool    `json:"signed"`            // the decoder has a secret for signing requests
	Inherited bool    `json:"inherited,omitempty"`
	Waiting   *int    `json:"waiting,omitempty"` // number of queued payloads; set only when a single decoder is read
	Dead      *int    `json:"dead,omitempty"`
	// HasAuthorization reports whether requests to the service carry an Authorization header.
	HasAuthorization bool `json:"hasAuthorization,omitempty"`
	// SecretsVersion is the value of SecretsVersionHeader. It is set only when a single decoder is read.
	SecretsVersion string `json:"-"`

	Kind     string           `json:"kind"`
	Script   string           `json:"script,omitempty"` // omitted in lists and for inherited decoders
	Builtin  string           `json:"builtin,omitempty"`
	FPort    *int             `json:"fPort,omitempty"`
	Output   *json.RawMessage `json:"output,omitempty"`
	KeepDays *int             `json:"keepDays,omitempty"`
	// Like Waiting, Redecoding and LastRedecode are set only when a single decoder is read.
	Redecoding   *bool      `json:"redecoding,omitempty"`
	LastRedecode *Redecoded `json:"lastRedecode,omitempty"`
}

// DecoderChange is the body of a request that creates or updates a decoder. Absent fields keep their
// current values.
type DecoderChange struct {
	Name    string          `json:"name,omitempty"` // of a new decoder
	URL     *string         `json:"url,omitempty"`
	Secret  *string         `json:"secret,omitempty"`  // "" removes the secret
	Timeout json.RawMessage `json:"timeout,omitempty"` // a number of seconds, or a string such as "500ms"
	// Authorization is the value of the Authorization header in requests to the service. The empty
	// string removes the header.
	Authorization *string `json:"authorization,omitempty"`

	// URL, Script and Builtin are alternatives. Setting one of them replaces the other two, together
	// with their settings.
	Script   *string         `json:"script,omitempty"`
	Builtin  *string         `json:"builtin,omitempty"`
	FPort    *int            `json:"fPort,omitempty"`
	Output   json.RawMessage `json:"output,omitempty"` // null or {} restores the default
	KeepDays *int            `json:"keepDays,omitempty"`
}

// DecoderCall records one call of a decoder and its outcome.
type DecoderCall struct {
	Time     time.Time `json:"time"`
	ID       string    `json:"id"` // identifies the payload; the same in every attempt
	Device   string    `json:"device"`
	Path     string    `json:"resourcePath"`
	Bytes    int       `json:"bytes"`
	Attempt  int       `json:"attempt"`
	Status   int       `json:"status,omitempty"` // HTTP status, or 0 if there was no response
	Duration int64     `json:"duration"`         // in milliseconds
	Answer   string    `json:"answer,omitempty"` // the beginning of the response
	Failure  string    `json:"failure,omitempty"`
	Warnings *[]string `json:"warnings,omitempty"` // a pointer, so that DecoderCall stays comparable
}

// DeadValue is a dead letter of a decoder: a resource value that the decoder failed to decode.
type DeadValue struct {
	Cursor   string    `json:"-"`
	ID       string    `json:"id"`
	Time     time.Time `json:"time"`  // the timestamp of the value
	Since    time.Time `json:"since"` // the time of the last decoder call
	Device   string    `json:"device"`
	Path     string    `json:"resourcePath"`
	Bytes    int       `json:"bytes"`
	Value    string    `json:"value,omitempty"` // in hex; set only if the value is short and not secret
	Attempts int       `json:"attempts"`
	Failure  string    `json:"failure"`
}

// TryValue is the input for a test run of a decoder: a payload, its origin, and optional settings.
type TryValue struct {
	Value  string    `json:"value,omitempty"` // in hex; if omitted, the last payload of Device is used
	Path   string    `json:"resourcePath"`
	Device string    `json:"device"`
	Time   time.Time `json:"time,omitzero"` // the timestamp of the value; zero means now

	// If set, Script, FPort and Output override the decoder's stored settings.
	Script *string          `json:"script,omitempty"`
	FPort  *int             `json:"fPort,omitempty"`
	Output *json.RawMessage `json:"output,omitempty"`
	// Name is the name of a decoder that has not been stored yet. It is used as the default type of the
	// decoder's measurements.
	Name string `json:"name,omitempty"`
}

// Tried is the result of a test run of a decoder: the decoded output, or the reason for the failure.
type Tried struct {
	Status   int             `json:"status,omitempty"`
	Duration int64           `json:"duration"` // in milliseconds
	Answer   json.RawMessage `json:"answer,omitempty"`
	Failure  string          `json:"failure,omitempty"`

	Value    string          `json:"value"`            // the payload in hex
	Result   json.RawMessage `json:"result,omitempty"` // the script's return value
	Log      string          `json:"log,omitempty"`    // the script's console output
	Warnings []string        `json:"warnings,omitempty"`
	Fields   []TriedField    `json:"fields,omitempty"`
	// ProposedOutput is the output setting used in the test, extended by entries that would store the
	// readings that the setting omits.
	ProposedOutput json.RawMessage `json:"proposedOutput,omitempty"`
}

// TriedField describes how one field of a decoder's test result would be stored.
type TriedField struct {
	Name    string `json:"name"`    // the name used in output settings and alarm rules, such as log[].litres
	Value   string `json:"value"`   // the field's first value as JSON, truncated if it is long
	Count   int    `json:"count"`   // the number of values that the field has
	Becomes string `json:"becomes"` // such as "series use.V in l", or "nothing: it is a text"
}

package platform

import (
	"encoding/json"
	"errors"
	"time"
)

// DesiredState describes the profile (a set of resource values) that the server maintains on a device,
// and whether the device currently matches it.
type DesiredState struct {
	Profile  string    `json:"profile"`
	Revision int64     `json:"revision"`
	Keep     Keep      `json:"keep"`
	Since    time.Time `json:"since"`
	State    string    `json:"state"` // same, unknown, drifted or givenUp
	Strikes  int       `json:"strikes"`

	LastWrite time.Time `json:"lastWrite,omitzero"`
	// NextRepair is the earliest time at which the server will rewrite values that have drifted. A time
	// in the past means that the repair is waiting for the device.
	NextRepair time.Time `json:"nextRepair,omitzero"`
	Operation  string    `json:"operationId,omitempty"` // the ID of the repair operation in progress

	Values []DesiredValue `json:"values"`
	Exempt []string       `json:"exempt"` // the paths of the values whose state is "exempt"
}

// DesiredValue compares the wanted and the last seen value of one resource in a device's desired state.
// The value of a multiple-instance resource is a JSON object keyed by instance ID.
type DesiredValue struct {
	Path   string          `json:"path"`
	Name   string          `json:"name,omitempty"`
	Unit   string          `json:"unit,omitempty"`
	State  string          `json:"state"` // same, unknown, drifted, missing or exempt
	Since  time.Time       `json:"since"` // when the resource entered that state
	Wanted json.RawMessage `json:"wanted"`
	Seen   json.RawMessage `json:"seen,omitempty"`
}

// Keep specifies whether the server repairs a device whose values drift from its desired state, or only
// reports the drift. Its JSON form is true, or "report" if ReportOnly is set.
type Keep struct{ ReportOnly bool }

// MarshalJSON implements json.Marshaler.
func (k Keep) MarshalJSON() ([]byte, error) {
	if k.ReportOnly {
		return []byte(`"report"`), nil
	}
	return []byte("true"), nil
}

// UnmarshalJSON implements json.Unmarshaler.
func (k *Keep) UnmarshalJSON(text []byte) error {
	switch string(text) {
	case "true", "null":
		k.ReportOnly = false
	case `"report"`:
		k.ReportOnly = true
	default:
		return errKeep
	}
	return nil
}

var errKeep = errors.New(`the field "keep" must be true or "report"; to remove the desired state, send a DELETE request`)

// KeepRequest is the request that makes a profile the desired state of a device.
type KeepRequest struct {
	Profile string `json:"profile"`
	Keep    Keep   `json:"keep"`
}

package platform

import (
	"encoding/json"
	"errors"
	"time"
)

// DesiredState is the profile that a device keeps, and how the device stands to it.
type DesiredState struct {
	Profile  string    `json:"profile"`
	Revision int64     `json:"revision"`
	Keep     Keep      `json:"keep"`
	Since    time.Time `json:"since"`
	State    string    `json:"state"` // same, unknown, drifted or givenUp
	Strikes  int       `json:"strikes"`

	LastWrite time.Time `json:"lastWrite,omitzero"`
	// NextRepair is the earliest time of a repair that is needed. One that is past waits for the device.
	NextRepair time.Time `json:"nextRepair,omitzero"`
	Operation  string    `json:"operationId,omitempty"` // of the repair that is under way

	Values []DesiredValue `json:"values"`
	Exempt []string       `json:"exempt"` // the paths of the values in that state
}

// DesiredValue is one resource of a kept profile. The value of a multiple resource is a JSON object
// by instance ID.
type DesiredValue struct {
	Path   string          `json:"path"`
	Name   string          `json:"name,omitempty"`
	Unit   string          `json:"unit,omitempty"`
	State  string          `json:"state"` // same, unknown, drifted, missing or exempt
	Since  time.Time       `json:"since"` // when it got that state
	Wanted json.RawMessage `json:"wanted"`
	Seen   json.RawMessage `json:"seen,omitempty"`
}

// Keep says what happens when a device drifts. In JSON it is true, or "report" for ReportOnly.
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

var errKeep = errors.New(`keep is true or "report"; DELETE ends a desired state`)

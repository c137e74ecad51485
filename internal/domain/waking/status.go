package waking

import (
	"encoding/json"

	"dormouse/codec/platform"
)

// StatusFragment is the field in which the API shows the call of an operation that is no longer pending.
const StatusFragment = "dormouse_WakeCall"

// StatusOf returns what has become of an operation's request to wake its device, or nil if nothing is known about one.
func StatusOf(op *platform.Operation) *platform.Wake {
	if op.Waiting != nil {
		return op.Wake()
	}
	return ParseStatus(op.Fragments.Get(StatusFragment))
}

// ParseStatus decodes the value of StatusFragment. It returns nil if the value is missing or invalid.
func ParseStatus(value json.RawMessage) *platform.Wake {
	var status platform.Wake
	if json.Unmarshal(value, &status) != nil || status.State == "" {
		return nil
	}
	return &status
}

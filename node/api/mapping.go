package api

import "encoding/json"

// MappedDecoderAction is a custom action of a mapping that sends values to a decoder.
type MappedDecoderAction struct {
	Decoder     string `json:"decoder"`
	Filter      string `json:"filter,omitempty"`
	DecodeEmpty bool   `json:"decodeEmpty,omitempty"`
}

// ResourceMapping is the mapping of a resource in requests and responses. It defines how the server processes the
// resource's values.
type ResourceMapping struct {
	Measurement *MappedSeries     `json:"measurement,omitempty"`
	Alarm       *MappedAlarm      `json:"alarm,omitempty"`
	Event       *MappedEvent      `json:"event,omitempty"`
	Actions     []json.RawMessage `json:"customActions,omitempty"` // a name, or {"decoder":"name"}
	IgnoreEmpty bool              `json:"ignoreEmptyValues,omitempty"`
	Observe     bool              `json:"autoObserve,omitempty"`
	Alone       bool              `json:"observeAlone,omitempty"`
	Attributes  string            `json:"attributes,omitempty"`
	Validation  [][]MappedRule    `json:"validation,omitempty"`
}

// MappedSeries is the part of a mapping that stores a resource's values as measurements.
type MappedSeries struct {
	Type           string `json:"type"`
	Series         string `json:"series"`
	Unit           string `json:"unit,omitempty"`
	UnitFromDevice bool   `json:"unitFromDevice,omitempty"`
}

// MappedAlarm is the part of a mapping that raises an alarm.
type MappedAlarm struct {
	Severity string      `json:"severity"`
	Type     string      `json:"type"`
	Status   string      `json:"status"`
	Text     string      `json:"text"`
	When     *MappedRule `json:"when,omitempty"`
}

// MappedEvent is the part of a mapping that creates an event.
type MappedEvent struct {
	Type string `json:"type"`
	Text string `json:"text"`
}

// MappedRule is a condition on a resource's value within a mapping.
type MappedRule struct {
	Type  string `json:"type"`
	Rule  string `json:"rule"`
	Value string `json:"value"`
}

// SplitActions splits the custom actions into the names of predefined actions and the decoders.
func (m *ResourceMapping) SplitActions() (actions []string, decoders []MappedDecoderAction) {
	for _, raw := range m.Actions {
		var name string
		var decoder MappedDecoderAction
		if json.Unmarshal(raw, &name) == nil {
			actions = append(actions, name)
		} else if json.Unmarshal(raw, &decoder) == nil {
			decoders = append(decoders, decoder)
		}
	}
	return actions, decoders
}

// Key joins a rule's type and comparison into one text, such as "number greater".
func (r *MappedRule) Key() string { return r.Type + " " + r.Rule }

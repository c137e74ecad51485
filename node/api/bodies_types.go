package api

import (
	"encoding/json"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
)

// MappedDecoder is the API representation of a decoder, together with the resources whose mappings
// refer to it.
type MappedDecoder struct {
	Decoder
	Mappings []MappedResource `json:"mappings,omitempty"`
}

type MappedResource struct {
	Object   uint16 `json:"objectId"`
	Version  string `json:"version"`
	Resource uint16 `json:"resourceId"`
}

// Retried is the response to a request to retry a decoder's failed payloads. It holds the number of payloads
// that were sent to the decoder again.
type Retried struct {
	Count int `json:"retried"`
}

// DecoderTrial is the response to a test run of a decoder. If the test used a device's last known
// value, Path and Time identify that value.
type DecoderTrial struct {
	Tried
	Path string    `json:"resourcePath,omitempty"`
	Time time.Time `json:"time,omitzero"`
}

// MappingTrial is the body of a request to test a resource mapping on a given value or on the values of
// devices.
type MappingTrial struct {
	Mapping json.RawMessage `json:"mapping,omitempty"` // if absent, the resource's current mapping is used
	Value   *string         `json:"value,omitempty"`   // in the notation of the write command
	Devices []string        `json:"devices,omitempty"` // IDs of devices whose last known values are also tested
}

// TriedValue is one result of a dry run of a resource mapping: an input value, and the measurements, events,
// alarms and other records that the mapping would produce from it.
type TriedValue struct {
	Source  string          `json:"source,omitempty"`
	Path    string          `json:"path,omitempty"`
	Value   json.RawMessage `json:"value"`
	Time    *time.Time      `json:"time,omitempty"`
	Refused string          `json:"refused,omitempty"` // why writing this value would be rejected
	Becomes []MappingEffect `json:"becomes"`
}

// MappingTried is the response to a MappingTrial.
type MappingTried struct {
	Values   []TriedValue   `json:"values"`
	Decoders []DecoderReach `json:"decoders,omitempty"`
}

// A MappingEffect is one thing that a mapping makes of a value. Kind determines which of the other fields are present.
type MappingEffect struct {
	Kind     string          `json:"kind"` // MEASUREMENT, ALARM, EVENT, FRAGMENT or DECODER
	Type     string          `json:"type,omitempty"`
	Series   string          `json:"series,omitempty"`
	Fragment string          `json:"fragment,omitempty"`
	Member   string          `json:"member,omitempty"`
	Value    json.RawMessage `json:"value,omitempty"`
	Unit     string          `json:"unit,omitempty"`
	Severity string          `json:"severity,omitempty"`
	Status   string          `json:"status,omitempty"`
	Text     *string         `json:"text,omitempty"`
	Decoder  string          `json:"decoder,omitempty"`
	Bytes    []byte          `json:"bytes,omitzero"`
}

// UploadedProtocolsJSON is the response to an upload of object definitions.
type UploadedProtocolsJSON struct {
	Protocols []devicetype.UploadJSON `json:"deviceProtocols"`
	Remarks   []platform.Remark       `json:"remarks"`
}

// Retry selects the dead values that are sent to a decoder again.
type Retry struct {
	ID string `json:"id,omitempty"` // empty for all of them
}

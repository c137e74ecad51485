package alarmrule

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"dormouse/codec/series"
	"dormouse/internal/util/jsonobject"
)

// The limits of alarm rules (docs/bounds.md).
const (
	MaxRules       = 100 // per tenant
	MaxPerResource = 8
	MaxLevels      = 4
	MaxInstances   = 16 // instances that one rule tracks on one device
	MaxCorners     = 100
	MaxShelves     = 100 // shelving periods per rule
	MaxTimes       = 100_000
	MaxText        = 1000 // length of an alarm text, in bytes
	MaxDuration    = Duration(30 * 24 * time.Hour)
)

// DefaultFlood is the default for the minimum number of silent devices in a radio cell that counts as a
// flood, which is a mass outage reported as one alarm.
const DefaultFlood = 20

// Duration is a duration that is written in JSON as a string, such as "2h".
type Duration = jsonobject.Duration

// Measure selects how a rule derives the number that it compares with its levels from a reading.
type Measure string

// The measures that a rule can use.
const (
	OfValue    Measure = "value"    // the reading itself
	OfChange   Measure = "change"   // the difference from the previous reading, scaled to the period Per
	OfDistance Measure = "distance" // the distance from the Area in metres; negative inside
	OfSilence  Measure = "silence"  // no number: the levels specify how long a device may stay silent
)

// Definition is an alarm rule as its author writes it in JSON. Parse fills in the defaults.
type Definition struct {
	Name       string   `json:"name"`
	Filter     string   `json:"filter,omitempty"`
	Path       Pattern  `json:"path,omitzero"`
	Field      string   `json:"field,omitempty"` // a field that a decoder extracts from the payloads at Path
	Measure    Measure  `json:"measure"`
	Per        Duration `json:"per,omitzero"`
	Counter    bool     `json:"counter,omitzero"`  // the value is a running total, so a decrease is not evaluated as a change
	Rollover   float64  `json:"rollover,omitzero"` // the total at which a counter returns to 0; 0 if unknown
	Area       *Area    `json:"area,omitempty"`
	Levels     []Level  `json:"levels"`
	MaxGap     Duration `json:"maxGap,omitzero"` // readings that are further apart are not consecutive; 0 for no limit
	Hysteresis float64  `json:"hysteresis,omitzero"`
	ClearAfter Duration `json:"clearAfter,omitzero"`
	Hold       bool     `json:"hold,omitzero"`
	Observe    Observe  `json:"observe"`
	Flood      *int     `json:"flood,omitempty"` // nil unless the measure is silence
	Text       string   `json:"text,omitempty"`
}

// Level is one severity level of an alarm rule, with its thresholds. It becomes active when consecutive
// readings exceed a threshold for long enough. The field For sets the minimum duration, and the field Times
// sets the minimum number of readings.
type Level struct {
	Severity string   `json:"severity"`
	Above    *Limit   `json:"above,omitempty"`
	Below    *Limit   `json:"below,omitempty"`
	For      Duration `json:"for,omitzero"`
	Times    int      `json:"times,omitzero"`
}

func (l *Level) severity() series.Severity {
	s, _ := series.ParseSeverity(l.Severity) // Parse has validated the severity
	return s
}

// Limit is a threshold of a level: either a fixed number in Default, or a field of the device's managed
// object with an optional default. At least one of Field and Default is set.
type Limit struct {
	Field   string   `json:"field"` // a dot-separated path in the managed object
	Default *float64 `json:"default,omitempty"`
}

// plainLimit is Limit without its JSON methods, which lets those methods use the default encoding
// without recursion.
type plainLimit Limit

// MarshalJSON encodes a limit that has no Field as a plain number, and any other limit as an object.
func (l Limit) MarshalJSON() ([]byte, error) {
	if l.Field == "" {
		return json.Marshal(l.Default)
	}
	return json.Marshal(plainLimit(l))
}

// UnmarshalJSON implements json.Unmarshaler.
func (l *Limit) UnmarshalJSON(raw []byte) error {
	if bytes.HasPrefix(raw, []byte("{")) {
		return json.Unmarshal(raw, (*plainLimit)(l))
	}
	return json.Unmarshal(raw, &l.Default)
}

// Observe specifies whether the server observes a rule's resource, and with which attributes. In JSON
// it is true, false or a string of attributes.
type Observe struct {
	Off        bool
	Attributes string
}

// MarshalJSON implements json.Marshaler.
func (o Observe) MarshalJSON() ([]byte, error) {
	if o.Attributes != "" {
		return json.Marshal(o.Attributes)
	}
	return json.Marshal(!o.Off)
}

// UnmarshalJSON implements json.Unmarshaler.
func (o *Observe) UnmarshalJSON(raw []byte) error {
	switch strings.ToLower(strings.Trim(string(raw), `"`)) {
	case "true", "yes", "on":
		*o = Observe{}
	case "false", "no", "off":
		*o = Observe{Off: true}
	default:
		if json.Unmarshal(raw, &o.Attributes) != nil {
			return fmt.Errorf(`expected true, false or attributes such as "pmax=3600", found %.40s`, raw)
		}
	}
	return nil
}

// Source returns the resource that the alarm rule reads: its Path, or the latitude resource for a geofence
// (distance) rule. The result is zero for a rule that detects when a whole device stops reporting.
func (d *Definition) Source() Pattern {
	if d.Measure == OfDistance {
		return Pattern{path: latitude}
	}
	return d.Path
}

// Gravest returns the highest severity among the rule's levels.
func (d *Definition) Gravest() (s series.Severity) {
	for i := range d.Levels {
		s = graver(s, d.Levels[i].severity())
	}
	return s
}

// Floods reports whether the alarm rule reports a mass outage (a flood of silent devices) as a single alarm,
// instead of one alarm per device.
func (d *Definition) Floods() bool { return d.Flood != nil && *d.Flood > 0 }

// isMoreSevere reports whether a is more severe than b. The severity 0 means no alarm, and is less severe
// than any other.
func isMoreSevere(a, b series.Severity) bool { return a != 0 && (b == 0 || a < b) }

func graver(a, b series.Severity) series.Severity {
	if isMoreSevere(a, b) {
		return a
	}
	return b
}

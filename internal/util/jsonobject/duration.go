package jsonobject

import (
	"encoding/json"
	"fmt"
	"time"

	"dormouse/internal/util/human"
)

// Duration is a time.Duration that is written in JSON as a string, such as "30m", "24h" or "90d".
type Duration time.Duration

// MaxDuration is the longest duration that ParseDuration accepts.
const MaxDuration = 365 * 24 * time.Hour

// ParseDuration is like human.ParseDuration, but rejects a duration that is longer than MaxDuration.
func ParseDuration(text string) (Duration, error) {
	d, err := human.ParseDuration(text)
	if d > MaxDuration {
		return 0, fmt.Errorf("%.40q is longer than %s", text, Duration(MaxDuration))
	}
	return Duration(d), err
}

// String formats the duration without trailing zero units, such as "2h" instead of "2h0m0s". A whole
// number of days, from two days on, is formatted like "7d".
func (d Duration) String() string { return human.StoredDuration(time.Duration(d)) }

// MarshalJSON implements json.Marshaler.
func (d Duration) MarshalJSON() ([]byte, error) { return json.Marshal(d.String()) }

// UnmarshalJSON implements json.Unmarshaler.
func (d *Duration) UnmarshalJSON(raw []byte) (err error) {
	text := string(raw)
	if text == "null" || text != "0" && json.Unmarshal(raw, &text) != nil {
		return fmt.Errorf(`expected a duration with its unit, such as "90s", "1h30m" or "7d", found %.40s`, text)
	}
	*d, err = ParseDuration(text)
	return err
}

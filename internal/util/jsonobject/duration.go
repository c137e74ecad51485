package jsonobject

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Duration is a time.Duration that is written in JSON as a string, such as "30m", "24h" or "90d".
type Duration time.Duration

const day = 24 * time.Hour

// MaxDuration is the longest duration that ParseDuration accepts.
const MaxDuration = 365 * day

// durationForm splits a duration into an optional number of days and a remainder for
// time.ParseDuration.
var durationForm = regexp.MustCompile(`^(?:(\d{1,4})d)?(\d.*)?$`)

// ParseDuration parses a duration of up to MaxDuration, such as "90s", "1h30m" or "7d". A unit is
// required, except for "0".
func ParseDuration(text string) (Duration, error) {
	text = strings.TrimSpace(text)
	parts := durationForm.FindStringSubmatch(text)
	if text == "" || parts == nil {
		return 0, noDuration(strconv.Quote(text))
	}
	days, _ := strconv.Atoi(parts[1]) // 0 if there are no days
	var rest time.Duration
	if parts[2] != "" {
		var err error
		if rest, err = time.ParseDuration(parts[2]); err != nil {
			return 0, noDuration(strconv.Quote(text))
		}
	}
	if rest > MaxDuration-time.Duration(days)*day {
		return 0, fmt.Errorf("%.40q is longer than %s", text, Duration(MaxDuration))
	}
	return Duration(time.Duration(days)*day + rest), nil
}

func noDuration(found string) error {
	return fmt.Errorf(`expected a duration with its unit, such as "90s", "1h30m" or "7d", found %.40s`, found)
}

// String formats the duration without trailing zero units, such as "2h" instead of "2h0m0s". A whole
// number of days, from two days on, is formatted like "7d".
func (d Duration) String() string {
	t := time.Duration(d)
	if t > day && t%day == 0 {
		return fmt.Sprintf("%dd", t/day)
	}
	text := t.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

// MarshalJSON implements json.Marshaler.
func (d Duration) MarshalJSON() ([]byte, error) { return json.Marshal(d.String()) }

// UnmarshalJSON implements json.Unmarshaler.
func (d *Duration) UnmarshalJSON(raw []byte) (err error) {
	text := string(raw)
	if text != "0" && json.Unmarshal(raw, &text) != nil {
		return noDuration(text)
	}
	*d, err = ParseDuration(text)
	return err
}

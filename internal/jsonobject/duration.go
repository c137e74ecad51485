package jsonobject

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Duration is a text in JSON, such as "30m", "24h" or "90d".
type Duration time.Duration

const day = 24 * time.Hour

// MaxDuration is the longest that ParseDuration reads.
const MaxDuration = 365 * day

// durationForm is days, and then what time.ParseDuration reads.
var durationForm = regexp.MustCompile(`^(?:(\d{1,4})d)?(\d.*)?$`)

// ParseDuration reads "90s", "1h30m" or "7d". Only 0 needs no unit.
func ParseDuration(text string) (Duration, error) {
	text = strings.TrimSpace(text)
	parts := durationForm.FindStringSubmatch(text)
	if text == "" || parts == nil {
		return 0, noDuration(strconv.Quote(text))
	}
	days, _ := strconv.Atoi(parts[1]) // 0 for none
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

// String leaves out the parts that are zero, and counts whole days from two on.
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

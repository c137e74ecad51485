package campaign

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/ids"
)

const day = 24 * time.Hour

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
	if rest > MaxWait-time.Duration(days)*day {
		return 0, fmt.Errorf("%.40q is longer than %s", text, Duration(MaxWait))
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

var keepModes = [...]string{WriteOnce: "false", KeepRepaired: "true", KeepReported: `"report"`}

// MarshalJSON implements json.Marshaler.
func (k KeepMode) MarshalJSON() ([]byte, error) { return []byte(keepModes[k]), nil }

// UnmarshalJSON implements json.Unmarshaler.
func (k *KeepMode) UnmarshalJSON(raw []byte) error {
	for mode, text := range keepModes {
		if string(raw) == text {
			*k = KeepMode(mode)
			return nil
		}
	}
	return fmt.Errorf(`expected true, false or "report", found %.40s`, raw)
}

func (id ObjectID) String() string { return ids.Object(id).String() }

// MarshalJSON implements json.Marshaler.
func (id ObjectID) MarshalJSON() ([]byte, error) { return json.Marshal(id.String()) }

// UnmarshalJSON implements json.Unmarshaler.
func (id *ObjectID) UnmarshalJSON(raw []byte) error {
	n, err := strconv.ParseUint(strings.Trim(string(raw), `"`), 10, 64)
	if err != nil || n == 0 {
		return fmt.Errorf("%.40s is no ID", raw)
	}
	*id = ObjectID(n)
	return nil
}

func objectIDs(list []ObjectID) (objects []ids.Object) {
	for _, id := range list {
		objects = append(objects, ids.Object(id))
	}
	return objects
}

package endpoint

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/util/human"
)

// maxFragments bounds what clients keep with a device, in bytes.
const maxFragments = 64 << 10

// setFragments changes the managed object. Fragments that are settings
// (platform 3) are checked and kept as such; the rest is kept as it is.
func (e *Endpoint) setFragments(now time.Time, ev *SetFragments, fx *Effects) {
	if !e.known {
		replyError(ev.Reply, ErrNotFound, fx)
		return
	}
	changed, err := e.reg().Settings.With(ev.Fragments)
	if err == nil && ev.Path != "" {
		err = e.setPath(now, ev.Path, fx)
	}
	if err == nil && ev.Also != nil {
		ev.Also(&fx.Batch, e.subject(now))
	}
	if err == nil && changed != e.reg().Settings {
		changed.Changed = now.Truncate(time.Millisecond)
		usedDeviceTime := e.flag(deviceTimeSetting)
		e.reg().Settings = changed
		e.saveRegistration = true
		if e.flag(deviceTimeSetting) != usedDeviceTime {
			e.replan(now, fx)
		}
		e.objectChanged()
		e.rules().Review(now, time.Time{}, fx)
		e.raiseHeldAlarms(now, fx)
	}
	replyError(ev.Reply, err, fx)
}

// With is the settings with members in place of their own; null removes one.
// An error names the member, and nothing is changed.
func (s Settings) With(change platform.Fragments) (Settings, error) {
	stored, err := s.parseFragments()
	if err != nil {
		return s, fmt.Errorf("cannot decode the stored fragments of the device: %w", err)
	}
	change = change.Without(reserved...) // the server's own: a client sends back what it read
	change = withoutRedactedURL(change, stored)
	for _, f := range change {
		if read, ok := settings[f.Name]; ok {
			if err := read(&s, f.Raw); err != nil {
				return s, platform.Messagef("%w: cannot use the fragment %s: %w", ErrFragment, platform.Field(f.Name), err)
			}
		}
	}
	s.Fragments = ""
	merged := stored.Merge(change)
	if len(merged) > 0 {
		s.Fragments = string(merged.Append(nil))
	}
	if s.says(autoInterval, "true") {
		s.Interval = 0
	}
	if len(s.Fragments) > maxFragments {
		return s, fmt.Errorf("%w: the fragments would have %d bytes in total, but the limit is %d", ErrFragment, len(s.Fragments), maxFragments)
	}
	return s, nil
}

// parseFragments returns the stored fragments, nil for none.
func (s *Settings) parseFragments() (platform.Fragments, error) {
	if s.Fragments == "" {
		return nil, nil
	}
	return platform.ParseFragments([]byte(s.Fragments))
}

// reserved are the fragments that the server makes itself.
var reserved = []string{
	"lwm2mEndpoint", "c8y_IsDevice", "c8y_Availability", "c8y_Connection",
	"c8y_LwM2MRegistration", "c8y_SupportedOperations", "c8y_ActiveAlarmsStatus", EndDeviceFragment,
}

// settings are the readers of the fragments that change what the server does.
var settings = map[string]func(*Settings, json.RawMessage) error{
	"awakeTimeRegistrationParameter": (*Settings).readAwakeTime,
	"lwm2mRequestTimeout":            (*Settings).readRequestTimeout,
	"serializationFormat":            (*Settings).readFormat,
	"c8y_RequiredAvailability":       (*Settings).readInterval,
	"logLevel":                       (*Settings).readLogLevel,
}

func (s *Settings) readAwakeTime(raw json.RawMessage) error {
	ms, given, err := milliseconds(raw, 0, 1<<32)
	if err == nil {
		s.AwakeTime, s.HasAwake = ms, given
	}
	return err
}

func (s *Settings) readRequestTimeout(raw json.RawMessage) error {
	ms, _, err := milliseconds(raw, minRequestTimeout.Milliseconds(), 600_000)
	if err == nil {
		s.RequestTimeout = ms
	}
	return err
}

// milliseconds reads a whole number, also as text, from least to most; null
// and "" are not given.
func milliseconds(raw json.RawMessage, least, most int64) (d time.Duration, given bool, err error) {
	text := string(raw)
	var quoted string
	if json.Unmarshal(raw, &quoted) == nil {
		text = quoted
	}
	if text == "null" || text == "" {
		return 0, false, nil
	}
	ms, err := strconv.ParseInt(text, 10, 64)
	if err != nil || ms < least || ms > most {
		return 0, false, fmt.Errorf("%s is not valid: it must be a number of milliseconds from %d to %d", human.Truncate(text, 40), least, most)
	}
	return time.Duration(ms) * time.Millisecond, true, nil
}

// readFormat takes a name of a format; an empty or unknown one is none
// (platform 3).
func (s *Settings) readFormat(raw json.RawMessage) error {
	var name string
	_ = json.Unmarshal(raw, &name)
	s.Format = lwm2m.FormatNone
	if f, ok := lwm2m.ParseFormat(strings.ToUpper(strings.TrimSpace(name))); ok {
		s.Format = f
	}
	return nil
}

var errInterval = errors.New("must be an object with a responseInterval in minutes")

func (s *Settings) readInterval(raw json.RawMessage) error {
	var v struct {
		ResponseInterval int64 `json:"responseInterval"`
	}
	if json.Unmarshal(raw, &v) != nil {
		return errInterval
	}
	s.Interval = v.ResponseInterval
	return nil
}

// autoInterval is the fragment by which the interval follows the lifetime, whatever
// c8y_RequiredAvailability says.
const autoInterval = "autoManageAvailabilityRequiredInterval"

// says reports that a fragment which is read seldom has a value, written as JSON or in
// quotes.
func (s *Settings) says(name, value string) bool {
	if !s.has(name) {
		return false
	}
	raw := storedFragments(s.Fragments).Get(name)
	var text string
	if json.Unmarshal(raw, &text) == nil {
		return text == value
	}
	return string(raw) == value
}

// storedFragments parses a JSON object that was checked before it was stored, or the empty string.
func storedFragments(text string) platform.Fragments {
	f, _ := platform.ParseFragments([]byte(text))
	return f
}

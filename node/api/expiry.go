package api

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/actors/command"
	"dormouse/codec/platform"
	"dormouse/internal/util/jsonobject"
)

// ParseExpiry reads a duration, which counts from start, or a time. A time without an offset is in the given zone. If that is
// nil, such a time is an error.
func ParseExpiry(text string, start time.Time, zone *time.Location) (time.Time, error) {
	text = strings.TrimSpace(text)
	d, err := jsonobject.ParseDuration(text)
	if err == nil && d > 0 {
		return start.Add(time.Duration(d)), nil
	}
	at, err := platform.ParseTime(text)
	if err != nil || at.IsZero() {
		return at, fmt.Errorf("%.40q is neither a duration of up to a year, such as 8h or 2d, nor a time such as 2027-03-01T06:00+01:00", text)
	}
	if zone != nil {
		return platform.ParseTimeIn(text, zone)
	}
	if !platform.HasOffset(text) {
		return at, errors.New("the time needs an offset, as in 2027-03-01T06:00+01:00, or Z for UTC")
	}
	return at, nil
}

// IsExpirySet reports whether an operation has an expiry, which need not be valid.
func IsExpirySet(n *platform.NewOperation) bool {
	return n.Fragments.Get(platform.ExpiresAtFragment) != nil
}

// RefuseExpiry returns the error for an expiry that cannot be accepted. The reason is the rest of a sentence.
func RefuseExpiry(reason string) error {
	return RefuseField(ErrUnprocessable, platform.ExpiresAtFragment, "%s.", reason)
}

// CheckSupported rejects an expiry that is malformed, or that the server would not enforce.
func CheckSupported(n *platform.NewOperation) error {
	inCommand, _ := platform.ParseFragments(n.Fragments.Get("c8y_Command")) // a missing fragment has no fields
	if inCommand.Get(platform.ExpiresAtFragment) != nil {
		return RefuseExpiry("the field belongs beside c8y_Command, not inside it")
	}
	for _, f := range n.Fragments {
		if f.Name != platform.ExpiresAtFragment && strings.EqualFold(f.Name, platform.ExpiresAtFragment) {
			return RefuseExpiry("the field is misspelled as " + f.Name)
		}
	}
	at, err := n.Fragments.ExpiresAt()
	if err != nil || at.IsZero() {
		return err
	}
	// Other checks report the errors of these two calls.
	asText, _ := n.ForLwM2M()
	lines, _ := command.ParseBlanked(asText.Text)
	if slices.ContainsFunc(lines, func(l command.Line) bool { return l.Firmware != nil || l.Software != nil }) {
		return RefuseExpiry("a firmware or software update cannot expire, because it cannot be stopped at any moment")
	}
	return nil
}

// CheckExpiryAhead rejects an expiry that is not later than both now and the start of the operation, which may be zero.
func CheckExpiryAhead(n *platform.NewOperation, now, start time.Time) error {
	at, err := n.Fragments.ExpiresAt()
	switch {
	case err != nil || at.IsZero():
		return err
	case !at.After(now):
		return RefuseExpiry("the time " + at.UTC().Format(time.RFC3339) + " has already passed, so give a new expiry")
	case !at.After(start):
		return RefuseExpiry("the operation would expire before its start")
	}
	return nil
}

package operations

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"dormouse/codec/platform"
)

// RestoredFragment marks an operation with an expiry that was unfinished in a backup that has been restored.
const RestoredFragment = "dormouse_Restored"

func (o *Operation) fragments() platform.Fragments {
	f, _ := platform.ParseFragments([]byte(o.Extra)) // an empty Extra yields no fragments
	return f
}

// ExpiresAt returns the time after which nothing of the operation may be sent, or the zero time if there is none.
func (o *Operation) ExpiresAt() time.Time {
	if !strings.Contains(o.Extra, platform.ExpiresAtFragment) {
		return time.Time{}
	}
	at, _ := o.fragments().ExpiresAt() // only an earlier release can have stored an invalid time
	return at
}

// MarkRestored records that the cluster which made a backup may have continued the operation afterwards.
func (o *Operation) MarkRestored() {
	o.Extra = string(o.fragments().With(RestoredFragment, json.RawMessage("true")).Append(nil))
}

// DescribeExpiry returns the failure of an expired operation that has the given number of commands. It does not contain
// the time, so that a bulk operation can count equal failures.
func (o *Operation) DescribeExpiry(commands int) string {
	text := "The operation expired."
	add := func(from, to int, outcome string) {
		switch {
		case from >= to:
		case commands == 1:
			text += fmt.Sprintf(" Its command %s.", outcome)
		case to-from == 1:
			text += fmt.Sprintf(" Command %d %s.", to, outcome)
		default:
			text += fmt.Sprintf(" Commands %d to %d %s.", from+1, to, outcome)
		}
	}
	if o.Faults {
		add(0, o.Line, "ended before that, with at least one error")
	} else {
		add(0, o.Line, "ran")
	}
	switch {
	case o.fragments().Get(RestoredFragment) != nil:
		add(o.Line, commands, "may have run before the server was restored from a backup")
	case !o.Attempt.Sent.IsZero():
		add(o.Line, o.Line+1, "may have run")
		add(o.Line+1, commands, "did not run")
	default:
		add(o.Line, commands, "did not run")
	}
	return text
}

package schedules

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"dormouse/internal/util/human"
)

// Time returns when the run was due, or when a user has started it.
func (r *Run) Time() time.Time { return cmp.Or(r.Due, r.Started) }

// Summary describes the outcome of the run in a few words, such as "3 successful, 1 failed".
func (r *Run) Summary() string {
	text := r.Outcome
	switch {
	case r.Outcome == RunUnknown:
		text = "outcome unknown"
	case r.Devices != nil:
		text = r.Devices.describe(r.Finished)
	}
	if r.Earlier > 0 {
		text += ", like the " + human.Count(r.Earlier, "run") + " before it"
	}
	if r.Reason != "" {
		text += ": " + r.Reason
	}
	return text
}

func (c *Counts) describe(isFinal bool) string {
	var parts []string
	for _, part := range []struct {
		count int64
		word  string
	}{{c.Successful, "successful"}, {c.Failed, "failed"}, {c.Executing, "executing"}, {c.Pending, "pending"}, {c.Skipped, "skipped"}} {
		if part.count > 0 {
			parts = append(parts, fmt.Sprint(part.count, " ", part.word))
		}
	}
	switch {
	case parts != nil:
		return strings.Join(parts, ", ")
	case isFinal:
		return "no devices"
	}
	return "selecting devices"
}

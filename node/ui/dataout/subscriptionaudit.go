package dataout

import (
	"cmp"
	"encoding/json"
	"slices"

	"dormouse/internal/util/msgcode"
	"dormouse/node/ui/parts/auditlog"
	"dormouse/node/ui/web/words"
)

// AuditWording returns the wording of the audit entries about subscriptions.
func AuditWording() auditlog.Wording {
	return auditlog.Wording{
		Phrases: map[string]string{
			"subscription.tested": "sent a test message for the subscription",
			"deadLetters.deleted": "deleted the dead letters of",
		},
		Pages:  map[string]string{"subscription": "out/", "deadLetters": "out/"},
		Reword: map[string]func(*auditlog.Record, string, *auditlog.Line){"subscription": rewordSubscription},
	}
}

// rewordSubscription makes the text of an audit entry about a subscription more specific. For example, the
// API records pausing, resuming and rewinding only as changes of one field.
func rewordSubscription(r *auditlog.Record, verb string, line *auditlog.Line) {
	switch verb {
	case "created", "removed":
		var target map[string]any
		_ = json.Unmarshal([]byte(r.Value("target")), &target) // on failure, the entry only lacks its detail
		line.Detail = describeTarget(target)
		if n := r.Value("unsentChanges"); n != "" && n != "0" {
			if r.Value("countIsIncomplete") != "" {
				n = "at least " + n
			}
			line.Detail += " (unsent changes: " + n + ")"
		}
	case "tested":
		line.Address = "" // a target can be tested under a name that is never saved
		line.Detail = cmp.Or(r.Value("error"), r.Value("url"))
	case "changed":
		var members []string
		var now string
		var code msgcode.Code
		for _, c := range r.Changes {
			if c.Attribute == "pauseCode" {
				code = msgcode.Code(words.FormatJSON(c.After))
			} else if !slices.Contains(auditlog.NoisyFields, c.Attribute) {
				members = append(members, c.Attribute)
				now = words.FormatJSON(c.After)
			}
		}
		switch {
		case slices.Equal(members, []string{"rewoundTo"}):
			line.Did = "rewound the subscription"
			line.Detail = "to " + now
		case slices.Equal(members, []string{"paused"}) && now == "":
			line.Did = "resumed the subscription"
			line.Detail = ""
		case slices.Equal(members, []string{"paused"}):
			line.Did = "paused the subscription"
			line.Detail = ""
			if msgcode.OfSubscriptionPause(code, now) != msgcode.PausedByUser {
				line.Detail = now
			}
		}
	}
}

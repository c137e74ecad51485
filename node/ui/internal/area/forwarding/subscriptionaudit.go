package ui

import (
	"cmp"
	"encoding/json"
	"slices"

	"dormouse/node/internal/dataout/subscriptions"
)

func init() {
	auditPhrases["subscription.tested"] = "sent a test message for the subscription"
	auditPhrases["deadLetters.deleted"] = "deleted the dead letters of"
	auditPages["subscription"], auditPages["deadLetters"] = "out/", "out/"
}

// rewordSubscription improves the sentence of an entry about a subscription. The API records a
// pause, a resume and a rewind as changes of one member.
func (r *auditRecord) rewordSubscription(verb string, line *auditLine) {
	switch verb {
	case "created", "removed":
		var target map[string]any
		_ = json.Unmarshal([]byte(r.value("target")), &target) // without it the sentence has no detail
		line.Detail = clipForSentence(describeTarget(target))
		if n := r.value("unsentChanges"); n != "" && n != "0" {
			if r.value("countIsIncomplete") != "" {
				n = "at least " + n
			}
			line.Detail += " (unsent changes: " + n + ")"
		}
	case "tested":
		line.Address = "" // a target can be tried under a name that is never saved
		line.Detail = clipForSentence(cmp.Or(r.value("error"), r.value("url")))
	case "changed":
		var members []string
		var now string
		for _, c := range r.Changes {
			if !slices.Contains(auditNoise, c.Attribute) {
				members, now = append(members, c.Attribute), auditValue(c.NewValue)
			}
		}
		switch {
		case slices.Equal(members, []string{"rewoundTo"}):
			line.Did, line.Detail = "rewound the subscription", "to "+now
		case slices.Equal(members, []string{"paused"}) && now == "":
			line.Did, line.Detail = "resumed the subscription", ""
		case slices.Equal(members, []string{"paused"}):
			line.Did, line.Detail = "paused the subscription", ""
			if !subscriptions.IsPausedByPerson(now) {
				line.Detail = clipForSentence(now)
			}
		}
	}
}

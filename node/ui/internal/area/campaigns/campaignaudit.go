package ui

import (
	"cmp"
	"strconv"

	"dormouse/node/ui/words"
)

func init() {
	auditPhrases["campaign.created"] = "created a draft of the campaign"
	auditPhrases["campaign.narrowed"] = "excluded devices from the campaign"
	auditPages["campaign"] = "firmware/campaigns/"
}

// rewordCampaign names the campaign of an entry, and says which wave was opened, which devices were
// excluded, or why it was paused.
func (r *auditRecord) rewordCampaign(verb string, line *auditLine) {
	line.What = clipForSentence(cmp.Or(r.value("name"), line.What))
	switch verb {
	case "advanced":
		line.Did = "opened wave " + r.value("wave") + " of the campaign"
	case "narrowed":
		n, _ := strconv.ParseInt(r.value("devices"), 10, 64) // it is absent beside a filter
		line.Detail = clipForSentence(cmp.Or(r.value("filter"), words.Count(n, "device")))
	case "paused", "resumed", "stopped":
		line.Detail = clipForSentence(r.value("reason"))
	}
}

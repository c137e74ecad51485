package campaigns

import (
	"cmp"
	"strconv"

	"dormouse/node/ui/parts/auditlog"
	"dormouse/node/ui/web/words"
)

// AuditWording returns the wording of the audit entries about campaigns.
func AuditWording() auditlog.Wording {
	return auditlog.Wording{
		Phrases: map[string]string{
			"campaign.created":  "created a draft of the campaign",
			"campaign.narrowed": "excluded devices from the campaign",
		},
		Pages:  map[string]string{"campaign": "firmware/campaigns/"},
		Reword: map[string]func(*auditlog.Record, string, *auditlog.Line){"campaign": rewordCampaign},
	}
}

// rewordCampaign adds the campaign's name to an audit line. It also says which wave was opened, which
// devices were excluded, or why the campaign was paused, resumed or stopped.
func rewordCampaign(r *auditlog.Record, verb string, line *auditlog.Line) {
	line.What = cmp.Or(r.Value("name"), line.What)
	switch verb {
	case "advanced":
		line.Did = "opened wave " + r.Value("wave") + " of the campaign"
	case "narrowed":
		n, _ := strconv.ParseInt(r.Value("devices"), 10, 64) // absent if a filter selected the devices
		line.Detail = cmp.Or(r.Value("filter"), words.Count(n, "device"))
	case "paused", "resumed", "stopped":
		line.Detail = r.Value("reason")
	}
}

package audit

import (
	"net/url"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/ui/parts/auditlog"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// auditTopics holds the tabs of the audit log, each with the prefixes of its activities.
var auditTopics = []struct{ id, name, activities string }{
	{"", "All", ""},
	{"deleted", "Deleted devices", "device.removed,devices.removed,devices.deletedByCascade,object.removed"},
	{
		"devices", "Devices and keys",
		"device.,devices.,object.,child.,externalId.,credentials.,messages.,trustedCertificate.,certificate," +
			"server certificate.",
	},
	{"operations", "Operations", "operation.,operations.,bulkOperation.,campaign.,firmware"},
	{"people", "Users", "user.,token.,session.,tenant.,login"},
	{
		"settings", "Settings",
		"alarmRule,retention,deviceDefault.,deviceProtocol.,resourceMapping.,decoder.,postOperations.," +
			"operationSweep.,tenant option.,device profile.",
	},
	{"out", "Data forwarding", "subscription.,deadLetters."},
	{"cluster", "Cluster", "node.,shard.,format.,settings.,backup."},
}

type auditPage struct {
	Params url.Values // the page's parameters: q, user, until, topic
	Tabs   []web.Tab
	Rows   []auditRow
	Pager  web.Pager
}

type auditRow struct {
	auditlog.Line
	When words.Moment
}

// showAudit lists one page of the audit log, filtered by topic, user, search words and day.
func showAudit(v *web.Visit, vocabulary auditlog.Vocabulary) (web.View, error) {
	p := auditPage{Params: v.URL.Query()}
	query := url.Values{
		"user":     {strings.ToLower(strings.TrimSpace(p.Params.Get("user")))},
		"contains": auditSearch(v, p.Params.Get("q")),
	}
	if until := p.Params.Get("until"); until != "" {
		day, err := time.ParseInLocation(time.DateOnly, until, v.Clock.Zone)
		if err != nil {
			return web.View{}, web.InvalidInput("“%s” is not a valid date. Enter a date such as 2027-03-01.", until)
		}
		query.Set("dateTo", day.AddDate(0, 0, 1).Format(time.RFC3339))
	}
	for _, topic := range auditTopics {
		params := v.URL.Query()
		here := topic.id == p.Params.Get("topic")
		params.Del("after")
		params.Set("topic", topic.id)
		p.Tabs = append(p.Tabs, web.Tab{Name: topic.name, Address: "?" + params.Encode(), Here: here})
		if here {
			query.Set("activity", topic.activities)
		}
	}
	records, pager, err := web.LoadPagedList[auditlog.Record](v, platform.AuditPath, query, platform.AuditRecordsList)
	for _, line := range auditlog.Sentences(v, vocabulary, records) {
		when := v.Clock.Moment(line.At)
		when.Text = v.Clock.Stamp(line.At)
		p.Rows = append(p.Rows, auditRow{line, when})
	}
	p.Pager = pager
	return web.View{Template: "audit", Title: "Audit log", Section: "audit", Data: p}, err
}

// auditVerbs translates verbs that the page shows into those that the API stores.
var auditVerbs = map[string]string{
	"deleted": "removed", "delete": "removed", "registered": "created", "started": "created",
}

// auditSearch converts the user's search to a list of alternatives, at least one of which an entry must contain.
// Many entries identify a device only by its ID, so the list includes the IDs of the first 10 devices that match.
func auditSearch(v *web.Visit, typed string) []string {
	var verbs, names string
	for _, word := range strings.Fields(strings.ReplaceAll(typed, ",", " ")) {
		if verb := auditVerbs[strings.ToLower(word)]; verb != "" {
			verbs += verb + " "
		} else {
			names += word + " "
		}
	}
	alternatives := []string{verbs + names}
	if names == "" {
		return alternatives
	}
	if found, err := fleetview.FindDevices(v, names, "", 10); err == nil && len(found.Unknown) == 0 {
		for _, d := range found.Devices {
			alternatives = append(alternatives, verbs+d.ID)
		}
	}
	return alternatives
}

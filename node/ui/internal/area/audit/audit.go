package ui

import (
	"net/url"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/ui/words"
)

func init() {
	pages["people/audit"] = page{show: showAudit}
	mainMenu.add(menuItem{order: 80, name: "Audit log", address: "people/audit", needs: access.AuditRead, icon: "clock", section: "audit"})
	searchItems.add(menuItem{order: 100, name: "Who deleted a device", address: "people/audit?topic=deleted", needs: access.AuditRead, keywords: "removed audit history"})
}

// auditTopics holds the tabs of the audit log, each with the prefixes of its activities.
var auditTopics = []struct{ id, name, activities string }{
	{"", "All", ""},
	{"deleted", "Deleted devices", "device.removed,devices.removed,object.removed"},
	{"devices", "Devices and keys", "device.,devices.,object.,child.,externalId.,credentials.,messages.,trustedCertificate.,certificate,server certificate."},
	{"operations", "Operations", "operation.,operations.,bulkOperation.,campaign.,firmware"},
	{"people", "People", "user.,token.,session.,tenant."},
	{"settings", "Settings", "alarmRule,retention,deviceDefault.,deviceProtocol.,resourceMapping.,decoder.,postOperations.,operationSweep.,tenant option.,device profile."},
	{"out", "Data forwarding", "subscription.,deadLetters."},
	{"cluster", "Cluster", "node.,shard.,format.,settings.,backup."},
}

type auditPage struct {
	Params url.Values // the page's parameters: q, user, until, topic
	Tabs   []tab
	Rows   []auditRow
	Pager  listPager
}

type auditRow struct {
	auditLine
	When words.Moment
}

// showAudit lists one page of the audit log, filtered by topic, user, search words and day.
func showAudit(v *visit) (view, error) {
	p := auditPage{Params: v.URL.Query()}
	query := url.Values{"user": {strings.ToLower(strings.TrimSpace(p.Params.Get("user")))}, "contains": auditSearch(v, p.Params.Get("q"))}
	if until := p.Params.Get("until"); until != "" {
		day, err := time.ParseInLocation(time.DateOnly, until, v.clock.Zone)
		if err != nil {
			return view{}, invalidInput("“%s” is not a valid date. Enter a date such as 2027-03-01.", until)
		}
		query.Set("dateTo", day.AddDate(0, 0, 1).Format(time.RFC3339))
	}
	for _, topic := range auditTopics {
		params, here := v.URL.Query(), topic.id == p.Params.Get("topic")
		params.Del("after")
		params.Set("topic", topic.id)
		p.Tabs = append(p.Tabs, tab{Name: topic.name, Address: "?" + params.Encode(), Here: here})
		if here {
			query.Set("activity", topic.activities)
		}
	}
	records, pager, err := getPagedList[auditRecord](v, platform.AuditPath, query, platform.AuditRecordsList)
	for _, line := range v.auditSentences(records) {
		when := v.clock.Moment(line.At)
		when.Text = v.clock.Stamp(line.At)
		p.Rows = append(p.Rows, auditRow{line, when})
	}
	p.Pager = pager
	return view{template: "audit", title: "Audit log", section: "audit", data: p}, err
}

// auditVerbs translates verbs that the page shows into those that the API stores.
var auditVerbs = map[string]string{"deleted": "removed", "delete": "removed", "registered": "created", "started": "created"}

// auditSearch turns the user's search into texts of which an entry must contain one. Many entries
// name a device only by its ID, so it adds the IDs of the first devices that match.
func auditSearch(v *visit, typed string) []string {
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
	if found, err := v.findDevices(names, "", 10); err == nil && len(found.Unknown) == 0 {
		for _, d := range found.Devices {
			alternatives = append(alternatives, verbs+d.ID)
		}
	}
	return alternatives
}

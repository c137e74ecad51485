package audit

import (
	"net/url"

	"dormouse/node/ui/parts/auditlog"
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
	Params   url.Values // the page's parameters: q, user, from, until, topic
	Download string     // link
	Tabs     []web.Tab
	Rows     []auditRow
	Pager    web.Pager
}

type auditRow struct {
	auditlog.Line
	When words.Moment
}

// showAudit lists one page of the audit log, filtered by topic, user, search words and days.
func showAudit(v *web.Visit, vocabulary auditlog.Vocabulary) (web.View, error) {
	p := auditPage{Params: v.URL.Query()}
	other := v.OtherTenant()
	v, err := v.InShownTenant()
	if err != nil {
		return web.View{}, err
	}
	selected, err := newSelection(v, vocabulary)
	if err != nil {
		return web.View{}, err
	}
	params := v.URL.Query()
	params.Del("after")
	p.Download = web.WithQuery(v.URL.EscapedPath()+".csv", params)
	if p.Params.Has("after") {
		p.Pager.First = v.URL.EscapedPath() + "?" + params.Encode()
	}
	for _, topic := range auditTopics {
		params.Set("topic", topic.id)
		p.Tabs = append(p.Tabs, web.Tab{Name: topic.name, Address: "?" + params.Encode(), Here: topic.id == p.Params.Get("topic")})
	}
	records, next, err := selected.read(v, p.Params.Get("after"), web.PageSize)
	lines := auditlog.Sentences(v, vocabulary, records)
	if other != "" {
		auditlog.KeepLinksIn(other, lines)
	}
	for _, line := range lines {
		when := v.Clock.Moment(line.At)
		when.Text = v.Clock.Stamp(line.At)
		p.Rows = append(p.Rows, auditRow{line, when})
	}
	if next != "" {
		p.Pager.Next = v.AddressWith("after", next)
	}
	return web.View{Template: "audit", Title: "Audit log", Section: "audit", Data: p}, err
}

package configfilestest_test

import (
	"strings"
	"testing"
)

// selectingFiles are a rule, a decoder, a schedule, a subscription and a report that name the group Alder/Quay.
var selectingFiles = map[string]string{
	"groups/quay.yaml":   "path: Alder/Quay\n",
	"groups/birch.yaml":  "path: Birch\n",
	"rules/low.yaml":     "name: low\nfilter: group:Quay\npath: /3/0/9\nlevels: [{severity: MAJOR, below: 10}]\n",
	"decoders/tank.yaml": "name: tank\nscript: tank.js\n",
	"decoders/tank.js":   "function decodeUplink() { return {data: {}}; }\n",
	"types/3303.yaml": "objectId: 3303\nversion: \"1.1\"\ndefinition: registry\n" +
		"mappings:\n  5701:\n    customActions:\n      - decoder: tank\n        filter: group:Quay\n",
	"schedules/read.yaml": "name: read\ncommand: read /3/0/9\nfilter: group:Quay\ncron: 30 2 29 2 *\n",
	"subscriptions/feed.yaml": "name: feed\nkinds: [events]\nselection: group:Quay\npaused: true\n" +
		"target: {type: webhook, url: \"http://127.0.0.1:32648/\", secret: \"${SUBSCRIPTION_FEED_SECRET}\"}\n",
	"reports/bill.yaml": "name: bill\ntype: consumption\nquery: series=W.use&unit=l&kind=total&q=group:Quay\n" +
		"to: [alder@example.com]\npaused: true\n",
}

func startWithSelections(t *testing.T) *user {
	u := startNode(t)
	u.dir = t.TempDir()
	u.env["SUBSCRIPTION_FEED_SECRET"] = secrets["SUBSCRIPTION_ERP_SECRET"]
	for file, text := range selectingFiles {
		u.write(file, text)
	}
	u.run(0, "apply DIR")
	u.run(0, "groups assign Alder/Quay meter-1")
	return u
}

func (u *user) expectExportedFilters(want string) {
	u.Helper()
	var all string
	for _, text := range u.with("", "").export() {
		all += text
	}
	if strings.Count(all, want+"\n") != 5 {
		u.Errorf("the export does not have %s five times:\n%s", want, all)
	}
}

func TestFilesKeepTheirGroups(t *testing.T) {
	t.Parallel()
	u := startWithSelections(t)
	u.run(0, "groups add Birch/Quay")
	u.run(0, "diff DIR")
	u.changesNothing(func() { u.run(0, "apply DIR") })

	u.edit("rules/low.yaml", "below: 10", "below: 20")
	u.edit("schedules/read.yaml", "30 2", "40 2")
	u.edit("reports/bill.yaml", "alder@", "office@")
	u.edit("types/3303.yaml", "    customActions", "    event: {type: read, text: Read}\n    customActions")
	for range 5 { // the task that records the groups' new names writes each of the five items once, and may cause a conflict
		status, _ := u.try("apply DIR")
		if status == 0 {
			break
		}
	}
	u.run(0, "apply DIR")
	u.run(0, "rules show low", "20")
	u.expectExportedFilters("group:Alder/Quay")

	copied := u.with("", "")
	copied.export()
	other := startNode(t)
	other.dir = copied.dir
	other.env["SUBSCRIPTION_FEED_SECRET"] = secrets["SUBSCRIPTION_ERP_SECRET"]
	other.edit("subscriptions/feed.yaml", "name: feed\n", "name: feed\npaused: true\n")
	other.edit("reports/bill.yaml", "name: bill\n", "name: bill\npaused: true\n")
	other.run(0, "apply DIR")
	other.expectExportedFilters("group:Alder/Quay")

	u.run(0, "groups rename Alder/Quay Docks")
	u.edit("groups/quay.yaml", "Quay", "Docks")
	u.run(0, "groups remove Birch/Quay")
	u.run(0, "diff DIR")
	u.expectExportedFilters("group:Docks")
}

func TestWarningsAboutSchedulesAndDecoders(t *testing.T) {
	t.Parallel()
	u := startWithSelections(t)
	u.edit("schedules/read.yaml", "filter: group:Quay", "group: /Birch")
	u.edit("types/3303.yaml", "group:Quay", "group:Birch")
	u.run(0, "apply DIR", "The schedule read loses 1 of its 1 device", "The schedule read selects no device",
		"The decoder in the mapping 3303/1.1/5701 loses 1 of its 1 device", "The decoder in the mapping 3303/1.1/5701 selects no device")
	u.run(0, "groups remove Birch", `The schedule read names the group "Birch"`, `The decoder in the mapping 3303/1.1/5701 names the group "Birch"`)
}

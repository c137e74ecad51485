package app_test

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/format"
	"dormouse/codec/platform"
	filterwords "dormouse/codec/words"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/internal/dataout/subscriptions"
	"dormouse/node/internal/devicedata/alarmrules"
	"dormouse/node/internal/front/preferences"
)

// mixedCluster is the tenant "mixed", which must exist, in a cluster that has nodes of a release and of this program.
type mixedCluster struct {
	t        *testing.T
	level    format.Level
	at       *mate // has this program
	new, old caller
	checks   []func() // for after the upgrade
}

// defineWhileMixed creates definitions through an upgraded node. Each must either mean the same on the nodes of
// the release, or be rejected. It returns the checks that must hold once the upgrade is finalized.
func defineWhileMixed(t *testing.T, level format.Level, upgraded, old *mate) (checks []func()) {
	m := &mixedCluster{t: t, level: level, at: upgraded, new: tenantAt(t, upgraded, "mixed"), old: tenantAt(t, old, "mixed")}
	m.queryInventory()
	if level >= format.Second {
		m.new.addFilterFleet(upgraded)
		m.searchAtBothNodes()
	}
	if level >= format.Third {
		m.defineCampaigns()
		m.defineWithLevel(format.Fourth, preferences.ViewsPath, `{"name":"Low","page":"devices","query":"q=battery%3C30"}`)
		m.defineWithLevel(format.Fourth, subscriptions.Path, `{"name":"hot","kinds":["measurements"],"filter":"heat.T gt 30","paused":true,`+
			`"target":{"type":"webhook","url":"`+upgraded.api.Base+`/unused"}}`)
	}
	if level >= format.Fourth {
		m.defineRuleAndRenameItsGroup()
	}
	return m.checks
}

// defineWithLevel posts a definition that needs a format level: now, or else after the upgrade.
func (m *mixedCluster) defineWithLevel(needs format.Level, path, body string) {
	m.t.Helper()
	if m.level >= needs {
		m.new.do(http.MethodPost, path, body)
		return
	}
	m.new.expectStatus(http.StatusConflict, http.MethodPost, path, body)
	m.checks = append(m.checks, func() { m.new.do(http.MethodPost, path, body) })
}

// queryInventory uses the suffix .date, which the first release does not know, on devices of all nodes.
func (m *mixedCluster) queryInventory() {
	const devices = 12
	for i := range devices {
		m.new.post(registrations, `{"endpointId":"dated%d","securityMode":"NO_SEC"}`, i)
	}
	query := "&query=" + url.QueryEscape("name eq 'dated*' and creationTime.date gt '2020-01-01T00:00:00Z'")
	if found := m.new.list(platform.ObjectsPath, query); len(found) != devices {
		m.t.Errorf("%s finds %d of %d devices", query, len(found), devices)
	}
	for i := range devices {
		m.new.do(http.MethodDelete, fmt.Sprint(registrations, "/dated", i), "")
	}
}

// searchAtBothNodes sends each sample term that the release knows through a node of each program.
func (m *mixedCluster) searchAtBothNodes() {
	for _, term := range sampleTerms(m.t) {
		if filterwords.RequiredLevel(term) > m.level || strings.HasPrefix(term, "node:") || strings.HasPrefix(term, "seen:>") { // those change by themselves
			continue
		}
		if got, want := m.new.search(term), m.old.search(term); got != want {
			m.t.Errorf("%s finds %s, and through a node of the release %s", term, got, want)
		}
	}
}

// defineCampaigns runs a campaign with a battery guard, which must spare the same devices on all nodes.
func (m *mixedCluster) defineCampaigns() {
	const plan = `{"targets":{"filter":"*"},"operationPrototype":{"c8y_Command":{"text":"read /3/0/0"}},"canary":{"devices":0},"waves":[],` +
		`"soak":"0s","watch":"0s","limits":{"startsPerMinute":6000},%s}`
	m.defineWithLevel(format.Fourth, campaign.Path, fmt.Sprintf(plan, `"requires":"-battery<30"`))
	m.defineWithLevel(format.Fifth, campaign.Path, fmt.Sprintf(plan, `"stop":{"early":true}`))

	path := campaign.Path + "/" + m.new.post(campaign.Path, plan, `"requires":"-battery:<30"`)
	m.new.post(path+"/start", "")
	m.old.await(path, `"succeeded":6,"failed":0,"skipped":6`)
	m.checks = append(m.checks, func() {
		stop := `"stop":{"percent":5,"least":3}`
		if m.level >= format.Fifth {
			stop = `"stop":{"percent":5,"least":3,"early":true}`
		}
		m.new.await(path, stop)
		wantText(m.t, string(m.new.do(http.MethodPost, campaign.Path, fmt.Sprintf(plan, `"name":"later"`))), `"early":true`)
	})
}

// defineRuleAndRenameItsGroup raises alarms on devices of all nodes. They must stay open through the rename
// of their group and the rest of the upgrade.
func (m *mixedCluster) defineRuleAndRenameItsGroup() {
	const devices = 6
	group := m.new.addGroup("Cold room")
	m.new.post(alarmrules.Path, "%s", strings.Replace(warmGroupRule, "Harbour", `\"Cold room\"`, 1))
	for i := range devices {
		d, id := m.new.addDevice(m.at, fmt.Sprint("freezer", i))
		m.new.post(platform.ObjectsPath+"/"+group+"/childAssets", `{"managedObject":{"id":"%v"}}`, id)
		sendValue(m.t, d, temperature, 30)
	}
	open := slices.Repeat([]string{"Rule_warm_0 CRITICAL ACTIVE"}, devices)
	m.old.awaitAlarms(open...)
	m.new.renameGroup(group, "Freezers")
	m.old.await(alarmrules.Path+"/warm", `"filter":"group:Freezers"`)
	m.checks = append(m.checks, func() { m.new.awaitAlarms(open...) })
}

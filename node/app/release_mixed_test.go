package app_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/api/preferences"
	"dormouse/node/app/apptest"
	"dormouse/node/service/alarmrules"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/dataout/subscriptions"
	"dormouse/node/service/schedules"
)

// mixedCluster is the tenant "mixed", which must exist, in a cluster that has nodes of a release and of this program.
type mixedCluster struct {
	t        *testing.T
	at       *mate // has this program
	new, old caller
	checks   []func() // for after the upgrade
}

// defineWhileMixed creates definitions through an upgraded node. Each must mean the same on the nodes of
// the release. It returns the checks that must hold once the upgrade is finalized.
func defineWhileMixed(t *testing.T, upgraded, old *mate) (checks []func()) {
	m := &mixedCluster{t: t, at: upgraded, new: tenantAt(t, upgraded, "mixed"), old: tenantAt(t, old, "mixed")}
	m.new.addFilterFleet(upgraded)
	m.searchAtBothNodes()
	m.defineCampaign()
	m.defineSchedule()
	m.new.do(http.MethodPost, preferences.ViewsPath, `{"name":"Low","page":"devices","query":"q=battery%3C30"}`)
	m.new.post(subscriptions.Path, `{"name":"hot","kinds":["measurements"],"filter":"heat.T gt 30","paused":true,`+
		`"target":{"type":"webhook","url":"%s/unused"}}`, upgraded.api.Base)
	m.defineRuleAndRenameItsGroup()
	return m.checks
}

// searchAtBothNodes sends each sample term through a node of each program. The results may differ only for a term
// that the upgraded node does not store before the upgrade is finalized.
func (m *mixedCluster) searchAtBothNodes() {
	for _, term := range sampleTerms(m.t) {
		if strings.HasPrefix(term, "node:") || strings.HasPrefix(term, "seen:>") { // those change by themselves
			continue
		}
		got, want := m.new.search(term), m.old.search(term)
		if got != want && m.new.acceptsInBulkOperation(term) {
			m.t.Errorf("%s finds %s, and through a node of the release %s", term, got, want)
		}
	}
}

// defineCampaign runs a campaign with a battery guard, which must spare the same devices on all nodes.
func (m *mixedCluster) defineCampaign() {
	const plan = `{"targets":{"filter":"*"},"operationPrototype":{"c8y_Command":{"text":"read /3/0/0"}},"canary":{"devices":0},"waves":[],` +
		`"soak":"0s","watch":"0s","limits":{"startsPerMinute":6000},"requires":"-battery:<30"}`
	path := rollout.Path + "/" + m.new.post(rollout.Path, plan)
	m.new.post(path+"/start", "")
	m.old.await(path, `"succeeded":6,"failed":0,"skipped":6`)
}

// defineSchedule starts a run of a new schedule through a node of the release. The run must keep its result.
func (m *mixedCluster) defineSchedule() {
	const result = `"successful":6,"failed":0`
	runs := schedules.RunsAddress("low")
	m.new.post(schedules.Path, `{"name":"low","command":"read /3/0/0","filter":"battery:<30","cron":"@yearly","paused":true}`)
	m.old.await(schedules.Path, `"name":"low"`)
	m.old.post(runs, "")
	m.new.await(runs, result)
	m.checks = append(m.checks, func() { m.old.await(runs, result) })
}

// defineRuleAndRenameItsGroup raises alarms on devices of all nodes. They must stay open through the rest
// of the upgrade, and through the rename of their group. If a node of the release coordinates that rename, it rewrites
// the rule's filter. An upgraded node rejects the rename until the upgrade is finalized.
func (m *mixedCluster) defineRuleAndRenameItsGroup() {
	const devices = 6
	group := m.new.addGroup("Cold room")
	m.new.post(alarmrules.Path, `{"name":"warm","filter":"group:\"Cold room\"","path":"/3303/*/5700","observe":false,"levels":[{"severity":"CRITICAL","above":15}]}`)
	for i := range devices {
		d, id := m.new.addDevice(m.at, fmt.Sprint("freezer", i))
		m.new.post(platform.ObjectsPath+"/"+group+"/childAssets", `{"managedObject":{"id":"%v"}}`, id)
		sendValue(m.t, d, temperature, 30)
	}
	open := slices.Repeat([]string{"Rule_warm_0 CRITICAL ACTIVE"}, devices)
	m.old.awaitAlarms(open...)
	r := must[apptest.Reply](m.t)(m.new.api.Do(http.MethodPut, platform.ObjectsPath+"/"+group, `{"name":"Freezers"}`))
	switch r.Status {
	case http.StatusOK:
		m.old.await(alarmrules.Path+"/warm", `"filter":"group:Freezers"`)
	case http.StatusConflict:
		m.old.await(platform.ObjectsPath+"/"+group, `"name":"Cold room"`)
	default:
		m.t.Errorf("renaming the group: %d %s", r.Status, r.Body)
	}
	m.checks = append(m.checks, func() {
		m.new.renameGroup(group, "Freezers")
		m.old.await(alarmrules.Path+"/warm", `"filter":"group:Freezers"`)
		m.new.awaitAlarms(open...)
	})
}

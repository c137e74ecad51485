package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/credentials"
	"dormouse/node/service/schedules"
)

const changedSelection = "put the devices into a group first"

func TestATokenDoesNotCoverSwappedDevices(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newPlanWorld(t)
	w.post(schedules.Path, `{"name":"night","command":"execute /3/0/4","filter":"*","cron":"@yearly"}`)
	requests := []plannedRequest{
		{method: "POST", path: platform.BulkOperationsPath, body: `{"filter":"-endpoint:none",` + rebootPrototype + "}"},
		{method: "POST", path: platform.BulkOperationsPath, body: `{"groupId":"` + w.street + `",` + rebootPrototype + "}"},
		{method: "POST", path: w.draft() + "/start"},
		{method: "POST", path: schedules.RunsAddress("night")},
		{method: "POST", path: schedules.Path, body: `{"name":"reset","command":"execute /3/0/5","filter":"*","cron":"@yearly"}`},
		{method: "POST", path: schedules.Path, body: `{"name":"write","command":"write /1/0/1 60","filter":"-endpoint:none","cron":"@yearly"}`},
		{method: "POST", path: api.CancelOperationsPath, body: `{"q":"group:Street"}`},
	}
	var tokens []string
	for _, r := range requests {
		_, plan := w.send(r, platform.PreviewHeader, "true")
		tokens = append(tokens, plan.Token)
	}
	export := plannedRequest{method: "GET", path: api.BulkPath + "?keys=true&filter=-endpoint:none"}
	_, plan := w.send(export, platform.ConfirmHeader, platform.OnlyExplicit)
	requests = append(requests, export)
	tokens = append(tokens, plan.Token)

	w.addB()
	w.do("DELETE", objectPath(w.a), "")
	for i, r := range requests {
		reply, plan := w.send(r, platform.ConfirmHeader, tokens[i])
		if !plan.IsChanged || plan.TargetCount != 1 || !strings.Contains(string(reply.Body), changedSelection) {
			t.Fatalf("%s with the token %q gets %d %s", r.path, tokens[i], reply.Status, reply.Body)
		}
		reply, _ = w.send(r, platform.ConfirmHeader, plan.Token)
		if reply.Status >= http.StatusMultipleChoices {
			t.Errorf("%s with the new token gets %d %s", r.path, reply.Status, reply.Body)
		}
	}
}

func TestAFormDoesNotCoverSwappedDevices(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newPlanWorld(t)
	pages := newFormFiller(t, w.node, "admin", apptest.AdminPassword)
	w.cli("devices add k1 securityMode=PSK_GENERATED")
	w.cli("devices add k3 securityMode=PSK_GENERATED")
	w.do("POST", credentials.RotatePath, `{"filter":"*"}`, platform.ConfirmHeader, "plain-bootstrap")
	w.cli("devices suspend k1")
	w.draft()
	forms := map[string]string{
		"/ui/bulk/new?q=*":                       "do=start&text=write+/1/0/1+60",
		"/ui/bulk/new?q=-endpoint:none":          "do=start&text=execute+/3/0/5",
		"/ui/firmware/campaigns/1/start":         "do=start&confirm=3",
		"/ui/operations/takeback?show=suspended": "do=confirm",
		"/ui/credentials/retire?q=*":             "do=confirm",
		"/ui/credentials/rotate?q=*":             "do=confirm",
	}
	posts := map[string]func(string) string{}
	for address := range forms {
		posts[address] = pages.openForLater(address)
	}
	const newCampaign = "/ui/firmware/campaigns/new?kind=command"
	const campaignFields = "operationPrototype=write+/1/0/1+60&targets.filter=*"
	campaign := pages.expect(newCampaign, pages.accept(newCampaign, pages.open(newCampaign), campaignFields+"&do=preview"), []string{"previewed"})
	const keep = "/ui/devices/keep?q=*&value/3/0/15=UTC&preview"
	kept := pages.open(keep, "previewed")
	read := pages.openForLater("/ui/bulk/new?q=*")

	w.cli("devices add k2 securityMode=PSK_GENERATED")
	w.do("POST", credentials.RotatePath, `{"endpointId":"k2"}`, platform.ConfirmHeader, "plain-bootstrap")
	w.cli("devices suspend k2")
	w.cli("devices remove k1")
	pages.expect(newCampaign, pages.accept(newCampaign, campaign, campaignFields+"&do=start"), []string{changedSelection})
	pages.expect(keep, pages.accept(keep, kept, "do=keep&path=/3/0/15&chosen=/3/0/15&value/3/0/15=UTC&keep=true"), []string{changedSelection})
	for address, fields := range forms {
		pages.expect(address, posts[address](fields), []string{changedSelection})
	}
	w.wantAnswer(http.StatusOK, "GET", platform.BulkOperationsPath, "", `"bulkOperations":[]`)
	w.wantAnswer(http.StatusOK, "GET", rollout.Path+"/1", "", string(rollout.Draft))
	w.expectStatus(http.StatusNotFound, "GET", rollout.Path+"/2", "")

	read("do=start&text=read+/3/0/9")
	w.wantAnswer(http.StatusOK, "GET", platform.BulkOperationsPath, "", "read /3/0/9")
}

func TestAnExclusionIsBoundToItsDevicesInAnyState(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newPlanWorld(t)
	for _, name := range []string{"b", "c", "d", "e"} {
		w.meter(name)
	}
	w.cli("groups assign Spared a b --create")
	campaign := w.draft()
	w.do("POST", campaign+"/start", `{}`)
	r := plannedRequest{method: "POST", path: campaign + "/exclude", body: `{"filter":"group:Spared"}`}
	awaitPlan := func(summary string) (token string) {
		check(t, apptest.Eventually(func() error { // the campaign works in the background
			reply, plan := w.send(r, platform.PreviewHeader, "true")
			token = plan.Token
			if !strings.Contains(plan.Summary, summary) || len(plan.Effects) > 0 {
				return fmt.Errorf("the plan is %s", reply.Body)
			}
			return nil
		}))
		return token
	}
	token := awaitPlan("2 of 5")
	w.cli("groups unassign Spared b")
	w.cli("groups assign Spared c")
	reply, plan := w.send(r, platform.ConfirmHeader, token)
	if !plan.IsChanged {
		t.Fatalf("after a swap, the token gets %d %s", reply.Status, reply.Body)
	}
	w.do("POST", campaign+"/exclude", `{"filter":"endpoint:a"}`)
	awaitPlan("1 of 4")
	w.do("POST", r.path, r.body, platform.ConfirmHeader, plan.Token)
}

func TestThePlanOfARotationCoversAllPages(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newPlanWorld(t)
	const devices = credentials.RotationPageSize + 2
	var file strings.Builder
	file.WriteString("endpoint id;securityMode\n")
	for i := range devices {
		fmt.Fprintf(&file, "k%d;PSK_GENERATED\n", i)
	}
	w.run(cli.Done, file.String(), "devices", "import", "-")
	var last []string // the keys that are not on the first page
	for _, entry := range w.list(platform.CredentialsPath, "&currentPage=2") {
		var c struct{ EndpointID string }
		check(t, json.Unmarshal(entry, &c))
		last = append(last, c.EndpointID)
	}
	w.cli("groups assign Keys --create --filter=-endpoint:" + last[0])
	r := plannedRequest{method: "POST", path: credentials.RotatePath, body: `{"filter":"group:Keys"}`}
	reply, shown := w.send(r, platform.PreviewHeader, "true")
	if shown.TargetCount != devices-1 {
		t.Errorf("the preview gets %d %.300s with %d targets", reply.Status, reply.Body, shown.TargetCount)
	}
	w.cli("groups assign Keys " + last[0])
	w.cli("groups unassign Keys " + last[1])
	reply, plan := w.send(r, platform.ConfirmHeader, shown.Token)
	if !plan.IsChanged {
		t.Errorf("after a swap on the second page, the token gets %d %.300s", reply.Status, reply.Body)
	}
}

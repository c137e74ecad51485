package app_test

import (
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

func TestATokenDoesNotCoverASelectionThatHasGrown(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newPlanWorld(t)
	w.post(schedules.Path, `{"name":"night","command":"execute /3/0/4","filter":"*","cron":"@yearly"}`)
	requests := []plannedRequest{
		{method: "POST", path: platform.BulkOperationsPath, body: `{"filter":"-endpoint:none",` + rebootPrototype + "}"},
		{method: "POST", path: platform.BulkOperationsPath, body: `{"groupId":"` + w.street + `",` + rebootPrototype + "}"},
		{method: "POST", path: w.draft() + "/start"},
		{method: "POST", path: schedules.RunsAddress("night")},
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
	for i, r := range requests {
		reply, plan := w.send(r, platform.ConfirmHeader, tokens[i])
		if !plan.IsChanged || plan.TargetCount != 2 {
			t.Fatalf("%s with the token %q gets %d %s", r.path, tokens[i], reply.Status, reply.Body)
		}
		reply, _ = w.send(r, platform.ConfirmHeader, plan.Token)
		if reply.Status >= http.StatusMultipleChoices {
			t.Errorf("%s with the new token gets %d %s", r.path, reply.Status, reply.Body)
		}
	}
}

func TestAFormDoesNotCoverASelectionThatHasGrown(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newPlanWorld(t)
	pages := newFormFiller(t, w.node, "admin", apptest.AdminPassword)
	w.cli("devices add k1 securityMode=PSK_GENERATED")
	w.draft()
	forms := map[string]string{
		"/ui/bulk/new?q=*":               "do=start&text=write+/1/0/1+60",
		"/ui/bulk/new?q=-endpoint:none":  "do=start&text=execute+/3/0/5",
		"/ui/firmware/campaigns/1/start": "do=start&confirm=2",
		"/ui/credentials/rotate?q=*":     "do=confirm",
	}
	posts := map[string]func(string) string{}
	for address := range forms {
		posts[address] = pages.openForLater(address)
	}
	w.cli("devices add k2 securityMode=PSK_GENERATED")
	for address, fields := range forms {
		pages.expect(address, posts[address](fields), []string{"the selection has grown from"})
	}
	w.wantAnswer(http.StatusOK, "GET", platform.BulkOperationsPath, "", `"bulkOperations":[]`)
	w.wantAnswer(http.StatusOK, "GET", rollout.Path+"/1", "", string(rollout.Draft))
}

func TestThePlanOfARotationCountsAllPages(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newPlanWorld(t)
	const devices = credentials.RotationPageSize + 1
	var file strings.Builder
	file.WriteString("endpoint id;securityMode\n")
	for i := range devices {
		fmt.Fprintf(&file, "k%d;PSK_GENERATED\n", i)
	}
	w.run(cli.Done, file.String(), "devices", "import", "-")
	reply, plan := w.send(plannedRequest{method: "POST", path: credentials.RotatePath, body: `{"filter":"*"}`}, platform.PreviewHeader, "true")
	if plan.TargetCount != devices || !strings.HasSuffix(plan.Token, fmt.Sprint("-", devices)) {
		t.Errorf("the preview gets %d %.300s with %d targets", reply.Status, reply.Body, plan.TargetCount)
	}
}

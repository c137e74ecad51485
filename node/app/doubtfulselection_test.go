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
	"dormouse/node/service/alarmrules"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/coverage"
	"dormouse/node/service/credentials"
)

const rebootPrototype = `"operationPrototype":{"c8y_Command":{"text":"execute /3/0/4"}}`

func TestDoubtfulSelectionsNeedAConfirmation(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	const code = coverage.UnmatchedExclusion
	draft := rollout.Path + "/" + d.post(rollout.Path, `{"targets":{"filter":"-hw:M20O"},`+rebootPrototype+`}`)
	for _, r := range [][3]string{
		{"POST", platform.BulkOperationsPath, `{"filter":"-North/Harbour",` + rebootPrototype + `}`},
		{"POST", draft + "/exclude", `{"filter":"Harbour"}`},
		{"POST", draft + "/start", `{}`},
		{"POST", api.CancelOperationsPath, `{"q":"-hw:M20O"}`},
		{"POST", credentials.RotatePath, `{"filter":"-hw:M20O"}`},
		{"POST", credentials.RetirePath, `{"filter":"-hw:M20O"}`},
		{"GET", platform.DevicesPath + "?forAction=true&q=-hw:M20O", ""},
	} {
		d.wantAnswer(http.StatusConflict, r[0], r[1], r[2], `"code":"`+code+`"`)
		d.do(r[0], r[1], r[2], platform.ConfirmHeader, code)
	}
	d.wantAnswer(http.StatusUnprocessableEntity, "POST", credentials.RotatePath, `{"filter":"sort:name"}`, "at least one condition")

	const advice = "hw:M20O” currently excludes no device.*--confirm " + code
	d.command(cli.Failed, "bulk run --yes --filter=-hw:M20O execute /3/0/4", advice)
	d.command(cli.Done, "bulk run --confirm "+code+" --include-unknown --filter=-hw:M20O execute /3/0/4", "Devices: 6")
	d.command(cli.Done, "bulk run --filter=-state:suspended execute /3/0/4", "Devices: 6")
	d.command(cli.Failed, "devices export --keys --filter=-hw:M20O", advice)
	d.command(cli.Done, "devices export --keys --filter=-hw:M20O --confirm "+code, "securityMode")

	f := newFormFiller(t, d.node, "admin", apptest.AdminPassword)
	const suspension = "/ui/bulk/change?kind=suspend&q=s1+-hw:M20O&includeUnknown=true"
	f.post("/ui/bulk/new?q=-hw:M20O&includeUnknown=true", "do=start&text=write+/1/0/1+3600", "Confirm this change")
	f.post("/ui/firmware/campaigns/1/exclude", "do=exclude&filter=hw:X", "Confirm this change")
	f.open(suspension, "the devices that you meant to spare")
	f.post(suspension, "do=change&plan=", "Suspend 1 device")
	d.wantAnswer(http.StatusOK, "GET", platform.DevicesPath+"?strict=true&q=state:suspended", "", `"total":0`)
	f.post(suspension, "do=change", "Suspended 1 device.")
	d.wantAnswer(http.StatusOK, "GET", platform.DevicesPath+"?strict=true&q=state:suspended", "", `"total":1`)
}

func TestReadsNeedNoConfirmationOfTheirSelection(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	d.command(cli.Done, "devices add n10", "")
	const read = `"operationPrototype":{"c8y_Command":{"text":"read /3/0/0\ndiscover /3"}}`
	d.command(cli.Done, "bulk run --include-unknown --filter=-fw:2.0 read /3/0/0", "excludes no device")
	d.command(cli.Done, "bulk run --filter=n1 discover /3", "Devices: 2")
	newFormFiller(t, d.node, "admin", apptest.AdminPassword).post("/ui/bulk/new?q=-fw:2.0&includeUnknown=true", "do=start&text=read+/3/0/0", "Saved with warnings")
	draft := rollout.Path + "/" + d.post(rollout.Path, `{"targets":{"filter":"-fw:2.0"},%s}`, read)
	d.do("POST", draft+"/exclude", `{"filter":"hw:X"}`)
	d.do("POST", draft+"/start", `{}`)

	const code = coverage.UnmatchedExclusion
	for _, operation := range []string{
		`{"c8y_Command":{"text":"read /3/0/0\nexecute /3/0/4"}}`,
		`{"c8y_Command":{"text":"read /3/0/0"},"c8y_Restart":{}}`,
	} {
		d.wantAnswer(http.StatusConflict, "POST", platform.BulkOperationsPath, `{"filter":"-fw:2.0","operationPrototype":`+operation+`}`, code)
	}
	d.wantAnswer(http.StatusConflict, "PUT", platform.BulkOperationsPath+"/1", `{`+rebootPrototype+`}`, code)
	d.wantAnswer(http.StatusConflict, "POST", platform.BulkOperationsPath, `{"failedParentId":1,`+rebootPrototype+`}`, code)
}

func TestActionsSelectByExactNames(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	d.command(cli.Done, "devices add n10", "")
	bulk := func(status int, filter, want string) {
		t.Helper()
		d.wantAnswer(status, "POST", platform.BulkOperationsPath, fmt.Sprintf(`{"filter":%q,`+rebootPrototype+`}`, filter), want)
	}
	d.command(cli.Done, "devices find endpoint:n1,s1", `^NAME.*\nn1 [^\n]*\ns1 [^\n]*\n$`)
	bulk(http.StatusCreated, "endpoint:n1,s1", `"filter"`)
	bulk(http.StatusUnprocessableEntity, "region:s1,n1", "not a valid condition")
	bulk(http.StatusConflict, "s1,n1", "such as “n10”")
	bulk(http.StatusCreated, "n1*", `"filter"`)

	d.post(alarmrules.Path, `{"name":"warm","filter":"endpoint:n10","path":"/3303/*/5700","observe":false,"levels":[{"severity":"MAJOR","above":15}]}`)
	d.command(cli.Done, "devices add n", "")
	d.command(cli.Done, "devices replace n10 n", "rule warm now also covers n\\.")
	d.command(cli.Done, "devices find line:n10 sort:name", `^NAME.*\nn [^\n]*\nn10 [^\n]*\n$`)

	d.command(cli.Done, "groups add South/Harbour", "")
	bulk(http.StatusCreated, "group:Harbour", `"filter"`)
	d.command(cli.Done, "groups assign South/Harbour s1", "")
	bulk(http.StatusConflict, "group:Harbour", coverage.AmbiguousName)
	bulk(http.StatusCreated, "group:North/Harbour", `"filter"`)
}

func TestPlanOfTheLargestTreeIsPreviewed(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	var groups []string
	for i := range 10_000 {
		groups = append(groups, fmt.Sprintf(`{"id":"%d","name":"%0100d"}`, i+1, i))
	}
	d.wantAnswer(http.StatusOK, "POST", api.EffectsPath, `{"groups":[`+strings.Join(groups, ",")+`]}`, "effects")
}

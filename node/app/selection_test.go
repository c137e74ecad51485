package app_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/service/alarmrules"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/groups"
	"dormouse/node/service/selections"
)

func TestSelectionsNeverWiden(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	expect := func(status int, method, path, body string) {
		t.Helper()
		if _, err := d.api.Expect(status, method, path, body); err != nil {
			t.Errorf("%s: %v", body, err)
		}
	}
	const read = `"operationPrototype":{"c8y_Command":{"text":"read /3/0/0"}}`
	bodies := map[string]string{
		platform.BulkOperationsPath: `{"filter":%q,` + read + `}`,
		rollout.Path:                `{"targets":{"filter":%q},` + read + `}`,
		api.CancelOperationsPath:    `{"q":%q}`,
		alarmrules.Path:             `{"name":"warm","filter":%q,"path":"/3303/*/5700","observe":false,"levels":[{"severity":"MAJOR","above":15}]}`,
	}
	for _, filter := range []string{"-group:Harbor", "-group:South/Harbour", "-groupid:7", "-district:Harbour", `-hw:"A B`} {
		for path, body := range bodies {
			expect(http.StatusUnprocessableEntity, "POST", path, fmt.Sprintf(body, filter))
		}
		expect(http.StatusUnprocessableEntity, "GET", platform.DevicesPath+"?strict=true&q="+url.QueryEscape(filter), "")
	}
	expect(http.StatusUnprocessableEntity, "POST", api.CancelOperationsPath, `{"q":"n1","q":"n"}`)

	const filter, rule = "n1,n2 -group:North/Harbour", alarmrules.Path + "/warm"
	create := func(path string) string { return path + "/" + d.post(path, bodies[path], filter) }
	d.await(create(platform.BulkOperationsPath), `"all":1}`)
	draft := create(rollout.Path)
	create(alarmrules.Path)
	d.command(cli.Done, "groups rename North Nord", "")
	d.await(rule, `-group:Harbour"`)
	d.post(draft+"/start", "")
	d.await(draft, `"counts":{"total":1,`)
	d.command(cli.Done, "groups move Harbour South", "")
	d.await(rule, `"status":{"devices":1,`)

	harbour := platform.ObjectsPath + "/" + d.harbour
	expect(http.StatusConflict, "DELETE", harbour, "")
	expect(http.StatusConflict, "PUT", harbour, `{"c8y_IsDeviceGroup":null}`)
	check(t, d.node.Selections().Renew(t.Context(), "", selections.AnyUse)) // so that the node's task does not collide with the edit
	d.do("PUT", rule, fmt.Sprintf(bodies[alarmrules.Path], "group:No*"))
	expect(http.StatusConflict, "PUT", harbour, `{"name":"Nowhere"}`)
	expect(http.StatusNoContent, "DELETE", harbour, "")
}

// wantAnswer requires a response with the given status that contains a text.
func (d *districts) wantAnswer(status int, method, path, body, text string) {
	d.t.Helper()
	if got, err := d.api.Expect(status, method, path, body, "Accept", "application/json"); err != nil || !strings.Contains(string(got.Body), text) {
		d.t.Errorf("%s %s %s: %v, %s; want %s", method, path, body, err, got.Body, text)
	}
}

func TestSelectionsWithoutEffectAreReported(t *testing.T) {
	t.Parallel()
	d := newDistricts(t)
	const (
		rejected = http.StatusUnprocessableEntity
		warning  = "hw:M20O” currently excludes no device."
		read     = `"operationPrototype":{"c8y_Command":{"text":"read /3/0/0"}}`
		bulk     = `{"filter":%q,` + read + `}`
		plan     = `{"targets":{"filter":%q},` + read + `}`
		rule     = `{"name":"warm","filter":"-hw:M20O","path":"/3303/*/5700","observe":false,"levels":[{"severity":"MAJOR","above":15}]}`
	)
	d.await(platform.DevicesPath+"?q=group:Harbour", `"total":1`)
	draft := rollout.Path + "/" + d.post(rollout.Path, plan, "*")
	for _, r := range []struct {
		status             int
		method, path, body string
	}{
		{http.StatusCreated, "POST", rollout.Path, plan},
		{http.StatusOK, "POST", rollout.Path + "/preview", plan},
		{http.StatusOK, "PUT", draft, `{"requires":%q}`},
	} {
		d.wantAnswer(r.status, r.method, r.path, fmt.Sprintf(r.body, "-hw:M20O"), warning)
	}
	d.wantAnswer(http.StatusOK, "GET", platform.DevicesPath+"?strict=true&q=-hw:M20O", "", warning)
	d.wantAnswer(http.StatusOK, "POST", alarmrules.PreviewPath, rule, warning)
	d.wantAnswer(http.StatusCreated, "POST", alarmrules.Path, rule, warning)
	f := newFormFiller(t, d.node, "admin", apptest.AdminPassword)
	f.open("/ui/bulk/new?q=-hw:M20O", warning)
	f.open("/ui/bulk/change?kind=remove&q=-hw:M20O", warning)
	f.open("/ui/devices/keep?q=-hw:M20O&includeUnknown=true&value/3/0/15=UTC&preview", warning)
	f.open("/ui/firmware/campaigns/1/start", warning)
	d.command(cli.Done, "devices export --filter=-hw:M20O", warning)
	d.command(cli.Done, "credentials status --filter=-hw:M20O", warning)

	forOneDevice := strings.NewReplacer(`"c8y_Command"`, `"deviceId":"7","c8y_Command"`)
	for path, body := range map[string]string{platform.BulkOperationsPath: bulk, rollout.Path: plan} {
		d.wantAnswer(rejected, "POST", path, strings.Replace(body, "%q", `"*","deviceIds":[]`, 1), "selects no device")
		d.wantAnswer(http.StatusCreated, "POST", path, strings.Replace(body, "%q", `"*","deviceIds":null`, 1), `"filter":"*"`)
		d.wantAnswer(rejected, "POST", path, forOneDevice.Replace(fmt.Sprintf(body, "*")), "must not have a deviceId")
	}
	d.wantAnswer(http.StatusCreated, "POST", platform.BulkOperationsPath, forOneDevice.Replace(`{"groupId":"`+d.north+`",`+read+`}`), "is ignored")
}

func TestNamesAndPathsAreLimitedOnEveryWayIn(t *testing.T) {
	t.Parallel()
	d := newDistricts(t)
	device := fmt.Sprint(platform.ObjectsPath, "/", d.awaitDevice("n1"))
	_, err := d.api.Expect(http.StatusUnprocessableEntity, "PUT", device, fmt.Sprintf(`{"name":"%01025d"}`, 0))
	check(t, err)
	deep := strings.TrimSpace(d.command(cli.Done, "groups add "+strings.Repeat("a/", 14)+"Deep", ""))
	_, err = d.api.Expect(http.StatusUnprocessableEntity, "POST", groups.TablePath, `{"parent":"`+deep+`","path":"b/c"}`)
	check(t, err)
	d.command(cli.Failed, "groups move North Deep", "more than 16 names")
	d.command(cli.Done, "groups move South Deep", "")

	children := func(id string) string { return platform.ObjectsPath + "/" + id + "/childAssets" }
	const group = `{"name":"g","c8y_IsDeviceGroup":{}}`
	asset := d.post(platform.ObjectsPath, `{"name":"asset"}`)
	d.do("POST", children(d.south), `{"managedObject":{"id":"`+asset+`"}}`)
	for _, r := range [][3]string{
		{"POST", children(deep), `{"managedObject":{"id":"` + d.north + `"}}`},
		{"POST", children(d.south), group},
		{"PUT", platform.ObjectsPath + "/" + asset, group},
	} {
		d.wantAnswer(http.StatusUnprocessableEntity, r[0], r[1], r[2], "more than 16 names")
	}
}

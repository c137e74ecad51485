package app_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/cli"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/internal/devicedata/alarmrules"
	"dormouse/node/internal/grouptable"
)

func TestSelectionsNeverWiden(t *testing.T) {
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
		platform.BulkOperationsPath:  `{"filter":%q,` + read + `}`,
		campaign.Path:                `{"targets":{"filter":%q},` + read + `}`,
		backend.CancelOperationsPath: `{"q":%q}`,
		alarmrules.Path:              `{"name":"warm","filter":%q,"path":"/3303/*/5700","observe":false,"levels":[{"severity":"MAJOR","above":15}]}`,
	}
	for _, filter := range []string{"-group:Harbor", "-group:South/Harbour", "-groupid:7", "-district:Harbour", `-hw:"A B`} {
		for path, body := range bodies {
			expect(http.StatusUnprocessableEntity, "POST", path, fmt.Sprintf(body, filter))
		}
		expect(http.StatusUnprocessableEntity, "GET", platform.DevicesPath+"?strict=true&q="+url.QueryEscape(filter), "")
	}
	expect(http.StatusUnprocessableEntity, "POST", backend.CancelOperationsPath, `{"q":"n1","q":"n"}`)

	const filter, rule = "n1,n2 -group:North/Harbour", alarmrules.Path + "/warm"
	create := func(path string) string { return path + "/" + d.post(path, bodies[path], filter) }
	d.await(create(platform.BulkOperationsPath), `"all":1}`)
	draft := create(campaign.Path)
	create(alarmrules.Path)
	d.command(cli.Done, "groups rename North Nord", "")
	d.await(rule, `-group:Nord/Harbour"`)
	d.post(draft+"/start", "")
	d.await(draft, `"counts":{"total":1,`)
	d.command(cli.Done, "groups move Harbour South", "")
	d.await(rule, "-groupid:"+d.harbour)

	harbour := platform.ObjectsPath + "/" + d.harbour
	expect(http.StatusConflict, "DELETE", harbour, "")
	expect(http.StatusConflict, "PUT", harbour, `{"c8y_IsDeviceGroup":null}`)
	d.do("PUT", rule, fmt.Sprintf(bodies[alarmrules.Path], "group:No*"))
	expect(http.StatusConflict, "PUT", harbour, `{"name":"Nowhere"}`)
	expect(http.StatusNoContent, "DELETE", harbour, "")
}

func TestNamesAndPathsAreLimitedOnEveryWayIn(t *testing.T) {
	t.Parallel()
	d := newDistricts(t)
	device := fmt.Sprint(platform.ObjectsPath, "/", d.awaitDevice("n1"))
	_, err := d.api.Expect(http.StatusUnprocessableEntity, "PUT", device, fmt.Sprintf(`{"name":"%01025d"}`, 0))
	check(t, err)
	deep := strings.TrimSpace(d.command(cli.Done, "groups add "+strings.Repeat("a/", 14)+"Deep", ""))
	_, err = d.api.Expect(http.StatusUnprocessableEntity, "POST", grouptable.Path, `{"parent":"`+deep+`","path":"b/c"}`)
	check(t, err)
	d.command(cli.Failed, "groups move North Deep", "more than 16 names")
	d.command(cli.Done, "groups move South Deep", "")
}

package configfilestest_test

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/cli"
	"dormouse/node/client"
	"dormouse/node/service/devicetypes"
	"dormouse/node/service/groups"
)

func TestCopyToAnEmptyServer(t *testing.T) {
	test, production := startNode(t), startNode(t)
	test.run(1, "diff DIR", "+path: North/Docks", "22 to create")
	test.run(0, "apply DIR", "22 created")
	test.changesNothing(func() { test.run(0, "apply DIR --prune", "22 unchanged") })
	exported := test.export()
	if text := fmt.Sprint(exported); strings.Contains(text, "hush") || strings.Contains(text, "paused") ||
		!strings.Contains(text, "group:/Docks") {
		t.Errorf("the export must have names, and neither secrets nor status: %s", text)
	}
	production.dir = t.TempDir()
	for file, text := range exported {
		if strings.HasPrefix(file, "subscriptions/") || strings.HasPrefix(file, "reports/") {
			text += "paused: true\n"
		}
		if strings.HasSuffix(file, ".yaml") {
			text = strings.ReplaceAll(text, "\n", " # a comment\n")
		}
		production.write(file, "\ufeff"+strings.ReplaceAll(text, "\n", "\r\n"))
	}
	production.run(0, "apply DIR", "22 created")
	production.changesNothing(func() { production.run(0, "apply DIR", "22 unchanged") })
	if again := production.export(); !maps.Equal(again, exported) {
		t.Errorf("the exports differ:\n%v\n%v", exported, again)
	}
	production.run(0, "rules show battery", "groupid:")
}

func TestFaultsAreFoundBeforeAnyChange(t *testing.T) {
	suite.Integration(t)
	u := startNode(t)
	for _, c := range []struct{ file, old, replacement, want string }{
		{"rules/battery.yaml", "hysteresis", "histeresis", ":8: histeresis"},
		{"rules/battery.yaml", "major", "grave", ":5: "},
		{"rules/battery.yaml", "below", "under", ":6: "},
		{"rules/battery.yaml", "    for", "\tfor", ":6: found a tab"},
		{"rules/battery.yaml", "/3/0/9", "/34000/0/9", ":3: "},
		{"rules/battery.yaml", "North", "Nowhere", ":2: "},
		{"rules/battery.yaml", "group:/Docks", "groupid:4711", ":2: filter: the ID 4711"},
		{"rules/copy.yaml", "", "\nname: battery", ":2: "},
		{"rule/a.yaml", "", "name: a", `:1: "rule" is not`},
		{"rules/a.yaml.txt", "", "name: a", ":1: the name"},
		{"groups/shared.yaml", "East", "North/Docks", ":2: sameAs"},
		{"decoders/valve.yaml", "30", "300", ":3: "},
		{"decoders/valve.yaml", "valve.js", "../../valve.js", ":2: script"},
		{"decoders/valve.js", "return {", "return {{", ":2: "},
		{"decoders/service.yaml", "${DECODER_SERVICE_SECRET}", "hush", ":4: secret"},
		{"decoders/service.yaml", "http:", "ftp:", ":2: "},
		{"types/valve.yaml", "decoder: valve", "decoder: other", ":7: "},
		{"types/valve.xml", `ID="2"`, `ID="x"`, ":7: "},
		{"types/temperature.yaml", "5700", "5", ":5: "},
		{"types/temperature.yaml", "1.1", "9.9", ":3: "},
		{"profiles/standard.yaml", "/3/0/15", "/33000/0/2", ":5: "},
		{"profiles/standard.yaml", "/1/0/6", "/1/0/1", ":4: "},
		{"profiles/standard.yaml", "name: \"", "\nname: \"\\t.\\t", ":2: "},
		{"subscriptions/erp.yaml", "Bearer ${TOKEN}", "[a, b]", ":11: "},
		{"subscriptions/erp.yaml", "events", "evens", ":2: "},
		{"subscriptions/erp.yaml", "paused: true", "paused: true: a", ":5: "},
		{"device-defaults.yaml", "tlv", "xml", ":2: "},
		{"post-operations.yaml", "write /1/0/3 60", "execute /3/0/4", ":2: "},
		{"post-operations.yaml", "${POST_OPERATIONS_WRITE_33000_0_2_SECRET1}", "hush", ":3: "},
		{"subscriptions/erp.yaml", "TOKEN", "UNSET", ":10: target.headers: the environment variable UNSET"},
		{"subscriptions/erp.yaml", "http:", "ftp:", ":8: "},
		{"subscriptions/erp.yaml", "10", "many", ":4: "},
		{"subscriptions/erp.yaml", " eq 'name:meter-1", "\u00a0eq 'name:meter-2", ":3: filter: the server has no device"},
		{"subscriptions/erp.yaml", "Bearer ", "Bearer\u00a0", ":11: target.headers.Authorization: contains a non-breaking space"},
		{"subscriptions/erp.yaml", "${TOKEN}", "hush", ":11: "},
		{"subscriptions/flow.yaml", "", "name: a\ntarget: {url: \"a\", secret: ${A}}", ":1: did not find expected"},
		{"reports/water.yaml", "example.com", "example.org", ":4: "},
		{"reports/water.yaml", "group:North", "group:Nowhere", ":3: "},
		{"retention/meter.yaml", "500", "0", ":3: "},
	} {
		u.resetFolder()
		u.edit(c.file, c.old, c.replacement)
		u.changesNothing(func() { u.run(1, "apply DIR", c.file+c.want) })
	}
	u.run(2, "diff DIR")
	u.run(2, "diff DIR/missing")
	u.resetFolder()
	u.with(cli.CAVariable, u.dir+"/missing").run(2, "diff DIR")
	for i := range 100 {
		u.write(fmt.Sprint("retention/", i, ".yaml"), fmt.Sprint("maximumAge: 900\ntype: t", i))
	}
	u.changesNothing(func() { u.run(1, "apply DIR", "limit of 100") })
}

func TestChangesConverge(t *testing.T) {
	suite.Integration(t)
	u := startNode(t)
	u.run(0, "apply DIR")
	for _, name := range slices.Sorted(maps.Keys(secrets)) {
		u.with(name, "").run(0, "diff DIR")
		if name != "SUBSCRIPTION_ERP_HEADERS" {
			u.env[name] += "more"
			u.run(1, "diff DIR", "A secret differs")
			u.run(0, "apply DIR", "1 changed")
		}
	}
	withoutSecret := u.with("SUBSCRIPTION_ERP_SECRET", "").with("POST_OPERATIONS_WRITE_33000_0_2_SECRET1", "")
	for _, c := range [][2]string{
		{"rules/battery.yaml", "hysteresis: 5"}, {"decoders/valve.yaml", "keepDays: 30"},
		{"decoders/service.yaml", "timeout: 500ms"}, {"decoders/service.yaml", "secret: ${DECODER_SERVICE_SECRET}"},
		{"types/temperature.yaml", "autoObserve: true"}, {"types/valve.xml", "with two lines"},
		{"types/device.yaml", "9:\n    measurement: {type: battery, series: battery.level, unit: \"%\"}"},
		{"profiles/standard.yaml", "- {path: /1/0/6, type: Boolean, value: true}"},
		{"device-defaults.yaml", "serializationFormat: tlv"}, {"post-operations.yaml", "- write /1/0/3 60"},
		{"subscriptions/erp.yaml", "rateLimit: 10"}, {"subscriptions/erp.yaml", "filter: deviceId eq 'name:meter-1'"},
		{"subscriptions/erp.yaml", "Authorization: Bearer ${TOKEN}"},
		{"reports/alarms.yaml", "every: day"}, {"reports/alarms.yaml", "query: group=North/Docks&severity=MAJOR"},
	} {
		u.edit(c[0], c[1], "")
		withoutSecret.run(0, "apply DIR --allow-data-loss", "0 created, 1 changed")
		u.run(0, "diff DIR --prune")
	}
	u.edit("subscriptions/erp.yaml", "paused: true", "")
	u.edit("reports/water.yaml", "paused: true", "")
	u.run(0, "diff DIR", "erp stays paused", "water stays paused")
	u.edit("reports/water.yaml", "", "paused: false\n")
	u.run(1, "diff DIR", "-paused: true")
	u.edit("types/valve.xml", `ID="1"`, `ID="11"`)
	u.edit("types/valve.yaml", "  1:", "  11:")
	u.run(2, "diff DIR", "rules/level.json:1: ")
	u.edit("groups/shared.yaml", "sameAs: North/Docks", "")
	u.run(2, "diff DIR", "is the same group as East/Docks")
}

func TestDataLossAndPruning(t *testing.T) {
	suite.Integration(t)
	u := startNode(t)
	u.run(0, "apply DIR")
	device := u.call("GET", "/identity/externalIds/c8y_Serial/meter-1", "")["managedObject"].(map[string]any)["id"]
	u.call("POST", "/event/events", fmt.Sprintf(`{"source":{"id":%q},"type":"a","text":"b","time":%q}`, device, time.Now().Format(time.RFC3339)))
	old := time.Now().AddDate(0, 0, -700).Format(time.RFC3339)
	u.call("POST", "/measurement/measurements", fmt.Sprintf(`{"source":{"id":%q},"type":"a","time":%q,"W":{"use":{"value":1}}}`, device, old))
	for _, c := range [][4]string{
		{"subscriptions/erp.yaml", "events, ", "", "unsent changes (1"},
		{"subscriptions/erp.yaml", " eq ", " ne ", "unsent changes (1"},
		{"decoders/valve.yaml", "30", "29", "29 instead of 30"},
		{"retention/measurements.yaml", "800", "699", "1 measurement from"},
		{"retention/new.yaml", "", "dataType: MEASUREMENT\ntype: a\nmaximumAge: 600", "1 measurement from"},
	} {
		u.resetFolder()
		u.edit(c[0], c[1], c[2])
		u.run(1, "diff DIR", "DATA LOSS", c[3])
		u.changesNothing(func() { u.run(1, "apply DIR", "--allow-data-loss") })
	}
	for _, line := range []string{
		"groups add A/Full", "groups assign Full meter-1", "groups add Scoped", "users add tech reader --group Scoped",
		"groups add Viewed", "groups add Named", "retention add MEASUREMENT 900",
	} {
		u.run(0, line)
	}
	u.call("POST", "/service/lwm2m-agent/preferences/views", `{"name":"a","page":"devices","query":"q=group:Viewed"}`)
	targeted := u.call("POST", groups.TablePath, `{"path":"Targeted"}`)["id"]
	u.call("POST", "/service/lwm2m-agent/campaigns", fmt.Sprintf(
		`{"name":"a","operationPrototype":{"c8y_Command":{"text":"read /3/0"}},"targets":{"groupId":%q}}`, targeted))
	u.dir = t.TempDir()
	u.run(1, "apply DIR --prune --allow-data-loss", "no configuration files")
	u.write("rules/a.yaml", "name: a\nfilter: group:named\npath: /33000/0/1\nfield: a\nlevels: [{severity: MINOR, above: 1}]")
	u.run(0, "apply DIR", "1 created, 0 changed, 0 removed")
	u.run(1, "apply DIR --prune", "remove the subscription erp", "would be kept for a shorter time, and 1 of them from")
	u.run(0, "apply DIR --prune --allow-data-loss", "it has devices", "a user's limit names it", "a saved view", "rule a reads it", "33000/1.0 uses it")
	u.edit("rules/a.yaml", "/33000/0/1", "/3/0/9")
	u.run(0, "apply DIR --prune --allow-data-loss")
	u.run(0, "diff DIR --prune")
	const want = "[groups/A-Full.yaml groups/A.yaml groups/Named.yaml groups/Scoped.yaml groups/Targeted.yaml groups/Viewed.yaml rules/a.yaml]"
	if got := fmt.Sprint(slices.Sorted(maps.Keys(u.export()))); got != want {
		t.Errorf("what remains is %s, want %s", got, want)
	}
}

// The proxy loses the response to every change, so each run is interrupted after one request that changes something.
func TestApplyCompletesAfterInterruptions(t *testing.T) {
	suite.Integration(t)
	u := startNode(t)
	address, err := url.Parse(u.env[cli.APIVariable])
	u.check(err)
	proxy := httputil.NewSingleHostReverseProxy(address)
	proxy.ModifyResponse = func(r *http.Response) error {
		if r.Request.Method != http.MethodGet && r.Request.URL.Path != api.ConfigCheckPath && r.Request.URL.Path != api.EffectsPath {
			r.StatusCode = http.StatusBadGateway
		}
		return nil
	}
	server := httptest.NewServer(proxy)
	defer server.Close()
	for range 30 {
		u.with(cli.APIVariable, server.URL).try("apply DIR")
	}
	u.run(0, "diff DIR --prune", "22 unchanged")
}

func TestExportIntoACheckout(t *testing.T) {
	suite.Integration(t)
	u := startNode(t)
	u.run(0, "apply DIR")
	u.write(".git/a.yaml", "kept")
	u.write("rules/README.md", "kept")
	before := u.files()
	if u.run(1, "export DIR", "--overwrite"); !maps.Equal(u.files(), before) {
		t.Error("the export has changed hand-written files")
	}
	u.run(0, "export DIR --overwrite")
	u.run(0, "types remove 3303")
	u.run(0, "export DIR", "3303-1.1.xml was removed")
	got, want := u.files(), u.export()
	if want[".git/a.yaml"], want["rules/README.md"] = "kept", "kept"; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestTenantsAndPermissions(t *testing.T) {
	suite.Integration(t)
	u := startNode(t)
	u.run(0, "apply DIR")
	u.run(0, "users add reader reader")
	u.run(0, "users add tech reader --group North")
	u.run(0, "tenants add acme --admin ann")
	u.run(0, "tenants quota acme requestsPerSecond=30")

	ann := u.with(cli.UserVariable, "acme/ann")
	if files := ann.export(); len(files) > 0 {
		t.Errorf("the export has inherited items: %v", files)
	}
	ann.write("types/a.yaml", "objectId: 33000\nversion: 1.0\nmappings: {1: {customActions: [{decoder: service}]}}")
	ann.run(0, "apply DIR --prune", "1 created, 0 changed, 0 removed")
	ann.run(0, "diff DIR --prune")
	u.check(os.Remove(u.dir + "/decoders/service.yaml"))
	u.run(0, "diff DIR --prune", "other tenants use it")

	u.dir = t.TempDir()
	u.write("groups/a.yaml", "path: New")
	u.run(1, "diff DIR --prune", "type 33000/1.0 has no file, but is kept because other tenants use it")
	u.with(cli.UserVariable, "management/tech").run(2, "diff DIR")
	reader := u.with(cli.UserVariable, "management/reader")
	reader.run(1, "diff DIR", "1 to create")
	reader.run(1, "apply DIR", "inventory:write", "nothing was changed")
	reader.run(1, "export DIR/new", "cannot read the server's")
	for _, kind := range []string{"decoders", "subscriptions", "post-operations"} {
		if _, err := reader.request("POST", api.ConfigCheckPath, `{"kind":"`+kind+`","name":"a","item":{}}`); client.StatusCode(err) != http.StatusForbidden {
			t.Errorf("a reader's check of %s: %v", kind, err)
		}
	}
}

func TestManyMappingsChangeTogether(t *testing.T) {
	suite.Integration(t)
	u := startNode(t)
	const valid = `{"objectId":3,"version":"1.1","resourceId":9,"mapping":{}}`
	for _, second := range []string{valid, `{"objectId":3,"version":"1.1","mapping":{}}`, `{"objectId":3,"version":"1.1","resourceId":999,"mapping":{}}`} {
		u.changesNothing(func() {
			if _, err := u.request("POST", devicetypes.MappingsPath, `{"mappings":[`+valid+","+second+"]}"); !strings.Contains(fmt.Sprint(err), "mappings[1]") {
				t.Errorf("%s: %v", second, err)
			}
		})
	}
	u.generate(250, "types") // more than one page, and more than one batch
	u.run(0, "apply DIR", "250 created")
	u.run(0, "diff DIR --prune", "250 unchanged")
}

// generate gives the user a folder with n items, which are spread evenly over the kinds.
func (u *user) generate(n int, kinds ...string) {
	const resource = `<Item ID="%d"><Name>Value</Name><Operations>R</Operations><Type>Float</Type></Item>`
	var resources string
	for id := range 10 {
		resources += fmt.Sprintf(resource, id)
	}
	templates := map[string]map[string]string{
		"groups":   {".yaml": "path: g@"},
		"rules":    {".yaml": "name: r@\nmeasure: silence\nlevels: [{severity: MAJOR, for: 2h}]"},
		"profiles": {".yaml": "name: p@\nvalues: [{path: /1/0/1, type: Integer, value: 60}]"},
		"decoders": {".yaml": "name: d@\nscript: @.js", ".js": "function decodeUplink(input) { return {data: {a: @}} }"},
		"types": {
			".yaml": "objectId: @\nversion: 1.0\ndefinition: @.xml\nmappings: {1: {event: {type: a, text: b}}, 2: {event: {type: c, text: d}}}",
			".xml":  "<LWM2M><Object><Name>T@</Name><ObjectID>@</ObjectID><Resources>" + resources + "</Resources></Object></LWM2M>",
		},
	}
	u.dir = u.TempDir()
	for i := range n {
		kind, number := kinds[i%len(kinds)], fmt.Sprint(33000+i)
		for extension, text := range templates[kind] {
			u.write(kind+"/"+number+extension, strings.ReplaceAll(text, "@", number))
		}
	}
}

// BenchmarkApply times the first apply of a folder to an empty tenant.
func BenchmarkApply(b *testing.B) {
	for _, kinds := range []string{"groups+rules+profiles+decoders+types", "groups", "types"} {
		for _, n := range []int{50, 500} {
			b.Run(fmt.Sprint(kinds, "/", n), func(b *testing.B) {
				u := startNode(b)
				u.generate(n, strings.Split(kinds, "+")...)
				for i := 0; b.Loop(); i++ {
					u.run(0, fmt.Sprint("tenants add tenant", i, " --admin ann"))
					u.with(cli.UserVariable, fmt.Sprint("tenant", i, "/ann")).run(0, "apply DIR", fmt.Sprint(n, " created"))
				}
			})
		}
	}
}

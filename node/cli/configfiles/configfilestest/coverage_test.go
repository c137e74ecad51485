package configfilestest_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/client"
	"dormouse/node/service/alarmrules"
	"dormouse/node/service/dataout/mail"
	"dormouse/node/service/dataout/subscriptions"
)

// selectingItems name devices in each way that a stored item can.
var selectingItems = map[string]string{
	"rules/by-group.yaml":      "name: by-group\nfilter: group:North\n" + lowBattery,
	"rules/by-type.yaml":       "name: by-type\nfilter: type:water\n" + lowBattery,
	"rules/by-name.yaml":       "name: by-name\nfilter: m00\n" + lowBattery,
	"reports/by-filter.yaml":   "name: by-filter\nquery: q=group:South type:water&" + monthlyUse,
	"reports/by-source.yaml":   "name: by-source\nquery: source=m01&" + monthlyUse,
	"subscriptions/by-id.yaml": "name: by-id\nfilter: deviceId eq 'name:m02'\nkinds: [alarms]\npaused: true\ntarget: {type: webhook, url: 'http://127.0.0.1:32648/'}\n",
	"subscriptions/partly.yaml": "name: partly\nfilter: severity eq 'MAJOR' or deviceId eq 'name:m02'\nkinds: [alarms]\npaused: true\n" +
		"target: {type: webhook, url: 'http://127.0.0.1:32648/'}\n",
	"retention/by-source.yaml": "source: m00\nmaximumAge: 3650\n",
}

const (
	lowBattery = "path: /3/0/9\nlevels: [{severity: MAJOR, below: {field: limits.low, default: 20}}]\n"
	monthlyUse = "series=W.use&unit=l&kind=total\ntype: consumption\npaused: true\nto: [billing@example.com]\n"
)

// startSelecting starts a node with four meters and selectingItems.
func startSelecting(t *testing.T) *user {
	u := startNode(t)
	u.dir = t.TempDir()
	u.write("meters.csv", "endpoint id;securityMode;type;PATH\nm00;NO_SEC;water;North\nm01;NO_SEC;water;South\nm02;NO_SEC;water;South\nm03;NO_SEC;;North\n")
	u.run(0, "devices import DIR/meters.csv")
	for file, text := range selectingItems {
		u.write(file, text)
	}
	u.run(0, "apply DIR")
	return u
}

func (u *user) listOf(path, field string) (items []map[string]any) {
	for _, item := range u.call("GET", path, "")[field].([]any) {
		items = append(items, item.(map[string]any))
	}
	return items
}

// find returns the endpoint names of the devices that match a filter, by their IDs.
func (u *user) find(filter string) map[string]string {
	found := map[string]string{}
	for _, d := range u.listOf(platform.DevicesPath+"?pageSize=200&q="+url.QueryEscape(filter), "devices") {
		found[d["id"].(string)] = d["endpoint"].(string)
	}
	return found
}

// covered works out the devices of each item from what the API shows, without the server's own comparison. The keys are
// the words by which a message names the item.
func (u *user) covered() map[string][]string {
	covered := map[string][]string{}
	all := u.find("")
	addNamed := func(item string, text any) {
		for _, id := range regexp.MustCompile(`\d+`).FindAllString(fmt.Sprint(text), -1) {
			if item == "retention rule" {
				covered[item] = append(covered[item], all[id])
			} else {
				covered[item] = slices.AppendSeq(covered[item], maps.Values(u.find("line:"+id)))
			}
		}
	}
	for _, rule := range u.listOf(alarmrules.Path, "alarmRules") {
		filter := strings.Replace(rule["filter"].(string), "m00", "line:m00", 1) // a rule follows replacements
		covered[fmt.Sprint("alarm rule ", rule["name"])] = slices.Collect(maps.Values(u.find(filter)))
	}
	for _, report := range u.listOf(mail.ReportsPath, "reports") {
		item := fmt.Sprint("report ", report["name"])
		query, _ := url.ParseQuery(report["query"].(string))
		addNamed(item, query.Get("source"))
		if query.Has("q") {
			covered[item] = slices.Collect(maps.Values(u.find(query.Get("q"))))
		}
	}
	for _, s := range u.listOf(subscriptions.Path, "subscriptions") {
		addNamed(fmt.Sprint("subscription ", s["name"]), s["filter"])
	}
	for _, rule := range u.listOf(platform.RetentionPath+"?pageSize=100", platform.RetentionList) {
		addNamed("retention rule", rule["source"])
	}
	return covered
}

// Whenever an item stops covering a device or its successor, the command has said so.
func TestNoItemLosesADeviceSilently(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	r := seedtest.Rand(t)
	u := startSelecting(t)
	u.export()
	exports := []string{u.dir}
	inService := []string{"m00", "m01", "m02", "m03"}
	for step := 4; step < 44; step++ {
		successors := map[string]string{}
		var line string
		switch r.IntN(6) {
		case 0, 1:
			place := r.IntN(len(inService))
			spare := fmt.Sprintf("m%02d", step)
			u.run(0, "devices add "+spare+pick(r, "", "", " type=gas"))
			line = "devices replace " + inService[place] + " " + spare
			successors[inService[place]] = spare
			inService[place] = spare
		case 2:
			line = "groups rename " + pick(r, "North", "South", "East") + " " + pick(r, "North", "South", "East", "West")
		case 3:
			line = "apply " + pick(r, exports...) + pick(r, "", " --prune", " --prune --allow-data-loss")
		case 4:
			u.write("type.csv", "endpoint id;type\n"+pick(r, inService...)+";"+pick(r, "water", "gas")+"\n")
			line = "devices import --update DIR/type.csv"
		case 5:
			u.export()
			exports = append(exports, u.dir)
			continue
		}
		before := u.covered()
		_, output := u.try(line)
		after := u.covered()
		for item, devices := range before {
			isLost := func(name string) bool {
				return !slices.Contains(after[item], name) || !slices.Contains(after[item], cmp.Or(successors[name], name))
			}
			isTold := strings.Contains(output, "warning: The "+item) || strings.Contains(output, "removed "+item)
			if slices.ContainsFunc(devices, isLost) && !isTold {
				t.Fatalf("after %q, the %s has %v instead of %v, but the output is:\n%s", line, item, after[item], devices, output)
			}
		}
	}
}

func pick(r *rand.Rand, choices ...string) string { return choices[r.IntN(len(choices))] }

func TestReplacementTakesThePlaceOfTheOldDevice(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	u := startSelecting(t)
	u.export()
	for _, spare := range []string{"s0", "s1", "s2", "t1", "t10"} {
		u.run(0, "devices add "+spare)
	}
	for id := range u.find("m00") {
		u.call("PUT", platform.ObjectsPath+"/"+id, `{"limits":{"low":35,"other":1}}`)
		u.call("POST", platform.MeasurementsPath, fmt.Sprintf(`{"source":{"id":%q},"time":%q,"type":"water","W":{"use":{"value":500,"unit":"l"}}}`,
			id, time.Now().Add(-time.Hour).Format(time.RFC3339)))
	}
	u.run(2, "devices replace m00 s0 --old-reading 5,1", "not a valid reading")
	u.run(0, "devices replace m00 s0 --old-reading 00512.5 --new-reading 7", "rule by-name now also covers s0", "was copied for s0")
	u.run(0, "devices replace m00 s0 --old-reading 513", "already has the reading 512.5 l")
	u.run(0, "measurements export --group North --filter s0", "s0", "7")
	const total = "consumption --series W.use --unit l --kind total --since 2d --filter "
	u.run(0, total+"state:suspended", "unpaired")
	_, both := u.try(total + "type:water")
	if strings.Contains(both, "unpaired") || !strings.Contains(both, "installed") {
		t.Errorf("the consumption of both meters is\n%s", both)
	}
	spare := u.call("GET", platform.ObjectsPath+"/"+slices.Collect(maps.Keys(u.find("s0")))[0], "")
	if fmt.Sprint(spare["limits"]) != "map[low:35]" || spare["type"] != "water" {
		t.Errorf("the new device is %v", spare)
	}
	u.run(0, "devices replace m01 s1", "report by-source now also covers s1")
	u.run(0, "devices replace m02 s2", "subscription by-id now also covers s2", "subscription partly now also covers s2")
	u.run(1, "diff DIR --prune", "DATA LOSS: 1 measurement would be kept for a shorter time")

	u.run(0, "devices undo-replace m00", "rule by-type loses s0", "rule by-name loses s0", "delete the measurement")
	if len(u.find("s0 type:water")) > 0 || len(u.covered()["retention rule"]) != 2 {
		t.Errorf("after the undo, the items cover %v", u.covered())
	}
	u.run(0, "devices replace m00 t1", "rule by-name now also covers t1")
}

func TestChangesNameTheirEffects(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	u := startSelecting(t)
	u.write("retention/all.yaml", "maximumAge: 400\n")
	u.write("retention/short.yaml", "dataType: ALARM\nmaximumAge: 9\ntype: a*\n")
	u.write("rules/typo.yaml", "name: typo\nfilter: -North/Hospital\n"+lowBattery)
	u.write("rules/none.yaml", "name: none\nfilter: type:watre\n"+lowBattery)
	u.run(1, "diff DIR", "only to the exact name", "warning: The alarm rule typo: ", "rule none selects no device")
	u.run(0, "retention add MEASUREMENT 30")
	u.run(0, "retention add MEASUREMENT 60", "has no effect")
	u.run(0, "groups unassign North m03", "rule by-group loses 1 device")
	u.write("types.csv", "endpoint id;type\nm00;gas\nm03;water\n")
	u.run(0, "devices import --update DIR/types.csv", "rule by-type loses 1 device")
	u.run(0, "groups remove South", `report by-filter names the group "South", so it stops`)
	u.run(0, "devices remove m01", "report by-source loses 1 device")

	u.export()
	_, totals := u.try("groups add Totals")
	_, tonight := u.try("groups add Tonight")
	u.call("POST", "/event/events", fmt.Sprintf(`{"source":{"id":%q},"time":%q,"type":"note","text":"Note"}`, strings.TrimSpace(totals), time.Now().Format(time.RFC3339)))
	u.call("POST", platform.BulkOperationsPath, fmt.Sprintf(`{"groupId":%q,"startDate":%q,"operationPrototype":{"c8y_Restart":{}}}`,
		strings.TrimSpace(tonight), time.Now().Add(time.Hour).Format(time.RFC3339)))
	u.run(1, "apply DIR --prune", "to remove the group Totals, add --allow-data-loss", "a bulk operation names it")
}

func TestFilesMeanWhatTheySay(t *testing.T) {
	t.Parallel()
	u := startNode(t)
	for file, c := range map[string]struct{ text, want string }{
		"rules/tag.yaml":    {"name: tag\nfilter: ! group:North\n" + lowBattery, "begins with ! must be in quotes"},
		"rules/large.yaml":  {"levels: [" + strings.Repeat("a,", 1<<20) + "]", "larger than the limit"},
		"groups/deep.yaml":  {"path: " + strings.Repeat("a/", 200_000), "must have at most"},
		"profiles/apn.yaml": {"name: apn\nvalues: [{path: /11/0/1, type: String, value: '${APN}'}]", "is taken literally"},
	} {
		u.dir = t.TempDir()
		u.write(file, c.text)
		if _, output := u.try("diff DIR"); !strings.Contains(output, c.want) {
			t.Errorf("%s: %.300s", file, output)
		}
	}
	u.dir = t.TempDir()
	u.write("post-operations.yaml", "commands: [read /3/0/9]\n")
	u.write("groups/a.yaml", "path: Hauptstraße\n")
	u.write("groups/b.yaml", "path: Hauptstrasse\n")
	u.run(0, "apply DIR")
	u.run(0, "post-operations clear")
	u.run(0, "apply DIR", "created post-operations")
	if _, collides := u.export()["groups/Hauptstrasse.yaml"]; collides {
		t.Error("two groups have the same file on a Mac")
	}
}

func TestDevicesThatLeaveNameTheirEffects(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	u := startSelecting(t)
	u.write("gone.csv", "endpoint id\nm01\n")
	u.run(0, "devices remove-all DIR/gone.csv", "report by-source loses 1 device")
	u.call("POST", "/tenant/tenants", `{"id":"other","company":"Other"}`)
	u.run(0, "retention add EVENT 3650")
	old := time.Now().AddDate(0, 0, -500).Format(time.RFC3339)
	for id := range u.find("m03") {
		u.call("POST", "/event/events", fmt.Sprintf(`{"source":{"id":%q},"time":%q,"type":"note","text":"Note"}`, id, old))
	}
	u.run(1, "devices move m03 other", "1 event from between", "--confirm expire-data")
	u.run(0, "devices move m03 other --confirm expire-data")
}

func TestInventoryRoutesNameTheirEffects(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	u := startSelecting(t)
	u.write("rules/listed.yaml", "name: listed\nfilter: m00,m0l\n"+lowBattery)
	u.write("rules/others.yaml", "name: others\nfilter: -group:North\n"+lowBattery)
	u.run(0, "apply DIR", `rule listed lists "m0l", which matches no device`)
	u.run(0, "devices export --filter=-type:watre", "excludes no device")

	id := map[string]string{}
	for _, m := range u.listOf(platform.ObjectsPath+"?pageSize=100", "managedObjects") {
		id[fmt.Sprint(m["name"])] = fmt.Sprint(m["id"])
	}
	api, err := client.New(client.Config{URL: u.env[cli.APIVariable], User: u.env[cli.UserVariable], Password: apptest.AdminPassword})
	u.check(err)
	for _, c := range []struct{ method, path, body, want string }{
		{"DELETE", id["North"] + "/childAssets/" + id["m03"], "", "rule by-group loses 1 device"},
		{"POST", id["North"] + "/childAssets", `{"managedObject":{"id":"` + id["m03"] + `"}}`, "rule others loses 1 device"},
		{"DELETE", id["South"], "", "The report by-filter names the group"},
	} {
		response, err := api.Send(t.Context(), c.method, platform.ObjectsPath+"/"+c.path, nil, strings.NewReader(c.body))
		u.check(err)
		u.check(response.Body.Close())
		if got := fmt.Sprint(response.Header["Warning"]); !strings.Contains(got, c.want) {
			t.Errorf("%s %s warns %s, want %q", c.method, c.path, got, c.want)
		}
	}
}

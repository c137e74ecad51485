package app_test

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/ui"
)

const (
	// queriedDevices is chosen so that one call for each record on another node exceeds mostCallsOfAQuery.
	queriedDevices    = 120
	mostCallsOfAQuery = 8 * shardsOfATrio
)

// extraCalls raises the limit for the overview and for the first page of a device, which consist of many queries.
var extraCalls = map[string]int{
	ui.Root: mostCallsOfAQuery / 2,

	"/ui/people/audit": mostCallsOfAQuery, // it looks up a name for each entry of one page, on whichever node that is

	// An export streams the whole history of one device after another.
	"/measurement/measurements/export?q=*":               3 * queriedDevices,
	"/measurement/measurements/export?filter=*":          3 * queriedDevices,
	"/measurement/measurements/export?group={group}":     3 * queriedDevices,
	"/measurement/measurements/export?group={groupName}": 3 * queriedDevices,

	"/ui/devices/{device}": mostCallsOfAQuery, "/ui/e/{endpoint}": mostCallsOfAQuery, "/ui/find?q={endpoint}": mostCallsOfAQuery,
}

// countedQueries are measured in addition to every GET route, every page, and the requests of scopeFixtures.
var countedQueries = []string{
	"/devicecontrol/operations?fragmentType=c8y_Restart", "/devicecontrol/operations?status=PENDING",
	"/devicecontrol/operations?agentId={agent}", "/devicecontrol/operations?bulkOperationId=1",
	"/inventory/managedObjects?onlyRoots=true", "/inventory/managedObjects/{agent}/childDevices",
	"/alarm/alarms?source={agent}&withSourceDevices=true", "/measurement/measurements?revert=true", "/measurement/measurements?format=csv",
	"/inventory/managedObjects?query=bygroupid(1)", "~/campaigns/2/devices", "~/campaigns/2/devices?format=csv", "/ui/bulk/2", "/ui/devices/{agent}/end-devices",
}

// addQueriedRecords adds many records of each kind. The devices are in Ann's scope, and are children of one agent.
func (p *proof) addQueriedRecords() {
	p.own["agent"] = p.id["g"]
	p.do(http.StatusCreated, "POST", "/tenant/tenants", `{"id":"acme"}`)
	for i := range queriedDevices {
		name := fmt.Sprint("meter-", i)
		id := p.register(name, fmt.Sprint("Southland/North/Street ", i/3))
		p.do(http.StatusCreated, "POST", objectPath(p.id["g"])+"/childDevices", `{"managedObject":{"id":"`+id+`"}}`)
		p.create(platform.OperationsPath, `{"deviceId":"`+id+`","c8y_Command":{"text":"read /3"}}`)
		p.create(platform.AlarmsPath, reportOf(id, devicetype.NoMappingFound+"/3303/0/5700", `"severity":"MAJOR","text":"No mapping"`))
		p.create(platform.EventsPath, reportOf(id, "Visit", `"text":"Visit"`))
		p.create(platform.MeasurementsPath, reportOf(id, "water", `"W":{"use":{"value":7,"unit":"l"}}`))
		check(p.t, p.admin.Provision("key-"+name, name, []byte(name+"-q7Zp2Lx9Vb4Ke")))
		must[apptest.Reply](p.t)(p.admin.Expect(http.StatusCreated, "POST", registrations,
			`{"endpointId":"acme-`+name+`","securityMode":"NO_SEC"}`, "X-Dormouse-Tenant", "acme"))
		if i%3 == 0 {
			firmware := p.create(platform.ObjectsPath, `{"name":"firmware","type":"c8y_Firmware"}`)
			p.create(objectPath(firmware)+"/childAdditions", `{"type":"c8y_FirmwareBinary","c8y_Firmware":{"version":"1"}}`)
			p.do(http.StatusCreated, "POST", platform.RetentionPath, `{"maximumAge":30,"source":"`+id+`"}`)
		}
	}
	p.do(http.StatusCreated, "POST", platform.BulkOperationsPath, `{"filter":"meter","creationRamp":0.001,"operationPrototype":{"c8y_Restart":{}}}`)
	typed(p.t, p.nodes[0])(cli.Done, strings.Replace(hastyPlan, "devices: 2", "devices: 100", 1), "campaigns", "create", "-", "--command", "execute /3/0/4", "--filter", "meter", "--start")
	for _, list := range []string{platform.OperationsPath + "?bulkOperationId=1&", agentRoot + "/campaigns/2/devices?"} {
		check(p.t, apptest.Eventually(func() error {
			if n := strings.Count(p.do(http.StatusOK, "GET", list+"pageSize=500", ""), `"meter-`); n < queriedDevices {
				return fmt.Errorf("%s has only %d devices", list, n)
			}
			return nil
		}))
	}
}

// queries returns the addresses of all routes and pages that read something, except for endless streams.
func (p *proof) queries() []string {
	all := slices.Clone(countedQueries)
	for _, r := range p.routes() {
		if r.method != "GET" || strings.Contains(r.path, "stream") || strings.Contains(r.path, "/debug/") || strings.Contains(r.path, "backup") {
			continue
		}
		all = append(all, scopeFixtures[r.ID]...)
		for _, id := range []string{"1", "{group}", "{agent}"} {
			all = append(all, wildcards.ReplaceAllString(strings.ReplaceAll(r.path, "{tenant}", "management"), id))
		}
	}
	for _, pattern := range append(ui.Patterns(), pagesWithQueries...) {
		all = append(all, pageExample(pattern))
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// TestQueriesCallEachShardOnlyAFewTimes counts the calls between nodes for every route and page. It takes these from the
// running node, so it also covers new ones. A list of a new kind of record needs data in addQueriedRecords.
func TestQueriesCallEachShardOnlyAFewTimes(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	nodes := transportTrio(t, app.Options{})
	p, n := newProof(t, nodes), nodes[0]
	p.addQueriedRecords()
	callsSoFar := func() (sum int) {
		for _, n := range nodes {
			sum += n.CallsToOtherNodes()
		}
		return sum
	}
	both := platform.AlarmsPath + "/count?sources=" + strings.Join([]string{p.id["n1"], p.id["s1"], p.id["n1"]}, ",")
	if got := strings.TrimSpace(p.do(http.StatusOK, "GET", both+"&type=north_Leak,south_Leak", "")); got != "2" {
		t.Errorf("two sources have %s alarms", got)
	}
	queries := p.queries()
	for _, user := range []struct {
		tenant  string
		api     *apptest.API
		browser *http.Client
		least   int // of the queries must succeed
	}{
		{"management", p.admin, signInToPages(t, n, "admin", apptest.AdminPassword), 200},
		{"management", p.ann, signInToPages(t, n, "ann", annsWord), 100},
		{"acme", p.admin, nil, 50},
	} {
		if testing.Short() && user.api != p.ann { // the limited user's queries take the most paths
			continue
		}
		var before int
		get := func(address string) (status int) {
			if strings.HasPrefix(address, ui.Root) && user.browser != nil {
				r := must[*http.Response](t)(user.browser.Get(n.api.Base + address))
				defer r.Body.Close()
				must[int64](t)(io.Copy(io.Discard, r.Body))
				return r.StatusCode
			}
			separator := "?"
			if strings.Contains(address, "?") {
				separator = "&"
			}
			for _, paging := range []string{"pageSize=500&withTotalPages=true", "pageSize=500", ""} { // the first that the route accepts
				before = callsSoFar()
				status = must[apptest.Reply](t)(user.api.Do("GET", address+separator+paging, "", "X-Dormouse-Tenant", user.tenant)).Status
				if status != http.StatusBadRequest && status != http.StatusUnprocessableEntity {
					break
				}
			}
			return status
		}
		succeeded := 0
		for _, query := range queries {
			if strings.HasPrefix(query, ui.Root) && user.browser == nil {
				continue
			}
			most := mostCallsOfAQuery + extraCalls[query]
			var status, calls int
			for try := 0; try == 0 || try < 5 && calls > most; try++ { // background work also makes calls
				before = callsSoFar()
				status = get(p.own.fill(query))
				calls = callsSoFar() - before
			}
			mustSucceed := user.api == p.admin && user.browser != nil && slices.Contains(countedQueries, query)
			if status == http.StatusOK {
				succeeded++
			}
			if calls > most || status == http.StatusInternalServerError || mustSucceed && status != http.StatusOK {
				t.Errorf("%s for %s in %s: status %d after %d calls", query, user.api.User, user.tenant, status, calls)
			}
		}
		if t.Logf("%d of %d queries succeed for %s in %s", succeeded, len(queries), user.api.User, user.tenant); succeeded < user.least {
			t.Errorf("fewer than %d queries succeed", user.least)
		}
	}
}

package app_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/admin"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// scopeFixtures holds the requests with which the proof tests each filtered route, by the route's operationId.
// A request is "PATH" or "PATH BODY", and ~ stands for /service/lwm2m-agent. A request with placeholders is sent
// with own, foreign and nonexistent values; see proofValues. A request without any must not reveal foreign data,
// and its counts must not change when foreign devices are added.
var scopeFixtures = map[string][]string{
	"findDevices": {
		"~/devices?withGroups=true&values=/3/0/3", "~/devices?q=sort:group", "~/devices?q={endpoint}",
		"~/devices?q=group:{groupName}", "~/devices?q=-group:{groupName}", "~/devices?q=groupid:{group}", "~/devices?q=group:S*",
		"~/devices?withAttributes=true&q=sort:attr.street", "~/devices?q=attr.street:{groupName}*",
	},
	"countDevices":        {"~/devices/count", "~/devices/count?q=group:{groupName}"},
	"rankTraffic":         {"~/devices/traffic", "~/devices/traffic?q=group:{groupName}"},
	"mapDevices":          {"~/devices/map?pageSize=50", "~/devices/map?q=group:{groupName}"},
	"findResources":       {"~/devices/resources", "~/devices/resources?q={endpoint}"},
	"listSeriesOfDevices": {"~/devices/supportedSeries", "~/devices/supportedSeries?q={endpoint}"},
	"chartDevices": {
		"~/devices/measurements?series=W.use&RANGE", "~/devices/measurements?series=W.use&RANGE&format=csv", "~/devices/measurements?series=W.use&RANGE&q={endpoint}",
	},
	"listDeviceGroups":      {"~/groups", "~/groups?depth=all", "~/groups?parent={group}", "~/groups?parent={group}&withDigest=true"},
	"getConsumption":        consumptionRequests("~/consumption"),
	"exportConsumption":     consumptionRequests("~/consumption/export"),
	"listConsumptionSeries": {"~/consumption/series", "~/consumption/series?source={device}", "~/consumption/series?q=groupid:{group}"},
	"listManagedObjects": {
		"/inventory/managedObjects?pageSize=100&withTotalElements=true&withParents=true&withChildren=true&withChildrenCount=true",
		"/inventory/managedObjects?pageSize=100&withTotalElements=true&query=$filter=(name+eq+'*')+$orderby=name",
		"/inventory/managedObjects?text=s", "/inventory/managedObjects?ids={device},{group}",
		"/inventory/managedObjects?query=bygroupid({group})", "/inventory/managedObjects?query=isinhierarchyof({group})",
		"/inventory/managedObjects?childAssetId={device}", "/inventory/managedObjects?childDeviceId={endDevice}",
	},
	"countManagedObjects": {"/inventory/managedObjects/count", "/inventory/managedObjects/count?query=bygroupid({group})"},
	"getManagedObject": {
		"/inventory/managedObjects/{device}?withParents=true", "/inventory/managedObjects/{group}?withParents=true&withChildrenCount=true",
		"/inventory/managedObjects/{gateway}?withChildrenCount=true", "/inventory/managedObjects/{shared}?withParents=true",
	},
	"updateManagedObject": {
		`/inventory/managedObjects/{device} {"c8y_Position":{"lat":53.6,"lng":10}}`,
		`/inventory/managedObjects/{device} {"dormouse_Attributes":{"street":"north lane"}}`,
	},
	"listChildAssets":     {"/inventory/managedObjects/{group}/childAssets?withTotalElements=true", "/inventory/managedObjects/{group}/childAssets?text=n"},
	"listChildDevices":    {"/inventory/managedObjects/{gateway}/childDevices", "/inventory/managedObjects/{gateway}/childDevices?text=s"},
	"listChildAdditions":  {"/inventory/managedObjects/{device}/childAdditions"},
	"listAssetParents":    {"/inventory/managedObjects/{shared}/assetParents", "/inventory/managedObjects/{group}/assetParents"},
	"listDeviceParents":   {"/inventory/managedObjects/{endDevice}/deviceParents"},
	"listAdditionParents": {"/inventory/managedObjects/{device}/additionParents"},
	"getExternalID":       {"/identity/externalIds/c8y_Serial/{endpoint}"},
	"listExternalIDs":     {"/identity/globalIds/{device}/externalIds"},
	"listDeviceObjects":   {"~/devices/{device}/objects?withResources=true"},
	"listValues":          {"~/devices/{device}/values"},
	"getReplacement":      {"~/devices/{device}/replacement", "~/devices/{endpoint}/replacement"},
	"getTimeline":         {"~/devices/{device}/timeline?dateFrom=2020-01-01&dateTo=2020-02-01", "~/devices/{endpoint}/timeline?dateFrom=2020-01-01&dateTo=2020-02-01"},
	"getErasure":          {"~/devices/{device}/erasure", "~/devices/{endpoint}/erasure"},
	"getRhythm":           {"~/devices/{device}/rhythm"},
	"getProtocol":         {"~/deviceProtocols/3"},

	"listSupportedMeasurements": {"/inventory/managedObjects/{device}/supportedMeasurements"},
	"listSupportedSeries":       {"/inventory/managedObjects/{device}/supportedSeries"},
	"listMeasurements":          {"/measurement/measurements?source={device}", "/measurement/measurements?source={device}&format=csv"},
	"exportMeasurements": {
		"/measurement/measurements/export?source={device}", "/measurement/measurements/export?sources={device}&format=jsonl",
		"/measurement/measurements/export?source={device}&every=day", "/measurement/measurements/export?q=*",
	},
	"getSeries":      {"/measurement/measurements/series?source={device}&RANGE"},
	"getMeasurement": {"/measurement/measurements/{measurement}"},
	"listEvents": {
		"/event/events?source={device}", "/event/events?source={group}&withSourceAssets=true&withSourceDevices=true&pageSize=100",
	},
	"getEvent":     {"/event/events/{event}"},
	"getEventFile": {"/event/events/{event}/binaries"},
	"listAlarms": {
		"/alarm/alarms?pageSize=100&withTotalElements=true", "/alarm/alarms?source={device}",
		"/alarm/alarms?sources={device},{gateway}",
		"/alarm/alarms?group={group}", "/alarm/alarms?format=csv", "/alarm/alarms?group={group}&format=csv",
		"/alarm/alarms?source={group}&withSourceAssets=true&withSourceDevices=true",
	},
	"countAlarms":     {"/alarm/alarms/count", "/alarm/alarms/count?source={device}", "/alarm/alarms/count?group={group}"},
	"listAlarmGroups": {"~/alarms/groups", "~/alarms/groups?group={group}"},
	"getAlarm":        {"/alarm/alarms/{alarm}"},
	"updateAlarm":     {`/alarm/alarms/{alarm} {"status":"ACKNOWLEDGED"}`},
	"updateAlarms": {
		`/alarm/alarms?severity=MAJOR {"status":"ACKNOWLEDGED"}`, `/alarm/alarms?source={device} {"status":"ACKNOWLEDGED"}`,
		`/alarm/alarms?group={group} {"status":"ACKNOWLEDGED"}`,
	},
	"listOperations":  {"/devicecontrol/operations?deviceId={waiting}&withTotalElements=true"},
	"getOperation":    {"/devicecontrol/operations/{operation}"},
	"createOperation": {`/devicecontrol/operations {"deviceId":"{waiting}","c8y_Command":{"text":"read /3/0/0"}}`},
	"updateOperation": {`/devicecontrol/operations/{operation} {"status":"FAILED","failureReason":"cancelled"}`},
}

// Each of these requests is also sent with the parameters that select devices.
func init() {
	for id, request := range map[string]string{
		"findDevices": "~/devices?", "countDevices": "~/devices/count?", "rankTraffic": "~/devices/traffic?",
		"listMeasurements": "/measurement/measurements?withTotalElements=true&", "exportMeasurements": "/measurement/measurements/export?",
		"listEvents": "/event/events?withTotalElements=true&",
		"listAlarms": "/alarm/alarms?withTotalElements=true&", "countAlarms": "/alarm/alarms/count?",
		"listOperations": "/devicecontrol/operations?withTotalElements=true&",
	} {
		for _, selection := range []string{"device={device}", "device={endpoint}", "group={group}", "group={groupName}", "filter=*", "filter=-group:{groupName}"} {
			scopeFixtures[id] = append(scopeFixtures[id], request+selection)
		}
	}
}

// waterUse selects the planted readings for a computation of consumption.
const waterUse = "?series=W.use&unit=l&kind=interval&interval=1h&period=day"

func consumptionRequests(path string) (list []string) {
	for _, more := range []string{"", "&by=group", "&by=group&parent={group}", "&source={device}", "&q=groupid:{group}"} {
		list = append(list, path+waterUse+"&RANGE"+more)
	}
	return append(list, path+"?series=W.use&unit=l&kind=total&withReadings=true&RANGE")
}

// proofValues holds the values of the placeholders in requests, for one kind of ID.
type proofValues map[string]string

// fill replaces the placeholders of a request.
func (v proofValues) fill(request string) string {
	day := time.Now().UTC().Truncate(24 * time.Hour)
	pairs := []string{
		"~", agentRoot, "RANGE", "dateFrom=" + day.AddDate(0, 0, -1).Format(time.RFC3339) + "&dateTo=" + day.AddDate(0, 0, 2).Format(time.RFC3339),
	}
	for name, value := range v {
		pairs = append(pairs, "{"+name+"}", value)
	}
	return strings.NewReplacer(pairs...).Replace(request)
}

// blank removes from a response the values that the request itself contained, and what depends on the clock.
func (v proofValues) blank(request, response string) string {
	for name, value := range v {
		if strings.Contains(request, "{"+name+"}") {
			response = strings.ReplaceAll(response, value, "{}")
		}
	}
	return volatile.ReplaceAllString(response, "")
}

var volatile = regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-][\d:]+)`)

// proof is the tenant of scopeWorld with data of every kind inside and outside Ann's scope.
type proof struct {
	*scopeWorld
	own, foreign, nonexistent proofValues
}

func newProof(t *testing.T, nodes []node) *proof {
	d := newScopeWorld(t, nodes...)
	plant := func(word, device, waiting string) proofValues {
		d.do(http.StatusOK, "PUT", objectPath(d.id[device]), `{"c8y_Position":{"lat":53.5,"lng":10},"dormouse_Attributes":{"`+word+`":"1","street":"`+word+` road"}}`)
		event := d.create(platform.EventsPath, reportOf(d.id[device], word+"_Visit", `"text":"Visit in the `+word+`"`))
		must[apptest.Reply](t)(d.admin.Expect(http.StatusCreated, "POST", platform.EventFileAddress(event), word, "Content-Type", "text/plain"))
		return proofValues{
			"device": d.id[device], "alarm": d.alarm[device], "event": event, "waiting": waiting,
			"measurement": d.create(platform.MeasurementsPath, reportOf(d.id[device], word, `"W":{"use":{"value":7,"unit":"l"},"`+word+`":{"value":1}}`)),
			"operation":   d.create(platform.OperationsPath, `{"deviceId":"`+waiting+`","description":"`+word+`","c8y_Command":{"text":"read /3"}}`),
		}
	}
	p := &proof{scopeWorld: d, own: plant("north", "n1", d.id["n2"]), foreign: plant(foreignMarker, "s1", d.register("south-ungrouped", ""))}
	maps.Copy(p.own, proofValues{
		"endpoint": "n1", "group": d.id["North"], "groupName": "North", "gateway": d.id["g"], "shared": d.id["n2"], "endDevice": d.id["n1"],
	})
	maps.Copy(p.foreign, proofValues{
		"endpoint": foreignEndpoint, "group": d.id["South"], "groupName": "South", "gateway": d.id["s1"], "shared": d.id["Southland"], "endDevice": d.id["e"],
	})
	p.nonexistent = proofValues{"endpoint": "nowhere-1", "groupName": "Nowhere"}
	for name, id := range p.foreign { // an ID that differs in one digit is still well-formed
		if at := len(id) / 4; p.nonexistent[name] == "" {
			p.nonexistent[name] = id[:at] + string('0'+(id[at]+1)%10) + id[at+1:]
		}
	}
	// These must not show either: the path by which an own device was added, a foreign object that is attached
	// to an own device, and the filter of a decoder.
	d.register("n3", "Southland/North")
	d.create(objectPath(d.id["n1"])+"/childAdditions", `{"name":"southern addition"}`)
	d.do(http.StatusCreated, "POST", agentRoot+"/decoders", `{"name":"flow","url":"http://127.0.0.1:1/"}`)
	d.do(http.StatusOK, "PUT", agentRoot+"/deviceProtocols/3/resources/17", `{"customActions":[{"decoder":"flow","filter":"group:South"}]}`)
	for _, n := range nodes {
		d.countDevices(n.api.As(d.ann.User, d.ann.Password))
	}
	return p
}

// documentedRoute is a route as the OpenAPI document of a running node describes it.
type documentedRoute struct {
	ID           string `json:"operationId"`
	Scope        string `json:"x-scope"`
	Security     []any  // empty but not nil for a route that needs no login
	Parameters   []struct{ Name string }
	method, path string
}

func (p *proof) routes() (list []documentedRoute) {
	var document struct {
		Paths map[string]map[string]documentedRoute
	}
	check(p.t, json.Unmarshal([]byte(p.do(http.StatusOK, "GET", admin.DocumentPath, "")), &document))
	for path, methods := range document.Paths {
		for method, r := range methods {
			r.method, r.path = strings.ToUpper(method), path
			list = append(list, r)
		}
	}
	slices.SortFunc(list, func(a, b documentedRoute) int { return strings.Compare(a.ID, b.ID) })
	return list
}

// send sends a request as Ann to a node, and returns the status and the blanked body of the response.
func (p *proof) send(n node, method, request string, values proofValues) (status int, body string) {
	p.t.Helper()
	path, content, _ := strings.Cut(values.fill(request), " ")
	r := must[apptest.Reply](p.t)(n.api.As(p.ann.User, p.ann.Password).Do(method, path, content))
	body = values.blank(request, string(r.Body))
	p.wantNothingForeign(method+" "+values.fill(request), body)
	return r.Status, body
}

// tryFiltered checks that own IDs work, and that foreign IDs cannot be told from nonexistent ones.
func (p *proof) tryFiltered(n node, r documentedRoute) {
	if len(scopeFixtures[r.ID]) == 0 {
		p.t.Errorf("%s %s is filtered: add requests for %q to scopeFixtures", r.method, r.path, r.ID)
	}
	for _, request := range scopeFixtures[r.ID] {
		if status, body := p.send(n, r.method, request, p.own); status >= 300 {
			p.t.Errorf("%s %s with own IDs: %d %.300s", r.method, request, status, body)
		}
		if p.own.fill(request) == p.foreign.fill(request) {
			continue
		}
		var want, got string
		// The responses contain device states, which may change between the two requests.
		for try := 0; try == 0 || try < 3 && got != want; try++ {
			got, want = fmt.Sprint(p.send(n, r.method, request, p.foreign)), fmt.Sprint(p.send(n, r.method, request, p.nonexistent))
		}
		if got != want {
			p.t.Errorf("%s %s\nwith foreign IDs:     %.600s\nwith nonexistent IDs: %.600s", r.method, request, got, want)
		}
	}
}

// tryUnfiltered checks that a denied route responds with 403, and that a neutral route reveals nothing.
func (p *proof) tryUnfiltered(n node, r documentedRoute) {
	request := wildcards.ReplaceAllStringFunc(r.path, func(name string) string {
		switch name {
		case "{tenant}":
			return "management"
		case "{endpointId}", "{externalId}":
			return "{endpoint}"
		}
		return "{device}"
	})
	if r.method != "GET" {
		request += " {}"
	}
	for _, values := range []proofValues{p.own, p.foreign, p.nonexistent} {
		status, body := p.send(n, r.method, request, values)
		hasOwnLogin := r.Security != nil // such as a WebSocket, which rejects this request for other reasons
		switch {
		case r.Scope == "denied" && (status != http.StatusForbidden || !strings.Contains(body, "limited to device groups")) && !(hasOwnLogin && status >= 400),
			r.Scope == "neutral" && (status >= 500 || strings.Contains(body, "limited to device groups") && r.path != admin.DocumentPath):
			p.t.Errorf("%s %s is %s: %d %.300s", r.method, values.fill(request), r.Scope, status, body)
		}
		if !strings.Contains(r.path, "{") {
			break
		}
	}
}

// foreignRecords returns what the administrator sees of the records outside Ann's scope.
func (p *proof) foreignRecords() (all string) {
	for _, id := range []string{p.id["s1"], p.id["e"], p.foreign["waiting"], p.id["South"], p.id["Southland"]} {
		var m struct {
			Name, AssetParents, ChildAssets any
			Position                        any `json:"c8y_Position"`
			Attributes                      any `json:"dormouse_Attributes"`
		}
		check(p.t, json.Unmarshal([]byte(p.do(http.StatusOK, "GET", objectPath(id)+"?withParents=true", "")), &m))
		all += fmt.Sprintln(m)
		for _, list := range []string{platform.AlarmsPath + "?source=", platform.OperationsPath + "?deviceId=", platform.MeasurementsPath + "?source="} {
			all += p.do(http.StatusOK, "GET", list+id, "") + "\n"
		}
	}
	return all + p.do(http.StatusOK, "GET", platform.EventsPath+"/"+p.foreign["event"], "")
}

var countField = regexp.MustCompile(`^\d+$|"(total|totalElements|count|devices|sampled|subgroups|missing|incomplete|contributingDevices|outside|withoutPosition)":\d+`)

// counts returns all counts in the responses to Ann's reading requests.
func (p *proof) counts(routes []documentedRoute) map[string]string {
	all := map[string]string{}
	for _, r := range routes {
		for _, request := range scopeFixtures[r.ID] {
			if r.method == "GET" {
				_, body := p.send(p.nodes[len(p.nodes)-1], r.method, request, p.own)
				all[request] = strings.Join(countField.FindAllString(body, -1), " ")
			}
		}
	}
	return all
}

// TestLimitedUserSeesNothingForeign calls every route and every page as a user who is limited to one group, with
// own, foreign and nonexistent IDs. A short run uses one node instead of three.
func TestLimitedUserSeesNothingForeign(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	var nodes []node
	if testing.Short() {
		nodes = []node{start(t, settings(t.TempDir()), app.Options{})}
	} else {
		nodes = transportTrio(t, app.Options{})
	}
	p := newProof(t, nodes)
	routes, before := p.routes(), p.foreignRecords()
	classes := map[string]int{}
	for i, r := range routes {
		classes[r.Scope]++
		if r.Scope != "filtered" {
			p.tryUnfiltered(nodes[i%len(nodes)], r)
			continue
		}
		for _, n := range nodes {
			p.tryFiltered(n, r)
		}
	}
	if t.Log("routes:", classes); len(classes) != 3 || classes["filtered"] != len(scopeFixtures) || classes["denied"] < 200 {
		t.Errorf("the routes by class are %v, and scopeFixtures has %d routes", classes, len(scopeFixtures))
	}
	p.tryPages()
	if after := p.foreignRecords(); after != before {
		t.Errorf("the foreign records were\n%s\nand are now\n%s", before, after)
	}

	counted := p.counts(routes)
	for _, group := range []string{p.id["South"], p.id["Southland"]} {
		added := p.register("south-"+group, "")
		p.assign(group, added)
		p.raise(added, "north")
		p.create(platform.MeasurementsPath, reportOf(added, "north", `"W":{"use":{"value":7,"unit":"l"}}`))
	}
	p.register("south-in-a-namesake", "Southland/South/North")
	for request, got := range p.counts(routes) {
		if got != counted[request] {
			t.Errorf("foreign devices have changed the counts of %s from %s to %s", request, counted[request], got)
		}
	}
}

package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/client"
	"dormouse/node/service/dataout/subscriptions"
)

// forwarding is a node whose subscriptions send events to one webhook.
type forwarding struct {
	node
	t      *testing.T
	client *client.Client
	url    string
	ids    map[string]string // of devices and groups, by name

	mu  sync.Mutex
	got map[string][]string // the texts of the events, with the attribute customer, by subscription
}

func startForwarding(t *testing.T) *forwarding {
	suite.Integration(t)
	t.Parallel()
	f := &forwarding{t: t, ids: map[string]string{}, got: map[string][]string{}}
	server := httptest.NewServer(f)
	t.Cleanup(server.Close)
	c := settings(t.TempDir())
	c.OutboundTargets, c.Shards = "127.0.0.1", 4
	f.node, f.url = start(t, c, withoutRenewals()), server.URL
	f.client = must[*client.Client](t)(client.New(client.Config{URL: "http://" + f.HTTP().String(), User: "management/admin", Password: apptest.AdminPassword}))
	return f
}

func describeForwarded(body []byte) string {
	var event struct {
		Type string
		Data struct {
			Text   string
			Device struct{ Attributes map[string]string } `json:"dormouse_Device"`
		}
	}
	if json.Unmarshal(body, &event) != nil || event.Data.Text == "" {
		return event.Type
	}
	return strings.TrimSuffix(event.Data.Text+"@"+event.Data.Device.Attributes["customer"], "@")
}

func (f *forwarding) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var body json.RawMessage
	_ = json.NewDecoder(r.Body).Decode(&body) // an invalid body is noted as an empty text
	f.mu.Lock()
	defer f.mu.Unlock()
	f.got[r.URL.Path[1:]] = append(f.got[r.URL.Path[1:]], describeForwarded(body))
}

func (f *forwarding) call(method, path, body string, header ...string) {
	f.t.Helper()
	reply := must[apptest.Reply](f.t)(f.api.Do(method, path, body, header...))
	if reply.Status >= 300 {
		f.t.Fatalf("%s %s: %d %s", method, path, reply.Status, reply.Body)
	}
}

func (f *forwarding) path(name string) string { return "/inventory/managedObjects/" + f.ids[name] }

func (f *forwarding) addDevices(names ...string) {
	for _, name := range names {
		f.ids[name] = f.object(f.t, f.device(f.t, name)).ID.String()
	}
}

func (f *forwarding) addGroups(names ...string) {
	for _, name := range names {
		reply := must[apptest.Reply](f.t)(f.api.Expect(201, "POST", "/inventory/managedObjects", `{"name":"`+name+`","c8y_IsDeviceGroup":{}}`))
		location := reply.Header.Get("Location")
		f.ids[name] = location[strings.LastIndex(location, "/")+1:]
	}
}

func (f *forwarding) join(group string, members ...string) {
	for _, name := range members {
		f.call("POST", f.path(group)+"/childAssets", `{"managedObject":{"id":"`+f.ids[name]+`"}}`)
	}
}

func (f *forwarding) leave(group, member string) {
	f.call("DELETE", f.path(group)+"/childAssets/"+f.ids[member], "")
}

func (f *forwarding) setCustomer(device, customer string, header ...string) {
	f.call("PUT", f.path(device), `{"dormouse_Attributes":{"customer":"`+customer+`"}}`, header...)
}

func (f *forwarding) report(device, text string) {
	f.call("POST", "/event/events", fmt.Sprintf(`{"source":{"id":%q},"type":"t","text":%q,"time":%q}`, f.ids[device], text, time.Now().Format(time.RFC3339)))
}

func (f *forwarding) subscribe(name, fields string) {
	f.t.Helper()
	f.call("POST", subscriptions.Path, fmt.Sprintf(`{"name":%q,"kinds":["events"],"target":{"type":"webhook","url":"%s/%[1]s"},%[3]s}`, name, f.url, fields))
}

func (f *forwarding) status(name string) *client.SubscriptionStatus {
	return must[*client.Subscription](f.t)(f.client.Subscription(f.t.Context(), name)).Status
}

// want waits until a subscription has nothing left to send, and compares what it has sent since the last call, in any order.
func (f *forwarding) want(name, texts string) {
	f.t.Helper()
	check(f.t, apptest.Eventually(func() error {
		s := f.status(name)
		f.mu.Lock()
		defer f.mu.Unlock()
		got := slices.Sorted(slices.Values(f.got[name]))
		if s.Lag > 0 || s.Gaps > 0 || !slices.Equal(got, slices.Sorted(slices.Values(strings.Fields(texts)))) {
			return fmt.Errorf("%s has got %q, want %q: %+v", name, got, texts, s)
		}
		delete(f.got, name)
		return nil
	}))
}

// Each selection gets the same messages live, from a backlog, after a rewind, and in a stream that is resumed.
func TestASelectionGetsWhatItsDevicesReportedWhileTheyWereInIt(t *testing.T) {
	f := startForwarding(t)
	f.addGroups("North", "South", "Quay", "Pier")
	f.addDevices("sold", "moored", "joins", "leaves", "old", "new", "deleted", "moved", "steady", "piered")
	f.call("POST", "/tenant/tenants", `{"id":"acme"}`)
	f.join("North", "Quay", "Pier", "leaves", "old", "deleted", "moved", "steady")
	f.join("Quay", "moored")
	f.join("Pier", "piered")
	for _, name := range []string{"sold", "moved", "steady"} {
		f.setCustomer(name, "C1")
	}
	cases := []struct{ name, fields, want string }{
		{"north", `"selection":"group:North"`, "moored1 joins2 leaves1 old1 new2 deleted1 moved1 steady1 steady2 piered1"},
		{"south", `"selection":"group:South"`, "moored2"},
		{"pattern", `"selection":"group:Sou*"`, "moored2"},
		{"outside", `"selection":"-group:North,South"`, "sold1 sold2 joins1 leaves2 new1 new3 piered2"},
		{"c1", `"selection":"attr.customer:C1","attributes":["customer"]`, "sold1@C1 moved1@C1 steady1@C1 steady2@C1"},
		{"c2", `"selection":"attr.customer:C2","attributes":["customer"]`, "sold2@C2"},
		{"named", `"selection":"endpoint:old"`, "old1 new2"},
		{"condition", `"filter":"deviceId eq '` + f.ids["old"] + `'"`, "old1 new2"},
		{"unknown", `"selection":"steady -hw:M200"`, ""},
		{"included", `"selection":"steady -hw:M200","includeUnknown":true`, "steady1 steady2"},
	}
	for _, c := range cases {
		f.subscribe(c.name, c.fields)
		f.subscribe(c.name+"-backlog", c.fields+`,"paused":true`)
	}
	began := time.Now()
	f.report("steady", "start")
	var position string
	check(t, apptest.Eventually(func() error {
		request := must[*http.Response](t)(f.client.Send(t.Context(), "GET", "/service/lwm2m-agent/stream?kinds=events", nil, nil))
		defer request.Body.Close()
		_, err := fmt.Fscanf(request.Body, "retry: 1000\nid: %s\n", &position)
		return err
	}))

	for _, name := range strings.Fields("sold moored joins leaves old new deleted moved steady piered") {
		f.report(name, name+"1")
	}
	f.setCustomer("sold", "C2")
	f.leave("North", "Quay")
	f.join("South", "Quay")
	f.report("moored", "moored2")
	f.join("North", "joins")
	f.leave("North", "leaves")
	f.leave("Pier", "piered")
	f.call("DELETE", f.path("Pier"), "")
	replacement := platform.DevicesPath + "/" + f.ids["old"] + "/replacement"
	f.call("PUT", replacement, `{"device":"new"}`)
	f.call("DELETE", f.path("deleted"), "")
	f.call("POST", platform.DevicesPath+"/"+f.ids["moved"]+"/move", `{"tenant":"acme"}`)
	f.setCustomer("moved", "C2", "X-Dormouse-Tenant", "acme")
	f.setCustomer("steady", "C1")
	f.call("PUT", f.path("steady"), `{"name":"steady pump"}`)
	f.join("North", "steady")
	for _, name := range strings.Fields("sold joins leaves new steady piered") {
		f.report(name, name+"2")
	}
	f.call("DELETE", replacement, "")
	f.report("new", "new3")

	for _, c := range cases {
		if strings.Contains(c.want, "steady1@") {
			c.want += " start@C1"
		} else if strings.Contains(c.want, "steady1") {
			c.want += " start"
		}
		f.want(c.name, c.want)
		check(t, f.client.ResumeSubscription(t.Context(), c.name+"-backlog"))
		f.want(c.name+"-backlog", c.want)
		check(t, f.client.RewindSubscription(t.Context(), c.name, began))
		f.want(c.name, c.want)
	}

	var streamed []string
	options := client.StreamOptions{Kinds: []string{"events"}, Selection: "attr.customer:C2", Attributes: []string{"customer"}, After: position}
	for change, err := range f.client.Stream(t.Context(), options) {
		check(t, err)
		streamed = append(streamed, change.Endpoint, describeForwarded(change.JSON))
		break
	}
	if !slices.Equal(streamed, []string{"sold", "sold2@C2"}) {
		t.Errorf("the stream has got %q", streamed)
	}
}

func TestASubscriptionStopsWithoutItsGroup(t *testing.T) {
	f := startForwarding(t)
	f.addGroups("Harbour")
	f.addDevices("crane", "pump")
	f.join("Harbour", "crane")
	f.subscribe("live", `"selection":"group:Harbour"`)
	f.subscribe("others", `"selection":"-group:Harbour"`)
	f.subscribe("backlog", `"selection":"group:Harbour","paused":true`)
	f.report("crane", "before")
	f.want("live", "before")

	f.call("DELETE", f.path("Harbour")+"?cascade=false", "")
	f.report("crane", "between")
	f.report("pump", "pump")
	f.addGroups("Harbour")
	f.join("Harbour", "crane")
	f.report("crane", "after")
	check(t, f.client.ResumeSubscription(t.Context(), "backlog"))
	for _, name := range []string{"live", "others", "backlog"} {
		if s := f.status(name); s.State != subscriptions.Failing || !strings.Contains(s.LastError.Message, `"Harbour" has been removed`) {
			t.Errorf("%s: %+v", name, s)
		}
	}

	f.call("PUT", subscriptions.Path+"/live", `{"selection":"group:Harbour"}`)
	f.call("PUT", subscriptions.Path+"/backlog", `{"selection":"group:Harbour"}`)
	f.call("PUT", subscriptions.Path+"/others", `{"selection":"-endpoint:crane"}`, platform.ConfirmHeader, subscriptions.DiscardMessages)
	for name, texts := range map[string]string{"live": "after", "backlog": "before after"} {
		check(t, apptest.Eventually(func() error {
			s := f.status(name)
			f.mu.Lock()
			defer f.mu.Unlock()
			events := slices.DeleteFunc(slices.Clone(f.got[name]), func(text string) bool { return text == "dormouse.gap" })
			if s.Gaps == 0 || len(events) == len(f.got[name]) || strings.Join(events, " ") != texts {
				return fmt.Errorf("%s has got %q, want %q and a gap: %+v", name, f.got[name], texts, s)
			}
			return nil
		}))
	}
	f.want("others", "pump")
}

func TestASubscriptionFollowsARenameOutOfItsPatternAtOnce(t *testing.T) {
	f := startForwarding(t)
	f.addGroups("Pat0", "Pat1")
	f.addDevices("a", "b", "outside")
	f.join("Pat0", "a")
	f.join("Pat1", "b")
	f.subscribe("included", `"selection":"group:Pat*"`)
	f.subscribe("excluded", `"selection":"-group:Pat*"`)
	for i, device := range []string{"a", "b"} {
		f.call("PUT", f.path(fmt.Sprint("Pat", i)), `{"name":"Other `+device+`"}`)
		f.report(device, device)
		f.report("outside", "outside")
		f.want("included", device)
		f.want("excluded", "outside")
	}
}

func TestAnItemStaysWithTheSubscriptionThatSawItsCreation(t *testing.T) {
	f := startForwarding(t)
	f.addGroups("G1", "G2")
	f.addDevices("meter")
	f.join("G1", "meter")
	f.setCustomer("meter", "C1")
	for _, group := range []string{"G1", "G2"} {
		f.subscribe(group, `"selection":"group:`+group+`","attributes":["customer"]`)
		f.call("PUT", subscriptions.Path+"/"+group, `{"kinds":["events","alarms","operations"]}`)
	}
	create := func(path, body string) string {
		location := must[apptest.Reply](t)(f.api.Expect(201, "POST", path, body)).Header.Get("Location")
		return path + location[strings.LastIndex(location, "/"):]
	}
	report := fmt.Sprintf(`{"source":{"id":%q},"type":"t","time":%q,`, f.ids["meter"], time.Now().Format(time.RFC3339))
	alarm := create("/alarm/alarms", report+`"text":"alarm","severity":"MAJOR"}`)
	event := create("/event/events", report+`"text":"event"}`)
	const again = `"type":"again","text":"again","severity":"MAJOR"}`
	raiseAgain := strings.Replace(report, `"type":"t",`, "", 1) + again // with the time of the first occurrence
	repeated := create("/alarm/alarms", raiseAgain)
	operation := create("/devicecontrol/operations", fmt.Sprintf(`{"deviceId":%q,"c8y_Command":{"text":"read /3/0/0"}}`, f.ids["meter"]))
	f.want("G1", "alarm@C1 event@C1 again@C1 dormouse.operation.created dormouse.operation.updated dormouse.operation.updated")

	f.leave("G1", "meter")
	f.setCustomer("meter", "C2")
	f.join("G2", "meter")
	f.call("PUT", alarm, `{"status":"CLEARED"}`)
	f.call("PUT", event, `{"text":"edited"}`)
	f.report("meter", "new")
	create("/alarm/alarms", raiseAgain)
	f.call("PUT", repeated, `{"status":"CLEARED"}`)
	f.want("G1", "alarm@C1 edited@C1")
	f.want("G2", "new@C2 again@C2 again@C2")

	for _, item := range []string{"/alarm/alarms?source=" + f.ids["meter"], event, operation} {
		f.call("DELETE", item, "")
	}
	f.want("G1", "dormouse.alarm.deleted dormouse.event.deleted dormouse.operation.deleted")
	f.want("G2", "dormouse.alarm.deleted")
}

// Each step of a request logs a change of the device, so a subscription for a state between two customers would get a message.
func TestOneRequestHandsADeviceOverAtOnce(t *testing.T) {
	f := startForwarding(t)
	const meter = `{"endpointId":"meter","securityMode":"NO_SEC","path":"G1","attributes":{"customer":"C1"}}`
	location := must[apptest.Reply](t)(f.api.Expect(201, "POST", platform.RegistrationsPath, meter)).Header.Get("Location")
	f.ids["meter"] = location[strings.LastIndex(location, "/")+1:]
	f.call("POST", platform.RegistrationsPath, `{"endpointId":"other","securityMode":"NO_SEC","path":"G2","attributes":{"customer":"C2"}}`)
	between := []string{"group:G1 attr.customer:C2", "group:G2 attr.customer:C1", "group:G1 group:G2", "-group:G1,G2"}
	for i, selection := range between {
		f.subscribe(fmt.Sprint("between", i), `"selection":"`+selection+`"`)
		f.call("PUT", fmt.Sprint(subscriptions.Path, "/between", i), `{"kinds":["events","devices"]}`)
	}
	for _, group := range []string{"G1", "G2"} {
		f.subscribe(group, `"selection":"group:`+group+`","attributes":["customer"]`)
	}
	configuration := platform.RegistrationsPath + "/meter"
	must[apptest.Reply](t)(f.api.Expect(422, "PUT", configuration, `{"path":"G2","attributes":{"customer":2}}`))
	f.report("meter", "rejected")
	f.call("PUT", configuration, `{"path":"G2","attributes":{"customer":"C2"}}`)
	f.report("meter", "put")
	f.upload(t, "POST", "?update=true", "endpoint id;PATH;attr.customer\nmeter;G1;C1\n")
	f.report("meter", "imported")
	f.want("G1", "rejected@C1 imported@C1")
	f.want("G2", "put@C2")
	for i := range between {
		f.want(fmt.Sprint("between", i), "")
	}
}

func TestSubscriptionFlagsSelectDevices(t *testing.T) {
	f := startForwarding(t)
	f.addGroups("North")
	f.addDevices("a", "b")
	f.join("North", "a", "b")
	f.setCustomer("a", "C1")
	f.runCommand(t, "subscriptions", "add", "s", f.url+"/s", "--kinds", "events", "--group", "North", "--device", "a", "--select", "-type:x", "--attributes", "customer")
	f.call("PUT", f.path("North"), `{"name":"Nord"}`)
	f.report("b", "b")
	f.report("a", "a")
	f.want("s", "a@C1")
	if got := must[*client.Subscription](t)(f.client.Subscription(t.Context(), "s")).Selection; got != "group:Nord endpoint:a -type:x" {
		t.Errorf("the selection is shown as %q", got)
	}
	for _, selection := range []string{"group:Missing", "", " "} {
		must[apptest.Reply](t)(f.api.Expect(422, "PUT", subscriptions.Path+"/s", `{"selection":"`+selection+`"}`))
	}
	if got := f.runCommand(t, "subscriptions", "list"); !strings.Contains(got, "group:Nord") {
		t.Errorf("the list is %q", got)
	}
	f.runCommand(t, "subscriptions", "change", "s", "--select", "*", "--attributes", "")
	f.report("b", "b")
	f.report("a", "a")
	f.want("s", "a b")
}

func TestConsumptionNamesAMissingGroup(t *testing.T) {
	f := startForwarding(t)
	env := map[string]string{cli.APIVariable: f.api.Base, cli.PasswordVariable: f.api.Password}
	var out strings.Builder
	system := cli.System{Out: &out, Err: &out, Getenv: func(name string) string { return env[name] }}
	status := cli.Run("consumption", []string{"--series", "a.b", "--kind", "interval", "--filter", "group:Nope"}, system)
	if status != cli.Failed || !strings.Contains(out.String(), `The group "Nope" does not exist`) {
		t.Errorf("status %d: %s", status, &out)
	}
}

package admin_test

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/lifecycle"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/trace"
	"dormouse/internal/testkit/suite"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/ops/doctor"
	"dormouse/node/service/decoders/decoderstest"
	"dormouse/node/service/devicetypes/devicetypestest"
	"dormouse/node/service/fleet/fleettest"
	"dormouse/node/service/historyimport"
	"dormouse/node/service/profiles"
	"dormouse/node/service/settings"
)

// calm is a cluster of one node.
type calm struct{ api.Cluster }

var self = api.Node{Name: "n1", ID: "0000000000000001", State: "alone", Self: true}

func (calm) Nodes(context.Context) ([]api.Node, error) { return []api.Node{self}, nil }
func (calm) Self(context.Context) (api.Node, error)    { return self, nil }
func (calm) Shards(context.Context) ([]api.ShardGroup, error) {
	return []api.ShardGroup{{Shard: "system", Leader: "n1", Voters: []string{"n1"}, Learners: []string{}}}, nil
}
func (calm) Drain(context.Context, string, bool, ...string) error { return nil }
func (calm) Remove(context.Context, string) error                 { return nil }
func (calm) Recover(context.Context, ids.Shard) error             { return nil }
func (calm) Reload(context.Context) (map[string]string, error)    { return nil, nil }
func (calm) Format(context.Context) (api.Format, error)           { return api.Format{Level: 1}, nil }
func (calm) Finalize(context.Context) (api.Format, error)         { return api.Format{Level: 1}, nil }

func (calm) NoteBackup(context.Context, api.BackupReceipt) error { return nil }
func (calm) Diagnose(context.Context, bool) (api.Diagnosis, error) {
	return doctor.Diagnose(doctor.Facts{Nodes: []doctor.Node{{Node: self, Report: new(doctor.Report)}}}), nil
}

func (calm) Backup(_ context.Context, request io.Reader, to io.Writer) error {
	_, err := io.Copy(to, request)
	return err
}

// oneHandshake is a tracer that has recorded one handshake of every device.
type oneHandshake struct{ endpoint.Tracer }

func (oneHandshake) Fresh(time.Time) bool { return true }
func (oneHandshake) Forget(ids.Endpoint)  {}
func (oneHandshake) Of(ids.Endpoint, uint32, uint64, int) (time.Time, []trace.Exchange, bool) {
	now := time.Now()
	return now, []trace.Exchange{{Number: 1, At: now, Event: "handshake"}}, false
}

// listening is a backend whose devices have registered by themselves.
type listening struct{ api.Backend }

func (listening) Invalidate(context.Context, ids.Object) error { return nil }

// inhabited is a node with one of everything, and what its addresses are filled with: by the
// name of a wildcard, or by the pattern and that.
func inhabited(t *testing.T, page string) (w *world, fill map[string]string) {
	all := newPeople(t)
	room := new(storage)
	defer func() { room.full = page == whenFull }()
	node := fleettest.New(t)
	node.Env.Tracer = oneHandshake{}
	w = newWorldOn(t, node, func(o *admin.Options) {
		o.Access, o.Cluster, o.Metrics, o.Retention = all, calm{}, http.NotFoundHandler(), newRetention(all.System())
		o.Defaults = settings.Defaults{Group: all.System()}
		for _, f := range features {
			if f.serveOnNode != nil {
				o.Routes = append(o.Routes, f.serveOnNode(t, node))
			} else {
				o.Routes = append(o.Routes, f.serve(t, all.System()))
			}
		}
		o.Bulk = node.Bulk
		types := devicetypestest.New()
		o.Telemetry, o.Protocols, o.Decoders = node.Telemetry, types, decoderstest.Start(t, node, all.System(), types)
		o.Profiles = profiles.New(all.System())
		o.Refusals = func(context.Context, string) (api.Refusals, error) {
			return api.Refusals{
				List:    []api.Refusal{{Address: "192.0.2.1:5683", Listener: "coap", Cause: "no_name", Reason: "It has no name.", Count: 1}},
				Missing: []api.Missing{{Node: "n2", Reason: "The node is not there."}},
			}, nil
		}
		o.PostOperations, o.Storage = new(commands), room
		o.Upkeep, o.Processes, o.Doctor = new(sweepSwitch), calm{}, calm{}
		o.TenantOptions = settings.NewOptions(all.System())
		decorate(o, func(b api.Backend) api.Backend { return listening{b} })
		if strings.HasSuffix(page, "/cancelFirmwareUpdate") {
			decorate(o, func(b api.Backend) api.Backend {
				return updatingFirmware{b, []byte(`{"phase":"prepare","state":"PLANNED"}`)}
			})
		}
	})
	w.people = all
	w.login = "Basic " + base64.StdEncoding.EncodeToString([]byte("management/admin:"+adminWord))
	name := "urn:imei:1"
	if page == whenFull || strings.Contains(page, platform.CredentialsPath) {
		// The examples of these routes use urn:imei:1, and the routes reject a device that has a configuration.
		name = "urn:imei:2"
		if page != "POST "+platform.CredentialsPath {
			w.want(201, "POST", platform.CredentialsPath, fakeCredentials("urn:imei:1", "one", "00010203"))
		}
	}
	device := w.device(name)
	object, err := ids.ParseObject(device)
	if err != nil {
		t.Fatal(err)
	}
	child := w.object("child")
	w.want(201, "POST", platform.ObjectsPath+"/"+device+"/childAssets", `{"managedObject":{"id":"`+child+`"}}`)
	w.want(201, "POST", platform.ObjectsPath+"/"+device+"/childDevices", `{"managedObject":{"id":"`+child+`"}}`)
	w.want(201, "POST", platform.ObjectsPath+"/"+device+"/childAdditions", `{"managedObject":{"id":"`+child+`"}}`)
	body, header := form(t, `{}`, "f", "text/plain", "content", false)
	binary := member(t, w.want(201, "POST", platform.BinariesPath, body, header).body, "id")
	w.want(201, "POST", platform.ExternalIDsAddress(object), `{"type":"k","externalId":"x"}`)
	node.PutValue(object, lwm2m.NewPath(3, 0, 9), endpoint.LastValue{Value: lwm2m.Integer(80), Received: time.Now()})
	node.PutEvent(object, lifecycle.Event{Type: lifecycle.Registration, Text: "text", At: time.Now()})
	registered := member(t, w.want(201, "POST", platform.RegistrationsPath, `{"endpointId":"urn:imei:3","securityMode":"NO_SEC"}`).body, "id")
	if strings.Contains(page, "/tenant/options") {
		w.want(200, "PUT", "/tenant/options/system/version", `{"value":"1"}`)
	}
	if page != "POST /tenant/tenants" {
		w.want(201, "POST", "/tenant/tenants", `{"id":"acme"}`)
	}
	if page != "POST /user/{tenant}/users" {
		w.want(201, "POST", "/user/management/users", `{"userName":"ann","password":"a word that nobody guesses","accessRoles":["reader"]}`)
	}
	stored := func(path string) string {
		return member(t, w.want(201, "POST", path, `{"source":{"id":"`+device+`"},"time":"`+time.Now().UTC().Format(time.RFC3339)+`","type":"t","text":"x","severity":"MAJOR"}`).body, "id")
	}
	measurement, event, alarm := stored(platform.MeasurementsPath), stored(platform.EventsPath), stored(platform.AlarmsPath)
	if page != "POST "+api.ProtocolsPath {
		w.want(201, "POST", api.ProtocolsPath, devicetypestest.Pump)
		w.want(200, "PUT", api.ProtocolsPath+"/40000/resources/1", `{"event":{"type":"t","text":"x"}}`)
	}
	if strings.HasSuffix(page, "/redecode") {
		w.want(201, "POST", api.DecodersPath, `{"name":"valve","builtin":"oma-meter"}`)
	} else if page != "POST "+api.DecodersPath {
		w.want(201, "POST", api.DecodersPath, `{"name":"valve","url":"`+decoderstest.Serve(t)+`"}`)
	}
	w.want(201, "POST", api.ProfilesPath, `{"name":"meter","values":[{"path":"/3/0/14","type":"String","value":"Z"}]}`)
	if page != "POST /event/events/{id}/binaries" {
		w.want(201, "POST", platform.EventFileAddress(event), "bytes", "Content-Type: text/plain")
	}
	rule := member(t, w.want(201, "POST", platform.RetentionPath, `{"maximumAge":30}`).body, "id")
	token := member(t, w.want(201, "POST", "/service/lwm2m-agent/tokens", `{}`).body, "id")
	entry := member(t, string(w.page("/audit/auditRecords", platform.AuditRecordsList).Items[0]), "id")
	fill = map[string]string{
		"decoder": "valve", "profile": "meter", "objectId": "40000", "resourceId": "1",
		"id": device, "child": child, "operation": "1", "type": "k", "externalId...": "x", "endpointId...": "urn:imei:1", "id...": registered, "tenant": "management", "group": "1", "name": "n1", "user": "ann", "category": "system", "key": "version",
		"/devicecontrol/operations/{id}": w.operation(device, "read /3"), "/inventory/binaries/{id}": binary, "/tenant/tenants/{id}": "acme", "/tenant/tenants/{id}/storage": "acme",
		"/service/lwm2m-agent/devices/{id}/suspension": registered, "/service/lwm2m-agent/devices/{id}/invalidate": registered, "/service/lwm2m-agent/devices/{id}/release": registered,
		"/service/lwm2m-agent/tokens/{id}": token, "/audit/auditRecords/{id}": entry, "/event/events/{id}": event, "/retention/retentions/{id}": rule, "/event/events/{id}/binaries": event, "/measurement/measurements/{id}": measurement, "/alarm/alarms/{id}": alarm, "/cluster/shards/{id}/unsafe-recover": "system",
		"/user/{tenant}/users/{id}": "ann", "/user/{tenant}/userByName/{id}": "ann", "/user/{tenant}/users/{id}/password": "ann", "/user/{tenant}/users/{id}/lock": "ann", "/user/{tenant}/groups/{group}/users/{id}": "ann",
	}
	if strings.HasPrefix(page, "DELETE "+platform.ObjectsPath+"/{id}/child") && !strings.HasSuffix(page, "/{child}") {
		fill["body of "+page] = referencesTo(child) // the example names an object that is not a child
	}
	for kind, objectType := range map[string]string{"firmware": "c8y_Firmware", "software": "c8y_Software"} {
		if pattern := "/service/lwm2m-agent/" + kind + "/{id}"; strings.HasSuffix(page, pattern) {
			fill[pattern] = member(t, w.want(201, "POST", platform.ObjectsPath, `{"name":"a","type":"`+objectType+`"}`).body, "id")
		}
	}
	if strings.HasSuffix(page, "/bulk/{operation}/results") {
		id, err := node.Bulk("management").Upload(t.Context(), api.BulkFile{File: "f"}, strings.NewReader(deviceFile))
		if err != nil {
			t.Fatal(err)
		}
		fill["operation"] = id.String()
	}
	for _, f := range features {
		maps.Copy(fill, f.populate(w, page))
	}
	return w, fill
}

// exampleDevice is the device ID in the document's examples, and deviceFile is a valid file of devices.
const (
	exampleDevice = "1099511627777"
	deviceFile    = "endpoint id;securityMode\nurn:imei:3;NO_SEC\n"
)

// address fills the wildcards of a pattern.
func address(pattern string, fill map[string]string) string {
	return wildcard.ReplaceAllStringFunc(pattern, func(name string) string {
		name = strings.Trim(name, "{}")
		if own := fill[pattern]; own != "" && name == "id" {
			return own
		}
		return fill[name]
	})
}

// described is what a test reads of the document.
type described struct {
	Parameters  []describedParameter
	RequestBody struct {
		Required bool
		Content  map[string]struct{ Example json.RawMessage }
	}
	Responses map[string]struct{ Content map[string]json.RawMessage }
}

// TestDocument sends what the OpenAPI document shows to the handlers, and holds their
// answers, statuses and parameters against it.
func TestDocument(t *testing.T) {
	suite.Integration(t)
	w, _ := inhabited(t, "")
	w.want(200, "GET", strings.TrimPrefix(member(t, w.want(200, "GET", "/", "").body, "openapi"), w.url), "")
	var known []string
	for _, p := range theDocument().Components.Parameters {
		if p.In == "query" {
			known = append(known, p.Name)
		}
	}
	for _, r := range admin.Routes(allFeatures()) {
		name := r.Method + " " + r.Pattern
		if _, found := theDocument().operation(r.Method, r.Pattern); !found {
			t.Errorf("the document lacks %s", name)
			continue
		}
		if strings.HasPrefix(r.Pattern, "/debug/") || r.Pattern == "/metrics" {
			continue // made by others, who are not at work here
		}
		if slices.Contains(endless, name) {
			continue
		}
		t.Run(name, func(t *testing.T) {
			d := documented{T: t, name: name, method: r.Method, pattern: r.Pattern}
			d.success()
			if r.Method == "GET" {
				d.requiredParameters()
			}
			d.requiredBody()
			d.idempotencyKey()
			d.formats()
			if r.Method == "GET" || !testing.Short() { // each change needs a new world
				t.Run("parameters", func(t *testing.T) {
					d.T = t
					d.parameters(known)
				})
			}
		})
	}
}

// documented is one route with its description.
type documented struct {
	*testing.T
	name, method, pattern string
	world                 *world
	fill                  map[string]string
	asked                 map[string]bool // parameters, by the last request
	query                 url.Values      // of the last request
	headers               []string        // of requests with a JSON body or without a body
}

func (d *documented) op() described {
	op, _ := theDocument().operation(d.method, d.pattern)
	return op
}

// example is the JSON body that the document shows, and whether the route takes a form instead.
func (d *documented) example() (body string, isForm bool) {
	content := d.op().RequestBody.Content
	body = string(content["application/json"].Example)
	return body, body == "" && len(content) > 0
}

// send makes the request that the document shows.
func (d *documented) send(query string) reply {
	if d.world == nil || d.method != "GET" { // what reads leaves it as it was
		d.world, d.fill = inhabited(d.T, d.name)
	}
	return d.ask(query)
}

// ask sends the request to the world as it is.
func (d *documented) ask(query string) reply {
	fill := d.fill
	body, isForm := d.example()
	body = cmp.Or(fill["body of "+d.name], body) // a feature names a body that no example can show, such as a signature
	body = strings.ReplaceAll(body, exampleDevice, fill["id"])
	headers := d.headers
	if isForm {
		file := "content"
		switch d.pattern {
		case api.ProtocolsPath:
			file = devicetypestest.Pump
		case platform.RegistrationsPath + "/bulk":
			file = deviceFile
		}
		content, header := form(d.T, `{"name":"n"}`, "f", "text/plain", file, false)
		body, headers = content, []string{header}
	}
	if code := fill["consent of "+d.name]; code != "" { // a feature names the code that its route always needs
		headers = append(slices.Clone(headers), platform.ConfirmHeader+": "+code)
	}
	if d.pattern == historyimport.Path {
		body, headers = readingsFile("urn:imei:1", "1"), []string{"Content-Type: text/csv"}
	}
	if d.pattern == "/tenant/oauth" {
		body, headers = "grant_type=PASSWORD&username=admin&password="+url.QueryEscape(adminWord), []string{"Content-Type: application/x-www-form-urlencoded"}
	}
	if strings.HasSuffix(d.pattern, "/measurements/series") && !strings.Contains(query, "source=") {
		query += "&source=" + fill["id"]
	}
	if strings.HasSuffix(d.pattern, "/measurements/series") && !strings.Contains(query, "dateFrom") && !strings.Contains(query, "dateTo") {
		query += "&dateFrom=2026-01-01&dateTo=2027-01-01"
	}
	if table := "/measurement/measurements /event/events /alarm/alarms"; d.method != "GET" && d.method != "POST" && strings.Contains(table, d.pattern) && !strings.Contains(query, "source=") {
		query += "&source=" + fill["id"]
	}
	if d.method == "DELETE" && d.pattern == platform.OperationsPath && query == "" {
		query = "status=PENDING"
	}
	if strings.HasSuffix(d.pattern, "/compare") && !strings.Contains(query, "with=") {
		query += "&with=profile:meter"
	}
	if strings.HasSuffix(d.pattern, "/template") && !strings.Contains(query, "kind=") {
		query += "&kind=full"
	}
	if d.pattern == platform.DevicesPath+"/measurements" {
		query = withChartParameters(query)
	}
	if strings.HasSuffix(strings.TrimSuffix(d.pattern, "/export"), "/consumption") {
		query = withConsumptionParameters(query)
	}
	if needed := fill[d.name]; needed != "" && query == "" { // a feature names the query that its route needs
		query = needed
	}
	d.query, _ = url.ParseQuery(query)
	if query != "" {
		query = "?" + query
	}
	d.asked = map[string]bool{}
	defer admin.Hear(func(name string) { d.asked[name] = true })()
	return d.world.do(d.method, address(d.pattern, fill)+query, body, headers...)
}

// success holds the answer against the status and media type of the document, and
// the example against its schema. world.do checks the schema of the answer.
func (d *documented) success() {
	r := d.send("")
	said, found := d.op().Responses[fmt.Sprint(r.status)]
	if !found {
		d.Fatalf("answered %d %s, which the document does not have", r.status, r.body)
	}
	if (said.Content == nil) != (r.body == "") {
		d.Fatalf("answered %q, the document says %v", r.body, said.Content)
	}
	got, _, _ := strings.Cut(r.header.Get("Content-Type"), ";")
	if said.Content != nil && said.Content["*/*"] == nil && said.Content[got] == nil {
		d.Errorf("answers %s, which the document does not have", got)
	}
	if example, _ := d.example(); example != "" {
		if err := theDocument().validate(d.method, d.pattern, "requestBody", example); err != nil {
			d.Errorf("the example %s: %v", example, err)
		}
	}
}

// parameters holds what a handler asks for, and what it refuses a wrong value of, against
// the document. Where a request changes something, only its declared parameters are tried.
func (d *documented) parameters(known []string) {
	var said []string
	for _, p := range d.op().Parameters {
		if at := strings.LastIndexByte(p.Ref, '/'); at >= 0 && theDocument().Components.Parameters[p.Ref[at+1:]].In == "query" {
			said = append(said, strings.TrimSuffix(p.Ref[at+1:], "Param"))
		} else if p.In == "query" {
			said, known = append(said, p.Name), append(slices.Clone(known), p.Name)
		}
	}
	d.send("")
	asked := d.asked
	if d.method != "GET" {
		known = said
	}
	if d.method == "GET" && len(said) == 0 && len(asked) == 0 {
		known = []string{"currentPage", "query", "withParents", "ids"} // one of each family
	}
	for _, name := range known {
		r := d.send(name + "=" + strings.Repeat("x", 1025))
		refused := r.status == http.StatusBadRequest && !strings.Contains(r.body, "is not supported") && !strings.Contains(r.body, "does not support the query parameter") && !strings.Contains(r.body, "unknown query parameter")
		if handled := refused || asked[name]; handled != slices.Contains(said, name) {
			d.Errorf("the parameter %s: handled %v, in the document %v: %d %s", name, handled, !handled, r.status, r.body)
		}
	}
	for name := range asked {
		if !slices.Contains(said, name) {
			d.Errorf("the parameter %s is not in the document", name)
		}
	}
}

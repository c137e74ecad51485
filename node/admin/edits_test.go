package admin_test

import (
	"cmp"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/platform"
	"dormouse/node/admin"
)

// field returns the JSON of a field of the resource at an address, or "" if there is no such field.
func (w *world) field(address string, names ...string) string {
	w.Helper()
	return encode(valueAt(decode(w.want(200, "GET", address, "").body), names...))
}

func TestChangeOfPathMovesTheDevice(t *testing.T) {
	w := newWorld(t)
	const configuration = registrationsPath + "/meter"
	id := member(t, w.want(201, "POST", registrationsPath, `{"endpointId":"meter","securityMode":"NO_SEC","path":"Water/North"}`).body, "id")
	other := member(t, w.want(201, "POST", platform.ObjectsPath, `{"name":"Other","c8y_IsDeviceGroup":{}}`).body, "id")
	w.want(201, "POST", platform.ObjectsPath+"/"+other+"/childAssets", `{"managedObject":{"id":"`+id+`"}}`)
	parents := platform.ObjectsPath + "?childAssetId=" + id
	check := func(path, groups string) {
		t.Helper()
		shown, listed := w.field(configuration, "path"), w.field(registrationsPath, "deviceRegistrations", "0", "path")
		in := sorted(w.listed(parents, "managedObjects", "name"))
		if shown != path || listed != path || in != groups {
			t.Errorf("the path is %s and is listed as %s, and the groups are %s; want %s and %s", shown, listed, in, path, groups)
		}
	}
	w.want(200, "PUT", configuration, `{"path":"Water/South"}`)
	check(`"Water/South"`, "Other South")

	w.want(422, "PUT", configuration, `{"path":"Water/East","registrationLifetime":"soon"}`)
	check(`"Water/South"`, "Other South")
	if east := w.listed(platform.ObjectsPath+"?text=East", "managedObjects", "name"); east != "" {
		t.Error("a rejected request has created a group")
	}

	south := w.listed(parents+"&text=South", "managedObjects", "id")
	w.want(200, "PUT", platform.ObjectsPath+"/"+south, `{"name":"Harbour"}`)
	w.want(200, "PUT", configuration, w.want(200, "GET", configuration, "").body)
	check(`"Water/Harbour"`, "Harbour Other")

	w.want(204, "DELETE", platform.ObjectsPath+"/"+south+"/childAssets/"+id, "")
	w.want(200, "PUT", configuration, w.want(200, "GET", configuration, "").body)
	check("", "Other")

	w.want(200, "PUT", configuration, `{"path":"Water/Harbour"}`)
	check(`"Water/Harbour"`, "Harbour Other")
	w.want(200, "PUT", configuration, `{"path":null}`)
	check("", "Other")
}

func TestChangeOfConfigurationKeepsOtherFragments(t *testing.T) {
	w := newWorld(t)
	const configuration = registrationsPath + "/meter"
	created := w.want(201, "POST", registrationsPath, `{"endpointId":"meter","securityMode":"NO_SEC","serializationFormat":"TLV","binaryDeliveryEncoding":"TLV"}`)
	device := platform.ObjectsPath + "/" + member(t, created.body, "id")
	// The fields of a configuration cannot express these values, except for the switch.
	const fragments = `{"c8y_RequiredAvailability":{"responseInterval":-1},"autoManageAvailabilityRequiredInterval":false,` +
		`"fwUpdateURL":"ftp://example.com/a","fwUpdateDeliveryMethod":"pull","awakeTimeRegistrationParameter":"5000"}`
	for _, c := range []struct{ body, changes string }{
		{`{"name":"x"}`, "name"},
		{"", ""}, // the configuration is written back
		{`{"wakeNumber":"+491701234567"}`, ""},
		{`{"path":"North"}`, ""},
		{`{"serializationFormat":"SENML-CBOR","binaryDeliveryEncoding":"HEX"}`, ""},
		{`{"serializationFormat":null}`, "serializationFormat"},
		{`{"fwUpdateURL":null}`, "fwUpdateURL"},
		{`{"availabilityRequiredInterval":30}`, "c8y_Availability.status c8y_RequiredAvailability.responseInterval"},
		{`{"availabilityRequiredInterval":null}`, "c8y_Availability.status c8y_RequiredAvailability.responseInterval"},
		{`{"autoManageAvailabilityRequiredInterval":true}`,
			"autoManageAvailabilityRequiredInterval c8y_Availability.status c8y_RequiredAvailability.responseInterval"},
	} {
		w.want(200, "PUT", device, fragments)
		before := decode(w.want(200, "GET", device, "").body)
		w.want(200, "PUT", configuration, cmp.Or(c.body, w.want(200, "GET", configuration, "").body))
		changes := differences(before, decode(w.want(200, "GET", device, "").body), "")
		changes = slices.DeleteFunc(changes, func(name string) bool { return name == "lastUpdated" })
		if got := strings.Join(changes, " "); got != c.changes {
			t.Errorf("%s has changed %q, want %q", c.body, got, c.changes)
		}
	}
}

func TestChangeOfAttributesAndPosition(t *testing.T) {
	w := newWorld(t)
	created := w.want(201, "POST", registrationsPath, `{"endpointId":"meter","securityMode":"NO_SEC","attributes":{"customer":"007","floor":"2"}}`)
	device := platform.ObjectsPath + "/" + member(t, created.body, "id")
	for _, c := range []struct {
		body                 string
		status               int
		attributes, latitude string
	}{
		{`{"attributes":{"customer":"7"}}`, 200, `{"customer":"7","floor":"2"}`, ""},
		{`{"latitude":53.5,"longitude":10}`, 200, `{"customer":"7","floor":"2"}`, "53.5"},
		{`{"attributes":{"floor":"3"},"registrationLifetim":500}`, 422, `{"customer":"7","floor":"2"}`, "53.5"},
		{`{"attributes":{"floor":"3"},"registrationLifetime":"soon"}`, 422, `{"customer":"7","floor":"2"}`, "53.5"},
		{`{"latitude":1}`, 422, `{"customer":"7","floor":"2"}`, "53.5"},
		{`{"attributes":{"floor":null}}`, 200, `{"customer":"7"}`, "53.5"},
		{`{"attributes":null,"latitude":null,"longitude":null}`, 200, "", ""},
	} {
		w.want(c.status, "PUT", registrationsPath+"/meter", c.body)
		attributes, latitude := w.field(device, "dormouse_Attributes"), w.field(device, "c8y_Position", "lat")
		if attributes != c.attributes || latitude != c.latitude {
			t.Errorf("%s: the attributes are %s and the latitude is %s, want %s and %s", c.body, attributes, latitude, c.attributes, c.latitude)
		}
	}
}

func TestRequestsThatWouldLoseAField(t *testing.T) {
	w := newWorld(t)
	device := w.device("meter")
	group := member(t, w.want(201, "POST", platform.ObjectsPath, `{"name":"North","c8y_IsDeviceGroup":{}}`).body, "id")
	w.want(201, "POST", platform.ObjectsPath+"/"+group+"/childAssets", `{"managedObject":{"id":"`+device+`"}}`)
	w.want(200, "PUT", platform.ObjectsPath+"/"+group, `{"childDevices":{"references":[]}}`)
	w.want(200, "PUT", platform.ObjectsPath+"/"+group, w.want(200, "GET", platform.ObjectsPath+"/"+group+"?withChildren=false", "").body)
	w.want(200, "PUT", platform.ObjectsPath+"/"+device, `{"self":"x","c8y_ActiveAlarmsStatus":{"critical":3}}`)
	const blank = "name.* only of spaces"
	for _, c := range []struct{ request, body, message string }{
		{"POST " + registrationsPath, `{"endpointId":"a","securityMode":"NO_SEC","atributes":{"a":"1"}}`, "did you mean attributes"},
		{"POST " + registrationsPath, `{"endpointId":"a","serverSecurity":{"securityMode":"NO_SEC","key":1}}`, "serverSecurity.key is not a field"},
		{"PUT " + registrationsPath + "/meter", `{"suspended":true}`, "/suspension"},
		{"POST " + platform.ObjectsPath, `{"managedObjects":[{"name":"Site"}]}`, "request of its own"},
		{"POST " + platform.ObjectsPath, `{"name":"Site","childAssets":{"references":[{"managedObject":{"id":"` + device + `"}}]}}`, "childAssets"},
		{"POST " + registrationsPath, `{"endpointId":"a","securityMode":"NO_SEC","name":"  "}`, blank},
		{"PUT " + registrationsPath + "/meter", `{"name":"\u00a0\u200b"}`, blank},
		{"PUT " + platform.ObjectsPath + "/" + device, `{"name":" "}`, blank},
		{"PUT " + platform.ObjectsPath + "/" + group, `{"name":"\t"}`, blank},
		{"PUT " + platform.ObjectsPath + "/" + group, `{"name":"\u3164\u2800"}`, blank},
		{"PUT " + platform.ObjectsPath + "/" + group, `{"name":""}`, "must have a name"},
		{"POST " + platform.ObjectsPath, `{"c8y_IsDeviceGroup":{}}`, "must have a name"},
		{"POST " + platform.ObjectsPath + "/" + group + "/childAssets", `{"name":"","c8y_IsDeviceGroup":{}}`, "must have a name"},
		{"PUT " + platform.ObjectsPath + "/" + group, `{"childAssets":{"references":[]}}`, "childAssets"},
		{"PUT " + platform.ObjectsPath + "/" + group, `{"self":"x","childAssets":{"references":[]}}`, "childAssets"},
		{"PUT " + platform.ObjectsPath + "/" + device, `{"c8y_ActiveAlarmsStatus":{"critical":3}}`, "set by the server"},
		{"PUT " + platform.ObjectsPath + "/" + group, `{"c8y_ActiveAlarmsStatus":{"critical":3}}`, "set by the server"},
		{"POST " + platform.ObjectsPath, `{"name":"  ","c8y_IsDeviceGroup":{}}`, blank},
	} {
		method, address, _ := strings.Cut(c.request, " ")
		message := member(t, w.want(422, method, address, c.body).body, "message")
		if !regexp.MustCompile(c.message).MatchString(message) {
			t.Errorf("%s %s: %s, want %s", c.request, c.body, message, c.message)
		}
	}
	w.want(422, "POST", platform.ObjectsPath, `{"name":"Sites","managedObjects":[]}`,
		"Content-Type: application/vnd.com.nsn.cumulocity.managedObjectCollection+json")
	if names := sorted(w.listed(platform.ObjectsPath, "managedObjects", "name")); names != "North meter" {
		t.Errorf("the objects are %q", names)
	}
	nameless := member(t, w.want(201, "POST", platform.ObjectsPath, `{"type":"site"}`).body, "id")
	w.want(422, "PUT", platform.ObjectsPath+"/"+nameless, `{"c8y_IsDeviceGroup":{}}`)
}

func TestCommonPasswordsCannotBeAllowed(t *testing.T) {
	const path = "/user/management/loginPolicy"
	w, _ := inhabited(t, path)
	w.want(200, "PUT", path, `{"rejectCommonPasswords":true}`)
	w.want(422, "PUT", path, `{"rejectCommonPasswords":false}`)
}

func TestChangeOfOneQuotaKeepsTheRest(t *testing.T) {
	w, _ := inhabited(t, "")
	const tenant = platform.TenantsPath + "/acme"
	w.want(200, "PUT", tenant, `{"customProperties":{"plan":"gold","seats":3,"quotas":{"devices":5,"requestsPerSecond":100}}}`)
	w.want(200, "PUT", tenant, `{"customProperties":{"quotas":{"storedBytes":7000000,"requestsPerSecond":0}}}`)
	w.want(200, "PUT", tenant, `{"customProperties":{"seats":null}}`)
	for _, quotas := range []string{`null`, `{"devices":null}`, `{"device":1}`, `{"devices":"1"}`} {
		w.want(422, "PUT", tenant, `{"customProperties":{"quotas":`+quotas+`}}`)
	}
	const want = `{"plan":"gold","quotas":{"devices":5,"operations":0,"requestsPerSecond":0,"storedBytes":7000000}}`
	if got := w.field(tenant, "customProperties"); got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// report posts a measurement, an event or an alarm, and returns its address.
func (w *world) report(collection, source, kind string, age time.Duration) string {
	w.Helper()
	at := time.Now().Add(-age).UTC().Format(time.RFC3339)
	body := fmt.Sprintf(`{"source":{"id":%q},"time":%q,"type":%q,"text":"x","severity":"MAJOR"}`, source, at, kind)
	return collection + "/" + member(w.T, w.want(201, "POST", collection, body).body, "id")
}

func TestChangeByFilterReopensOnlySelectedAlarms(t *testing.T) {
	w, _ := inhabited(t, "")
	device := w.device("meter")
	leak, lid := w.report(platform.AlarmsPath, device, "leak", time.Hour), w.report(platform.AlarmsPath, device, "lid", 0)
	w.want(200, "PUT", leak, `{"status":"CLEARED"}`)
	for _, c := range []struct{ filter, status, want string }{
		{"", "ACKNOWLEDGED", `"CLEARED""ACKNOWLEDGED"`},
		{"&type=leak", "ACTIVE", `"CLEARED""ACKNOWLEDGED"`},
		{"&resolved=true", "ACTIVE", `"ACTIVE""ACKNOWLEDGED"`},
	} {
		w.want(200, "PUT", platform.AlarmsPath+"?source="+device+c.filter, `{"status":"`+c.status+`"}`)
		if got := w.field(leak, "status") + w.field(lid, "status"); got != c.want {
			t.Errorf("%s for the filter %q: %s, want %s", c.status, c.filter, got, c.want)
		}
	}
}

func TestRevertNeedsNoDate(t *testing.T) {
	w, _ := inhabited(t, "")
	source := w.object("pump")
	for collection, want := range map[string]string{platform.MeasurementsPath: "new old", platform.EventsPath: "old new", platform.AlarmsPath: "old new"} {
		w.report(collection, source, "old", 48*time.Hour)
		w.report(collection, source, "new", time.Hour)
		for _, filter := range []string{"source=" + source, "pageSize=100"} {
			types := strings.Fields(w.listed(collection+"?revert=true&"+filter, path.Base(collection), "type"))
			types = slices.DeleteFunc(types, func(name string) bool { return name != "old" && name != "new" })
			if got := strings.Join(types, " "); got != want {
				t.Errorf("%s?%s: %s, want %s", collection, filter, got, want)
			}
		}
	}
}

func TestDeviceRoutesAcceptEndpointNames(t *testing.T) {
	w, fill := inhabited(t, "")
	for _, r := range admin.Routes(allFeatures()) {
		rest, isOfDevice := strings.CutPrefix(r.Pattern, platform.DevicesPath+"/{id}")
		if !isOfDevice || r.Method == "POST" || r.Method == "DELETE" { // those would change the device between the two requests
			continue
		}
		body := string(theDocument().Paths[r.Pattern][strings.ToLower(r.Method)].RequestBody.Content["application/json"].Example)
		byID := w.do(r.Method, platform.DevicesPath+"/"+fill["id"]+rest, body)
		byName := w.do(r.Method, platform.DevicesPath+"/urn:imei:1"+rest, body)
		if byName.status != byID.status {
			t.Errorf("%s %s: %d with the ID, and %d %s with the name", r.Method, r.Pattern, byID.status, byName.status, byName.body)
		}
	}
}

func TestIfMatchAcceptsTheTagOfACompressingProxy(t *testing.T) {
	w := newWorld(t)
	pump := platform.ObjectsPath + "/" + w.object("pump")
	for _, encoding := range []string{"gzip", "zstd"} {
		tag := strings.TrimSuffix(w.want(200, "GET", pump, "").header.Get("ETag"), `"`) + "-" + encoding + `"`
		w.want(200, "PUT", pump, `{"name":"`+encoding+`"}`, "If-Match: "+tag)
		w.want(412, "PUT", pump, `{"name":"stale"}`, "If-Match: "+tag)
	}
}

func TestWildcardsIgnoreCase(t *testing.T) {
	for _, c := range []struct {
		level             format.Level
		query, more, want string
	}{
		{format.Ninth, "name eq 'pump*'", "", "Pump1 pump2"},
		{format.Ninth, "name ne '*UMP*'", "", "Ölventil"},
		{format.Ninth, "name eq 'öl*'", "", "Ölventil"},
		{format.Ninth, "name eq 'pump1'", "", ""},
		{format.Ninth, "name eq 'pump*'", "&caseSensitive=true", "pump2"},
		{format.Ninth - 1, "name eq 'pump*'", "", "pump2"},
	} {
		w := newWorld(t, func(o *admin.Options) { o.FormatLevel = func() format.Level { return c.level } })
		for _, name := range []string{"Pump1", "pump2", "Ölventil"} {
			w.object(name)
		}
		got := sorted(w.listed(platform.ObjectsPath+"?query="+url.QueryEscape(c.query)+c.more, "managedObjects", "name"))
		if got != c.want {
			t.Errorf("%s%s at level %d: %q, want %q", c.query, c.more, c.level, got, c.want)
		}
	}
}

// A generated client returns the union of an operation's successful responses, so there must be only one type.
func TestOperationsHaveOneTypeOfResponse(t *testing.T) {
	w, _ := inhabited(t, "")
	paths := valueAt(decode(w.want(200, "GET", admin.DocumentPath, "").body), "paths").(object)
	for address, item := range paths {
		for method, operation := range item.(object) {
			schemas := map[string]bool{}
			for status, response := range valueAt(operation, "responses").(object) {
				content, _ := valueAt(response, "content").(object)
				for _, body := range content {
					if status[0] == '2' {
						schemas[encode(body)] = true
					}
				}
			}
			if len(schemas) > 1 {
				t.Errorf("%s %s has the responses %v", method, address, schemas)
			}
		}
	}
}

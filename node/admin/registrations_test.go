package admin_test

import (
	"strings"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

const (
	registrationsPath = platform.RegistrationsPath
	deviceKey         = "5ec2e7c0ffee"
)

func TestRegistrationLife(t *testing.T) {
	w := newWorld(t)
	nested := `{"endpointId":"490154203237518","serverSecurity":{"securityMode":"PSK","lwm2mPskId":"id","lwm2mPskKey":"` + deviceKey + `"},"awakeTimeRegistrationParameter":5000}`
	flat := `{"endpointId":"urn:dev/2","securityMode":"NO_SEC","type":"meter"}`
	r := w.want(201, "POST", registrationsPath, nested)
	const shown = `"lastUpdated":"TIME","suspended":false,"endpointId":"490154203237518","serverSecurity":{"securityMode":"PSK","lwm2mPskId":"id"},"awakeTimeRegistrationParameter":5000}`
	at := r.header.Get("Location")
	id := at[strings.LastIndex(at, "/")+1:]
	if w.maskTimes(r.body) != `{"id":"`+id+`",`+shown || at != w.url+registrationsPath+"/"+id {
		t.Errorf("%s at %s", r.body, at)
	}
	w.want(201, "POST", registrationsPath, flat)
	for _, name := range []string{id, "490154203237518"} { // a name of digits is no ID
		if got := w.want(200, "GET", registrationsPath+"/"+name, ""); got.body != r.body {
			t.Errorf("%s: %s", name, got.body)
		}
	}
	for _, name := range []string{"urn:dev/2", "urn:dev%2F2"} {
		w.want(200, "GET", registrationsPath+"/"+name, "")
	}
	if got := w.listed(registrationsPath, "deviceRegistrations", "endpointId"); sorted(got) != "490154203237518 urn:dev/2" {
		t.Errorf("listed %q", got)
	}
	if r := w.want(200, "PUT", registrationsPath+"/"+id, `{"type":"lamp","awakeTimeRegistrationParameter":null}`); !strings.Contains(r.body, `"type":"lamp"`) || strings.Contains(r.body, "awake") {
		t.Errorf("changed: %s", r.body)
	}
	w.want(204, "DELETE", registrationsPath+"/"+id, "")
	for _, method := range []string{"GET", "PUT", "DELETE"} {
		w.want(404, method, registrationsPath+"/"+id, "{}")
	}
	w.want(405, "PATCH", registrationsPath, "")
}

// TestRegistrationPath: a device is put into the group that its registration names.
func TestRegistrationPath(t *testing.T) {
	w := newWorld(t)
	for _, name := range []string{"a", "b"} {
		id := member(t, w.want(201, "POST", registrationsPath, `{"endpointId":"`+name+`","securityMode":"NO_SEC","path":"hall"}`).body, "id")
		if got := w.listed(platform.ObjectsPath+"/"+id+"/assetParents", "references", "self"); strings.Count(got, "/assetParents/") != 1 {
			t.Errorf("%s is in %q", name, got)
		}
	}
	w.want(422, "POST", registrationsPath, `{"endpointId":"c","securityMode":"NO_SEC","path":"/"}`)
	w.want(404, "GET", registrationsPath+"/c", "")
}

// TestRegistrationRefusals name the field, and never show a key.
func TestRegistrationRefusals(t *testing.T) {
	w := newWorld(t)
	w.want(201, "POST", registrationsPath, `{"endpointId":"a","securityMode":"PSK","lwm2mPskId":"i","lwm2mPskKey":"`+deviceKey+`"}`)
	for _, tc := range []struct {
		status       int
		body, begins string
	}{
		{409, `{"endpointId":"a","securityMode":"NO_SEC"}`, "endpointId "},
		{409, `{"endpointId":"b","securityMode":"PSK","lwm2mPskId":"i","lwm2mPskKey":"` + deviceKey + `"}`, "lwm2mPskId "},
		{422, `{"securityMode":"NO_SEC"}`, "endpointId is missing"},
		{422, `{"endpointId":"c","securityMode":"PSK","lwm2mPskId":"k","lwm2mPskKey":"` + deviceKey + `0"}`, "lwm2mPskKey "},
		{422, `{"endpointId":"c","securityMode":"NO_SEC","lwm2mPskKey":"` + deviceKey + `"}`, "lwm2mPskKey "},
		{422, `{"endpointId":"c","securityMode":"` + deviceKey + `"}`, "securityMode "},
		{400, `{"endpointId":"c"`, ""},
	} {
		r := w.want(tc.status, "POST", registrationsPath, tc.body)
		if !strings.Contains(r.body, `"message":"`+tc.begins) || strings.Contains(r.body, deviceKey) {
			t.Errorf("%s: %s", tc.body, r.body)
		}
	}
}

func TestRegistrationForms(t *testing.T) {
	w := newWorld(t)
	if r := w.want(200, "GET", registrationsPath+"/metadata", ""); !strings.Contains(r.body, `"$schema"`) || !strings.Contains(r.body, "lwm2mServerUri") {
		t.Errorf("%.200s", r.body)
	}
	for kind, column := range map[string]string{"nosec": "endpoint id", "psk": "lwm2m psk_key", "full": "fwUpdateURL"} {
		r := w.want(200, "GET", registrationsPath+"/template?kind="+kind, "")
		if !strings.Contains(r.body, column) || !strings.HasPrefix(r.header.Get("Content-Type"), "text/csv") {
			t.Errorf("%s: %s %s", kind, r.header.Get("Content-Type"), r.body)
		}
	}
	w.want(400, "GET", registrationsPath+"/template?kind=x", "")
}

func TestDeeds(t *testing.T) {
	w := newWorld(t)
	r := w.want(201, "POST", registrationsPath, `{"endpointId":"a","securityMode":"NO_SEC"}`)
	at := r.header.Get("Location")
	id := at[strings.LastIndex(at, "/")+1:]
	device := platform.DevicesPath + "/a"
	w.want(200, "PUT", device+"/suspension", `{"suspended":true}`)
	if r := w.want(200, "GET", registrationsPath+"/a", ""); !strings.Contains(r.body, `"suspended":true`) {
		t.Error(r.body)
	}
	w.want(422, "PUT", device+"/suspension", `{}`)
	w.want(422, "PUT", device+"/suspension", `{"suspended":"yes"}`)
	w.want(404, "PUT", platform.DevicesPath+"/b/suspension", `{"suspended":true}`)
	w.want(404, "POST", device+"/invalidate", "")
	w.want(422, "POST", device+"/move", `{"tenant":"a b"}`)
	w.want(422, "POST", device+"/move", `{}`)
	w.want(200, "POST", platform.DevicesPath+"/"+id+"/move", `{"tenant":"Lamps"}`)
	if got, _, err := w.node.Fleet.TenantOf(objectOf(t, id).Endpoint()); got != "lamps" {
		t.Errorf("moved to %q, %v", got, err)
	}
	w.want(404, "GET", registrationsPath+"/a", "")
	w.device("b")
	w.want(204, "POST", platform.DevicesPath+"/b/release", "")
	w.want(404, "GET", registrationsPath+"/b", "")
}

func objectOf(t *testing.T, text string) ids.Object {
	id, err := ids.ParseObject(text)
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// TestRotation: one key that its operator brings, or those of all that are selected.
func TestRotation(t *testing.T) {
	w := newWorld(t)
	const rotate = platform.CredentialsPath + "/rotate"
	w.want(201, "POST", platform.CredentialsPath, fakeCredentials("a", "i", "aa"))
	if r := w.want(200, "POST", rotate, `{"endpointId":"a","lwm2mPskKey":"bb"}`); !strings.Contains(r.body, `"lwm2mPskId":"i"`) || string(w.node.Key("a")) != "\xbb" {
		t.Errorf("%s", r.body)
	}
	w.want(404, "POST", rotate, `{"endpointId":"b","lwm2mPskKey":"bb"}`)
	w.want(422, "POST", rotate, `{"endpointId":"a","lwm2mPskKey":"b"}`)
	w.want(201, "POST", registrationsPath, `{"endpointId":"g","securityMode":"PSK_GENERATED","lwm2mServerUri":"coaps://h",`+
		`"bootstrapSecurityMode":"PSK","bootstrapPskId":"b","bootstrapPskKey":"00112233445566778899aabbccddeeff"}`)
	w.want(201, "POST", registrationsPath, `{"endpointId":"n","securityMode":"NO_SEC"}`)
	r := w.want(200, "POST", rotate+"?fragmentType=lwm2mEndpoint", "")
	if !strings.Contains(r.body, `"name":"g","rotated":true,"note":"The old key stays valid`) || !strings.Contains(r.body, `"name":"n","rotated":false,"reason":"endpointId`) {
		t.Error(r.body)
	}
	w.want(400, "POST", rotate+"?typo=x", "") // would be all
	w.want(400, "POST", rotate+"?pageSize=100", `{"endpointId":"a","lwm2mPskKey":"cc"}`)
	w.want(200, "POST", rotate+"?fragmentType=lwm2mEndpoint", "{ }")
}

// TestRegistrationDryRun tells all faults at once, also beside names that are taken, and makes nothing.
func TestRegistrationDryRun(t *testing.T) {
	w := newWorld(t)
	r := w.want(201, "POST", registrationsPath, `{"endpointId":"a","securityMode":"PSK","lwm2mPskId":"i","lwm2mPskKey":"`+deviceKey+`"}`)
	holder := `"device":{"id":"` + member(t, r.body, "id") + `","name":"a","creationTime":"TIME"}`
	for body, want := range map[string]string{
		`{"endpointId":"b","securityMode":"NO_SEC","colour":"red"}`:                    `{"faults":[{"field":"colour","reason":"is not a field of a device configuration"}]}`,
		`{"endpointId":"a","securityMode":"PSK","lwm2mPskId":"i","lwm2mPskKey":"000"}`: `{"faults":[{"field":"lwm2mPskKey","reason":"has an odd number of hex digits"},{"field":"endpointId","reason":"belongs to another device",` + holder + `}]}`,
		`{"endpointId":"c","securityMode":"PSK","lwm2mPskId":"i"}`:                     `{"faults":[{"field":"lwm2mPskKey","reason":"is required for the security mode PSK"},{"field":"lwm2mPskId","reason":"belongs to another device",` + holder + `}]}`,
	} {
		if got := w.want(200, "POST", registrationsPath+"?dryRun=true", body); w.maskTimes(got.body) != want {
			t.Errorf("%s\n%s, want\n%s", body, got.body, want)
		}
	}
	w.want(400, "POST", registrationsPath+"?dryRun=true", `{`)
	if got := w.listed(registrationsPath, "deviceRegistrations", "endpointId"); got != "a" {
		t.Errorf("there are %q", got)
	}
}

// TestFileDryRun tells of the first lines of a file, and registers nothing.
func TestFileDryRun(t *testing.T) {
	w := newWorld(t)
	file := "endpoint id;securityMode;lwm2m psk_id;lwm2m psk_key;installer\na;NO_SEC;;;x\nb;PSK;b;000;\n"
	want := `{"columns":["endpoint id","securityMode","lwm2m psk_id","lwm2m psk_key"],"unknownColumns":["installer"],"lines":2,"faults":[{"line":3,"endpointId":"b","column":"lwm2m psk_key","reason":"has an odd number of hex digits"}]}`
	if r := w.want(200, "POST", registrationsPath+"/bulk?dryRun=true", file, "Content-Type: text/csv"); r.body != want {
		t.Errorf("%s, want %s", r.body, want)
	}
	if r := w.want(422, "POST", registrationsPath+"/bulk?dryRun=true", "a;b\n1;2\n", "Content-Type: text/csv"); !strings.Contains(r.body, "contains no known column") {
		t.Error(r.body)
	}
	if got := w.listed(registrationsPath, "deviceRegistrations", "endpointId"); got != "" {
		t.Errorf("there are %q", got)
	}
}

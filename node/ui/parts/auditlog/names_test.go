package auditlog

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/client"
)

func TestAuditSentencesHaveNamesInPlaceOfIDs(t *testing.T) {
	expand := strings.NewReplacer("OBJECTS", "/inventory/managedObjects",
		"GROUP", "17914813126464987001", "METER", "17914813126464987002",
		"VERSION", "17914813126464987003", "PACKAGE", "17914813126464987004",
		"GONE", "17914813126464987005").Replace
	api := map[string]string{}
	for path, body := range map[string]string{
		"OBJECTS/GROUP":   `{"id":"GROUP","name":"Harbour"}`,
		"OBJECTS/METER":   `{"id":"METER","name":"meter-1"}`,
		"OBJECTS/PACKAGE": `{"id":"PACKAGE","name":"agent"}`,
		"OBJECTS/VERSION": `{"id":"VERSION","c8y_Software":{"version":"1.0"},` +
			`"additionParents":{"references":[{"managedObject":{"id":"PACKAGE"}}]}}`,
		"/audit/auditRecordsGONE": `{"auditRecords":[{},` +
			`{"changes":[{"attribute":"name","previousValue":"meter-0"}]}]}`,
		"/devicecontrol/operations/7": `{"deviceId":"METER","c8y_Command":{"text":"read /3"}}`,
		"/alarm/alarms/8":             `{"text":"Leak","source":{"id":"METER"}}`,
		"/event/events/9":             `{"text":"Door open","source":{"id":"METER"}}`,
	} {
		api[expand(path)] = expand(body)
	}
	get := func(path string, query url.Values, result any) error {
		if body, found := api[path+query.Get("source")]; found {
			return json.Unmarshal([]byte(body), result)
		}
		return errors.New("not found")
	}
	for _, c := range []struct{ activity, what, source, changes, want string }{
		{"child.added", "OBJECTS/VERSION", "VERSION", ``, "added version 1.0 to agent"},
		{"child.added", "OBJECTS/METER", "METER",
			`{"attribute":"name","newValue":"meter-1"}`,
			"created and added the member meter-1"},
		{"child.added", "OBJECTS/GROUP/childAssets", "GROUP",
			`{"attribute":"references","newValue":[{"managedObject":{"name":"a"}},{"managedObject":{"type":"pump"}}]}`,
			"added a, an unnamed pump to Harbour"},
		{"child.removed", "OBJECTS/GROUP/childAssets/GONE", "GROUP", ``, "removed meter-0 from Harbour"},
		{"object.removed", "OBJECTS/5", "5", `{"attribute":"id","previousValue":"5"},` +
			`{"attribute":"c8y_Firmware","previousValue":{"version":"2"}}`, "deleted version 2"},
		{"token.created", "user/ann", "",
			`{"attribute":"id","newValue":"2af3b1226d911b39"}`,
			"created the token without a label"},
		{"notification subscription.created", "notification subscription/1785", "",
			`{"attribute":"subscription","newValue":"billing"}`,
			"created the notification subscription billing"},
		{"device.invalidated", "/service/lwm2m-agent/devices/GONE/registration", "GONE", ``,
			"ended the registration of meter-0"},
		{"operation.changed", "/devicecontrol/operations/7", "", ``, "cancelled the operation “read /3” of meter-1"},
		{"operation.removed", "/devicecontrol/operations/6", "",
			`{"attribute":"deviceId","previousValue":"GONE"}`,
			"deleted the operation of meter-0"},
		{"alarm.changed", "/alarm/alarms/8", "", ``, "changed the alarm “Leak” of meter-1"},
		{"alarm.changed", "/alarm/alarms/6", "", ``, "changed the alarm that has since been deleted"},
		{"eventFile.created", "/event/events/9/binaries", "", ``, "created the event file “Door open” of meter-1"},
		{"measurement.removed", "/measurement/measurements/6", "",
			`{"attribute":"type","previousValue":"flow"},{"attribute":"source","previousValue":{"id":"METER"}}`,
			"deleted the measurement “flow” of meter-1"},
		{"alarms.removed", "/alarm/alarms?source=METER&type=12345678901234567", "", ``,
			"deleted alarms source=meter-1&type=12345678901234567"},
	} {
		r := Record{Activity: c.activity}
		d := &r.Details
		d.Subject, d.Query, _ = strings.Cut(expand(c.what), "?")
		d.Name = d.Subject[strings.LastIndex(d.Subject, "/")+1:]
		if _, child, found := strings.Cut(d.Subject, "/childAssets"); found {
			d.Relation, d.ChildID = "childAssets", strings.TrimPrefix(child, "/")
		}
		r.Source.ID = expand(c.source)
		if err := json.Unmarshal([]byte("["+expand(c.changes)+"]"), &r.Changes); err != nil {
			t.Fatal(err)
		}
		names := newNameResolver(get)
		line := r.sentence(nil, "acme", names.object(r.Source.ID))
		names.addNames(&r, &line)
		if got := strings.Join(strings.Fields(line.Did+" "+line.What+" "+line.Detail), " "); got != c.want {
			t.Errorf("%s %s: %q, want %q", c.activity, c.what, got, c.want)
		}
	}
}

func TestNamesWaitOnlyOnceForAnUnavailableCluster(t *testing.T) {
	requests := 0
	names := newNameResolver(func(string, url.Values, any) error {
		requests++
		return &client.Error{Status: http.StatusServiceUnavailable}
	})
	got := []string{names.label("1"), names.label("2"), names.describeDeviceItem("", "")}
	want := []string{"the object 1", "the object 2", "that cannot be looked up at the moment"}
	if requests != 1 || !slices.Equal(got, want) {
		t.Errorf("%d requests, and %q", requests, got)
	}
}

func TestAReplacedDeviceIsToldFromItsSuccessor(t *testing.T) {
	meter := platform.ManagedObjectJSON{ID: "7", Name: "Meter"}
	meter.Registration.ReplacedAt = time.Date(2026, 10, 14, 0, 0, 0, 0, time.UTC)
	if got := objectLabel(&meter); got != "Meter (replaced)" {
		t.Errorf("the label is %q", got)
	}
}

package firmware

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/codec/platform"
	"dormouse/node/ui/web/words"
)

func TestUpdateView(t *testing.T) {
	clock := words.Clock{Now: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC), Zone: time.FixedZone("", 3600)}
	const begun = `"phases":[{"name":"prepare","began":"2026-03-01T11:00:00Z"},{"name":"download","began":"2026-03-01T11:00:05Z"}]`
	for _, c := range []struct{ operation, phases, waits string }{
		{`"status":"PENDING","dormouse_Waiting":{"text":"Behind another."}`, "Waits, Not started, Not started, Not started, Not started", "Behind another."},
		{`"status":"EXECUTING","dormouse_Firmware":{"phase":"download","waiting":"Expected about 2026-03-01 13:30 UTC.",` + begun + `}`,
			"Done 5 s, Waits, Not started, Not started, Not started", "Expected about 14:30."},
		{`"status":"EXECUTING","dormouse_Firmware":{"phase":"install","late":true,` + begun + `}`, "Done 5 s, Done, Not needed, Late, Not started", ""},
		{`"status":"FAILED","dormouse_Firmware":{"phase":"download","ended":"2026-03-01T11:10:05Z",` + begun + `}`, "Done 5 s, Failed 10 min, Not started, Not started, Not started", ""},
		{`"status":"SUCCESSFUL","dormouse_Firmware":{"phase":"prepare","state":"ALREADY"}`, "Done, Not needed, Not needed, Not needed, Not needed", ""},
	} {
		var o updateOperation
		if err := json.Unmarshal([]byte("{"+c.operation+"}"), &o); err != nil {
			t.Fatal(err)
		}
		o.TextDetails.FirmwareWaiting = operations.SplitTimes(o.progress().Waiting)
		u := o.view("", clock)
		var phases []string
		for _, p := range u.Phases {
			phases = append(phases, strings.TrimSpace(p.State.Word+" "+p.Took))
		}
		if got := strings.Join(phases, ", "); got != c.phases || u.Waits != c.waits {
			t.Errorf("%s:\n%s %q, want\n%s %q", c.operation, got, u.Waits, c.phases, c.waits)
		}
	}
}

func TestUpdateOfADeviceThatFellBack(t *testing.T) {
	const verdict = `"status":"SUCCESSFUL","dormouse_Firmware":{"text":"Installed. The device runs 2.0.","versionNow":"2.0"}`
	for _, c := range []struct{ firmware, runs, want string }{
		{`{}`, "2.0", "runs"}, {`{}`, "1.0", "ran"}, {`{}`, "", "runs"}, {`{"versionResource":"/3/0/19"}`, "1.0", "runs"},
	} {
		var all []updateOperation
		if err := json.Unmarshal([]byte(`[{"c8y_Firmware":`+c.firmware+","+verdict+"}]"), &all); err != nil {
			t.Fatal(err)
		}
		all[0].TextDetails.FirmwareText = firmware.SplitText(all[0].progress().Text)
		if u, _ := updateViews(all, c.runs, words.Clock{Zone: time.UTC}); u.Text != "Installed. The device "+c.want+" 2.0." || u.Outdated != (c.want == "ran") {
			t.Errorf("%+v: %+v", c, u)
		}
	}
}

func TestCheckVersion(t *testing.T) {
	known := &platform.FirmwarePackage{DeviceType: "meter", Versions: []platform.FirmwareVersion{{Version: "1.1"}}}
	for _, c := range []struct {
		version, url, deviceType string
		file                     bool
		want, field              string
	}{
		{"1.10", "", "", true, "", ""},
		{"2", "coap://example.com/fw", "meter", false, "", ""},
		{"", "", "", true, "a name and a version", "version"},
		{"2", "", "", false, "Choose a file", "file"},
		{"2", "https://example.com/fw", "", true, "not both", "url"},
		{"2", "example.com/fw", "", false, "such as https://", "url"},
		{"1.1", "", "", true, "already has version 1.1", "version"},
		{"2", "", "valve", true, "a different device type", "type"},
	} {
		got, field := checkVersion(platform.FirmwareUpdate{Name: "fw", Version: c.version, URL: c.url}, c.file, c.deviceType, known)
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") || field != c.field {
			t.Errorf("%+v: %q at the field %q", c, got, field)
		}
	}
}

func TestTextOfAnUpdateKeepsTheWordsOfOthers(t *testing.T) {
	for text, want := range map[string]string{
		"The device reports success, but still runs still runs.":  "The device reported success, but still ran still runs.",
		"Installed, says the device. It still reports version 2.": "Installed, says the device. It still reported version 2.",
		"Installed. The device runs startDate.":                   "Installed. The device ran startDate.",
		"Oops: The device runs hot":                               "Oops: The device runs hot",
		"The device has no fwUpdateURL.":                          "The device has no “Address of the firmware”.",
	} {
		var all []updateOperation
		if err := json.Unmarshal([]byte(`[{"c8y_Firmware":{},"status":"FAILED","dormouse_Firmware":{"text":"`+text+`","versionNow":"2"}}]`), &all); err != nil {
			t.Fatal(err)
		}
		all[0].TextDetails.FirmwareText = firmware.SplitText(all[0].progress().Text)
		if u, _ := updateViews(all, "1", words.Clock{Zone: time.UTC}); u.Text != want {
			t.Errorf("%s\nbecomes %s", text, u.Text)
		}
	}
}

package platform

import (
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"
)

// What an LwM2M device is asked by the fragments of an operation, or why it is not.
func TestMeanings(t *testing.T) {
	for body, want := range map[string]string{
		`"c8y_Restart":{}`:                                         "execute /3/0/4",
		`"c8y_Restart":{},"description":"Restart"`:                 "execute /3/0/4",
		`"c8y_Restart":{},"ticket":{"number":5}`:                   "execute /3/0/4",
		`"c8y_Restart":{},"c8y_Command":null`:                      "execute /3/0/4",
		`"c8y_Restart":{},"c8y_Command":{"text":"execute /3/0/4"}`: "execute /3/0/4", // an operation that was read, asked for again
		`"c8y_Command":{"text":"read /3"},"deliveryType":"SMS"`:    "read /3",
		`"c8y_Command":{"text":"read /3"},"c8y_Notes":{"a":1}`:     "read /3",
		`"c8y_Command":{"text":"read /3"},"c8y_Restart":{}`:        "!c8y_Command and c8y_Restart request different actions",
		`"c8y_Relay":{"relayState":"OPEN"}`:                        "!c8y_Relay is not an operation that LwM2M devices support; the supported operations are c8y_Command, c8y_Firmware, c8y_Restart",
		`"c8y_Restart":{},"c8y_Relay":{"relayState":"OPEN"}`:       "!c8y_Relay is not an operation",
		`"x":5`: "!x is not an operation",
		`"c8y_Firmware":{"name":"a","version":"1","url":"http://127.0.0.1/a"}`: "fwupdate a;1;http://127.0.0.1/a",
		`"c8y_Firmware":{"name":"a;b","version":" 1 ","force":true}`:           `fwupdate -f "a;b";1;`,
		`"c8y_Firmware":{"name":"a\nexecute /3/0/5","version":"1"}`:            "!without control characters",
		`"c8y_Firmware":{"url":"/inventory/binaries/1\nexecute /3/0/5"}`:       "!without control characters",
		`"c8y_Firmware":{"name":"a","version":1.10}`:                           "!the string fields name, version and url",
		`"c8y_Firmware":{"name":"a","version":"1","url":"a.bin"}`:              "!expected a url such as",
		`"c8y_Firmware":{}`: "!expected a url, or the name and the version",
		`"c8y_SoftwareUpdate":[{"name":"a","action":"install"}],"description":"install"`: "!item 1: expected a name and a version",
		`"c8y_DeviceProfile":{},"profileId":"5","profileName":"p"`:                       "!expected at least one item to install",
		`"c8y_UploadConfigFile":{}`:                                                      "!c8y_UploadConfigFile is not supported",

		`"c8y_SoftwareUpdate":[{"id":"7","name":"a","version":"1","url":" ","action":"delete"}]`: `swupdate [{"name":"a","version":"1","action":"delete"}]`,
		`"c8y_SoftwareUpdate":[{"name":"a","softwareType":"component","action":"delete"}]`:       "!expected a software package to delete",
		`"c8y_SoftwareUpdate":[{"name":"a","version":"1"},{"name":"a","version":"2"}]`:           "!each name only once",
		`"c8y_SoftwareUpdate":[{"name":"a","version":"1","action":"remove"}]`:                    "!install or delete",
		`"c8y_SoftwareList":[]`:                          `swupdate -only []`,
		`"c8y_SoftwareList":{}`:                          "!expected a list",
		`"c8y_SoftwareList":[],"c8y_Software":{"a":"1"}`: "!request different actions",
		`"c8y_Software":{"b":"2","a":"1"}`:               `swupdate -only [{"name":"a","version":"1"},{"name":"b","version":"2"}]`,
		`"c8y_DeviceProfile":{"software":[{"name":"a","version":"1"}],"configuration":[{}]}`:                                                     "!does not support configuration files",
		`"c8y_DeviceProfile":{"software":[{"name":"a","version":"1"}],"firmware":{"name":"a","version":"2","isPatch":false},"configuration":[]}`: `swupdate [{"name":"a","version":"2","softwareType":"firmware"},{"name":"a","version":"1"}]`,
		// The server's own list counts only while it completes what is asked.
		`"c8y_Software":{"a":"1"},"dormouse_Software":{"only":true,"software":[{"name":"a","version":"1","url":"coap://h/?a&b"}]}`: `swupdate -only [{"name":"a","version":"1","url":"coap://h/?a&b"}]`,
		`"c8y_Software":{"a":"2"},"dormouse_Software":{"only":true,"software":[{"name":"a","version":"1","url":"coap://h/"}]}`:     `swupdate -only [{"name":"a","version":"2"}]`,
	} {
		n, err := ParseNewOperation([]byte(`{"deviceId":"7",` + body + `}`))
		if err != nil {
			t.Errorf("%s: %v", body, err)
			continue
		}
		meant, err := n.ForLwM2M()
		fault, refused := strings.CutPrefix(want, "!")
		if refused && (!errors.Is(err, ErrShape) || !strings.Contains(err.Error(), fault)) || !refused && (err != nil || meant.Text != want || !reflect.DeepEqual(meant.Fragments, n.Fragments)) {
			t.Errorf("%s: %+v, %v, want %s", body, meant, err, want)
		}
	}
	for _, nothing := range []string{`"description":"look"`, `"profileId":"5","x":null`, `"c8y_Command":{"text":""},"c8y_Restart":{}`} {
		if n, err := ParseNewOperation([]byte(`{"deviceId":"7",` + nothing + `}`)); !errors.Is(err, ErrShape) {
			t.Errorf("%s asks for nothing: %+v, %v", nothing, n, err)
		}
	}
}

func TestOperationWithoutCommand(t *testing.T) {
	at := time.UnixMilli(1_793_534_400_250).UTC()
	o := Operation{ID: 5, Device: 7, Status: Pending, Created: at, Updated: at, Fragments: fragments(t, `{"c8y_Restart":{}}`),
		Waiting: &Waiting{WaitsForAgent, "Nobody has taken it.", at, 2, nil}}
	const form = `{"id":"5","self":"/devicecontrol/operations/5","deviceId":"7","status":"PENDING","creationTime":"2026-11-01T12:00:00.250Z","lastUpdated":"2026-11-01T12:00:00.250Z",` +
		`"dormouse_Waiting":{"reason":"AGENT","text":"Nobody has taken it.","until":"2026-11-01T12:00:00.250Z","position":2},"c8y_Restart":{}}`
	if got := string(AppendOperation(nil, &o, "")); got != form {
		t.Errorf("got  %s\nwant %s", got, form)
	}
	if got, err := ParseOperation([]byte(form)); err != nil || !reflect.DeepEqual(got, o) {
		t.Errorf("parsed %+v, %v", got, err)
	}
}

// Of an operation that the server carries out a client may change the status; it may write
// back what it read, also when the result has come since.
func TestOperationChanges(t *testing.T) {
	o := Operation{ID: 5, Device: 7, Status: Executing, Text: "read /3", Result: "5", Fragments: fragments(t, `{"description":"look"}`)}
	for body, want := range map[string]string{
		`{"status":"FAILED"}`: "",
		`{"status":"FAILED","failureReason":"no","id":"5","lastUpdated":"2026-01-31","c8y_Command":{"text":"read /3"},"description":"look","dormouse_Waiting":{}}`: "",
		`{"status":"FAILED","x":null,"y":{}}`:                     "",
		`{"status":"FAILED","description":"else"}`:                "description cannot be changed",
		`{"status":"FAILED","c8y_Command":{"text":"read /3/0"}}`:  "c8y_Command cannot be changed",
		`{"description":"look"}`:                                  "status is missing",
		`{"status":"FAILED","deliveryType":"SMS"}`:                "deliveryType cannot be changed",
		`{"status":"EXECUTING","c8y_Command":{"text":"read /3"}}`: "", // the endpoint says what follows what
	} {
		c, err := ParseOperationChange([]byte(body))
		if err == nil {
			err = c.Ends(&o)
		}
		if want == "" && err != nil || want != "" && (!errors.Is(err, ErrShape) || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %v, want %q", body, err, want)
		}
	}
}

func TestKept(t *testing.T) {
	shown := fragments(t, `{"a":{"b":1,"c":[2,3]},"n":12345678901234567890,"t":"x","off":false}`)
	for body, want := range map[string]string{
		`{}`: "", `{"a":{"c":[2,3],"b":1}}`: "", `{"a":{"b":1}}`: "a", `{"a":null}`: "a", `{"n":12345678901234567891}`: "n", `{"n":12345678901234567890}`: "",
		`{"t":"x","new":""}`: "", `{"new":0}`: "new", `{"new":true}`: "new", `{"off":true}`: "off", `{"new":{},"more":[],"last":false}`: "",
	} {
		if got := fragments(t, body).Other(shown); got != want {
			t.Errorf("%s: %q, want %q", body, got, want)
		}
	}
	if err := fragments(t, `{"a":1,"b":null,"c":{}}`).Only("a"); err != nil {
		t.Error(err)
	}
	if err := fragments(t, `{"a":1,"b":1}`).Only("a", "d"); !errors.Is(err, ErrShape) || !strings.Contains(err.Error(), `unknown field "b"; the valid fields are a, d`) {
		t.Error(err)
	}
}

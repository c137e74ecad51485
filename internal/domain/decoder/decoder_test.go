package decoder

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
)

func TestRequest(t *testing.T) {
	q := Request{Device: 12345, Path: lwm2m.NewPath(33456, 0, 123), Service: "my-decoder", Value: []byte{0x83, 0x18, 0}}
	const want = `{"args":{"resourcePath":"/33456/0/123"},"sourceDeviceId":"12345","serviceKey":"my-decoder","value":"831800","status":"IN_PROGRESS"}`
	if got := string(q.Append(nil)); got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// The example of the Standard Webhooks specification.
func TestSign(t *testing.T) {
	got := Sign(KeyOf("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"), "msg_p5jXN8AQM9LWM0D4loKWxJek", time.Unix(1614265330, 0), []byte(`{"test": 2432232314}`))
	if got != "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=" {
		t.Error(got)
	}
	for _, secret := range []string{"word", "whsec_", "whsec_!"} {
		if string(KeyOf(secret)) != secret {
			t.Errorf("%s became %q", secret, KeyOf(secret))
		}
	}
}

var valueTime = time.Date(2026, 1, 31, 12, 0, 0, 0, time.UTC)

func TestAnswer(t *testing.T) {
	const body = `{"alarms":[{"source":{"id":null},"type":"a","text":"alarm","severity":"MINOR","status":"ACTIVE","time":"2020-03-03T12:03:23.845Z","more":"data"},{"type":"b","text":"x","severity":"MAJOR","status":"CLEARED"}],
		"events":[{"source":{"id":"1"},"type":"e","text":"event","time":null}],
		"measurements":[{"type":"m","series":"s","time":"2019-02-07T11:05:55.271Z","fragmentsToCopyFromSourceDevice":["IMEI","none"],"deviceFragmentPrefix":"d!","deviceNameFragment":null,"includeDeviceName":true,
			"additionalProperties":{"foo":"bar","time":"no"},"values":[{"seriesName":"byte 0","unit":"u","value":10},{"seriesName":"byte 1","value":-1.5}]},
			{"type":"m","series":"s","fragmentsToCopyFromSourceDevice":null,"includeDeviceName":false,"additionalProperties":null,"values":[{"seriesName":"n","unit":null,"value":1}]}],
		"dataFragments":[{"key":"/999/433/3","value":"12"},{"key":"999/0/4","value":1.5},{"key":"/999/0/5","value":7},{"key":"/999/0/6/1","value":true},{"key":"/c8y_Valve/open","value":{"by":1}}],
		"success":true,"unknown":[]}`
	a, err := ParseAnswer([]byte(body), 42, valueTime)
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	for i := range a.Measurements {
		m := &a.Measurements[i]
		fragments := platform.Fragments{{Name: "IMEI", Raw: []byte(`"49"`)}}
		fmt.Fprintf(&b, "%s %s\n", platform.AppendMeasurement(nil, &m.Measurement, ""), m.Others("pump", fragments))
	}
	for i := range a.Events {
		fmt.Fprintf(&b, "%s %s %s %s\n", a.Events[i].Source, a.Events[i].Type, a.Events[i].Text, a.Events[i].Time.Format(time.RFC3339))
	}
	for i := range a.Alarms {
		x := &a.Alarms[i]
		fmt.Fprintf(&b, "%s %s %s %s %s %s\n", x.Source, x.Type, x.Severity, x.Status, x.Time.Format(time.RFC3339), x.Other.Append(nil))
	}
	for _, v := range a.Values {
		fmt.Fprintf(&b, "%s %s %s\n", v.Path, v.Value.Kind(), v.Value)
	}
	fmt.Fprintf(&b, "%s %v", a.Fragments.Append(nil), a.Refused)
	const want = `{"id":"","self":"/measurement/measurements/","source":{"id":"42","self":"/inventory/managedObjects/42"},"time":"2019-02-07T11:05:55.271Z","type":"m","s":{"byte 0":{"value":10,"unit":"u"},"byte 1":{"value":-1.5}},"foo":"bar"} {"foo":"bar","d!IMEI":"49","d!Name":"pump"}
{"id":"","self":"/measurement/measurements/","source":{"id":"42","self":"/inventory/managedObjects/42"},"time":"2026-01-31T12:00:00.000Z","type":"m","s":{"n":{"value":1}}} 
42 e event 2026-01-31T12:00:00Z
42 a MINOR ACTIVE 2020-03-03T12:03:23Z {"more":"data"}
42 b MAJOR CLEARED 2026-01-31T12:00:00Z {}
/999/433/3 String 12
/999/0/4 Float 1.5
/999/0/5 Integer 7
/999/0/6/1 Boolean true
{"c8y_Valve/open":{"by":1}} false`
	if got := b.String(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	a, err = ParseAnswer([]byte(`{"success":false,"message":"no"}`), 42, valueTime)
	if err != nil || !a.Refused || a.Message != "no" {
		t.Errorf("%+v, %v", a, err)
	}
}

// The platform's Java SDK writes absent members as null.
func TestAnswerOfTheSDK(t *testing.T) {
	for body, want := range map[string]string{
		`{"self":null,"alarms":null,"alarmTypesToUpdate":null,"events":null,"measurements":null,"dataFragments":null,"message":null,"success":true}`: `[] {}`,
		`{"alarmTypesToUpdate":[]}`: `[] {}`,
		`{"alarmTypesToUpdate":{"CLEARED":["a","b"],"ACTIVE":["c"],"ACKNOWLEDGED":["d"]}}`:                                                                                `[{d ACKNOWLEDGED} {a CLEARED} {b CLEARED}] {}`,
		`{"dataFragments":[{"key":"a/b/c","value":null,"valueAsObject":false},{"key":"d","value":"x","valueAsObject":null},{"key":"e","value":"x","valueAsObject":[1]}]}`: `[] {"a/b/c":false,"d":"x","e":[1]}`,
	} {
		a, err := ParseAnswer([]byte(body), 42, valueTime)
		if got := fmt.Sprintf("%v %s", a.AlarmUpdates, a.Fragments.Append(nil)); err != nil || got != want {
			t.Errorf("%s: %s, %v; want %s", body, got, err, want)
		}
	}
}

// An answer that cannot be stored names the place.
func TestAnswerFaults(t *testing.T) {
	for body, want := range map[string]string{
		``:                          "",
		`<html>`:                    "at byte",
		`[1]`:                       "expected a JSON object",
		`{"measurements":5}`:        "measurements has the wrong type: it must not be a JSON number",
		`{"measurements":[{}]}`:     "measurements[0]: the field \"type\" is missing",
		`{"alarms":[{"type":"t"}]}`: "alarms[0]",
		`{"events":[[]]}`:           "events[0]",
		`{"measurements":[{},5]}`:   "measurements[1] has the wrong type: it must not be a JSON number",
		`{"success":"yes"}`:         "success has the wrong type: it must not be a JSON string",
		`{"dataFragments":[{}]}`:    "dataFragments[0]: the field \"value\" is missing",
		`{"dataFragments":[{"key":"/1/2","value":1}]}`:                                                       "not the path of a resource",
		`{"dataFragments":[{"key":"/1/2/3","value":{}}]}`:                                                    "must be a string, a number or a Boolean",
		`{"dataFragments":[{"key":"70000/0/1","value":1}]}`:                                                  "must be a resource path such as",
		`{"alarmTypesToUpdate":["leak"]}`:                                                                    "alarmTypesToUpdate: must be an object",
		`{"alarmTypesToUpdate":{"GONE":["leak"]}}`:                                                           `"GONE" is not an alarm status`,
		`{"dataFragments":[{"key":"a/b/c/d/e/f/g/h/i","value":1}]}`:                                          "must be a resource path such as",
		`{"measurements":[{"type":"t","series":"s","values":[{"seriesName":"a"}]}]}`:                         "values[0].value is missing",
		`{"measurements":[{"type":"t","series":"s","values":[{"seriesName":"a","value":"x"}]}]}`:             "",
		`{"measurements":[{"type":"t","series":"s","time":"then","values":[{"seriesName":"a","value":1}]}]}`: "not a valid time (at byte",
		`{"events":[` + strings.Repeat(`{},`, MaxItems) + `{}]}`:                                             "1001 items",
	} {
		_, err := ParseAnswer([]byte(body), 1, valueTime)
		if !errors.Is(err, ErrAnswer) || !strings.Contains(err.Error(), want) {
			t.Errorf("%.80s: %v, want %q", body, err, want)
		}
	}
}

func FuzzAnswer(f *testing.F) {
	f.Add([]byte(`{"measurements":[{"type":"m","series":"s","values":[{"seriesName":"a","value":1}]}],"dataFragments":[{"key":"a/b","value":1}]}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		a, err := ParseAnswer(b, ids.Object(1), valueTime)
		for i := range a.Measurements {
			if m := &a.Measurements[i]; err == nil && len(m.Series) != len(m.Values) {
				t.Errorf("%d series, %d values", len(m.Series), len(m.Values))
			}
		}
	})
}

func TestTargets(t *testing.T) {
	private := []string{"127.0.0.1", "10.1.2.3", "172.16.0.1", "192.168.1.1", "169.254.169.254", "100.64.0.1", "0.0.0.0", "224.0.0.1", "255.255.255.255", "::", "::1", "fe80::1%eth0", "fc00::1", "ff02::1", "::ffff:127.0.0.1", "64:ff9b::a00:1", "2002:a00:1::", "2001::1"}
	public := []string{"1.1.1.1", "8.8.8.8", "172.32.0.1", "2606:4700::1111", "::ffff:8.8.8.8"}
	for _, c := range []struct {
		text         string
		private, yes []string
	}{
		{"", private, public},
		{"any", nil, append(private, public...)},
		{"127.0.0.1, 10.0.0.0/8,::1", []string{"127.0.0.2", "192.168.1.1", "fe80::1"}, append(public, "127.0.0.1", "::ffff:127.0.0.1", "10.9.9.9", "::1")},
	} {
		var targets Targets
		if c.text != "" {
			var err error
			if targets, err = ParseTargets(c.text); err != nil {
				t.Fatal(err)
			}
		}
		for _, a := range c.private {
			if targets.Allow(netip.MustParseAddr(a)) {
				t.Errorf("%q allows %s", c.text, a)
			}
		}
		for _, a := range c.yes {
			if !targets.Allow(netip.MustParseAddr(a)) {
				t.Errorf("%q does not allow %s", c.text, a)
			}
		}
	}
	if (Targets)(nil).Allow(netip.Addr{}) {
		t.Error("no address is allowed")
	}
	for _, text := range []string{"", "private", "10.0.0.0/33", "127.0.0.1:80"} {
		if _, err := ParseTargets(text); err == nil {
			t.Errorf("%q is taken", text)
		}
	}
}

func TestAddress(t *testing.T) {
	for text, want := range map[string]string{
		"https://d.example.com":              "https://d.example.com/decode",
		"http://127.0.0.1:8090/":             "http://127.0.0.1:8090/decode",
		"https://d.example.com/decode":       "https://d.example.com/decode",
		"https://d.example.com/v1/x?key=1#a": "https://d.example.com/v1/x/decode?key=1",
		"d.example.com":                      "", "ftp://d": "", "http://": "", "http://a:b@d": "", "": "", "http://[::1": "",
	} {
		if got, err := Address(text); got != want || (err != nil) != (want == "") {
			t.Errorf("%q: %q, %v, want %q", text, got, err, want)
		}
	}
}

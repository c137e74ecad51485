package cli

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/client"
)

func TestCommandText(t *testing.T) {
	for _, tt := range []struct {
		words []string
		in    string
		want  string
	}{
		{[]string{"read", "/3/0/9"}, "", "read /3/0/9"},
		{[]string{" read /3/0/9 "}, "", "read /3/0/9"},
		{[]string{"read /3/0/9", "read /3/0/0"}, "", "read /3/0/9\nread /3/0/0"},
		{[]string{"write", "-r", "/3303/0/5601", "-5"}, "", "write -r /3303/0/5601 -5"},
		{[]string{"create", "/3303", `{"id": 1}`}, "", `create /3303 {"id": 1}`},
		{[]string{"-"}, "\ufeffread /3\r\n\r\n", "read /3"},
	} {
		a := askCommand{invocation: &invocation{System: System{In: strings.NewReader(tt.in)}}}
		if got, err := a.operationText(tt.words); got != tt.want || err != nil {
			t.Errorf("%q: %q, %v, want %q", tt.words, got, err, tt.want)
		}
	}
}

func TestAbsence(t *testing.T) {
	now := time.Date(2026, 1, 31, 12, 0, 0, 0, time.Local)
	at := func(d time.Duration) string { return string(platform.AppendTime(nil, now.Add(d))) }
	for want, text := range map[string]string{
		"":                    `{"c8y_Connection":{"status":"CONNECTED"}}`,
		"has never connected": `{"c8y_Connection":{"status":"DISCONNECTED"},"c8y_Availability":{"lastMessage":""}}`,
		"is asleep, and is expected to check in at about 15:10": `{"c8y_Connection":{"status":"DISCONNECTED"},"c8y_Availability":{"lastMessage":"` + at(-time.Hour) + `"},
			"c8y_LwM2MRegistration":{"registered":true,"nextContactExpected":"` + at(190*time.Minute) + `"}}`,
		"is asleep, and is expected to check in at about 2026-02-01 12:00": `{"c8y_Connection":{"status":"DISCONNECTED"},"c8y_Availability":{"lastMessage":"` + at(-time.Hour) + `"},
			"c8y_LwM2MRegistration":{"registered":true,"nextContactExpected":"` + at(24*time.Hour) + `"}}`,
		"is late: it was expected to check in at about 11:30": `{"c8y_Connection":{"status":"DISCONNECTED"},"c8y_Availability":{"lastMessage":"` + at(-time.Hour) + `"},
			"c8y_LwM2MRegistration":{"registered":true,"nextContactExpected":"` + at(-30*time.Minute) + `"}}`,
		"is not registered; its last message arrived at 11:00":                   `{"c8y_Connection":{"status":"DISCONNECTED"},"c8y_Availability":{"lastMessage":"` + at(-time.Hour) + `"}}`,
		"is suspended, and cannot connect until you run dormouse devices resume": `{"c8y_Connection":{"status":"CONNECTED"},"c8y_LwM2MRegistration":{"suspended":true}}`,
	} {
		var d client.Device
		if err := json.Unmarshal([]byte(text), &d); err != nil {
			t.Fatal(err)
		}
		if got := new(invocation).describeAbsence(&d, now); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

// TestInterrupted: Ctrl-C leaves the operation, and says so.
func TestInterrupted(t *testing.T) {
	w := newWorld(t)
	w.devices(Done, "", "add", "slow")
	node, err := url.Parse(w.url)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(node)
	between := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		proxy.ServeHTTP(rw, r)
		if r.Method == http.MethodGet && strings.HasPrefix(r.URL.Path, platform.OperationsPath) { // it waits
			_ = syscall.Kill(syscall.Getpid(), syscall.SIGINT)
		}
	}))
	defer between.Close()
	var o, e strings.Builder
	status := Run("ask", []string{"slow", "read /3", "--timeout", "1m"}, System{nil, &o, &e, func(name string) string { return map[string]string{APIVariable: between.URL}[name] }})
	if status != Interrupted || !strings.Contains(e.String(), "to cancel it") {
		t.Errorf("status %d: %s%s", status, o.String(), e.String())
	}
}

func TestColumnsKeepTheirWidth(t *testing.T) {
	var b strings.Builder
	c := columns{out: &b}
	for _, row := range [][]string{{"A", "NAME", "X"}, {"größer", "b", "c"}, nil, {"a", "b", "c"}} {
		if row == nil {
			_ = c.flush()
			continue
		}
		_ = c.row(row...)
	}
	if err := c.end(nil); err != nil {
		t.Error(err)
	}
	if want := "A       NAME  X\ngrößer  b     c\na       b     c\n"; b.String() != want {
		t.Errorf("%s\nwant\n%s", b.String(), want)
	}
}

func TestUnits(t *testing.T) {
	a := resultPrinter{invocation: &invocation{}, names: parseResourceNames("/3/0/9 Battery Level: 61\n/33605/0/1: 5\nfree text: x\n"), units: map[string]string{"/3303/0": "°C"}}
	if !slices.Equal([]string{a.unitOf("/3/0/9"), a.unitOf("/33605/0/1"), a.unitOf("/3303/0/5700"), a.unitOf("/3303/0/5750"), a.unitOf("location")}, []string{"%", "", "°C", "", ""}) || len(a.names) != 1 {
		t.Errorf("%+v", a)
	}
}

func TestANameBeforeAResultIsOnlyText(t *testing.T) {
	var out strings.Builder
	a := resultPrinter{invocation: new(invocation), prefix: "urn:a%20b: "}
	a.Out = &out
	if a.printLine("%s", "21 %"); out.String() != "urn:a%20b: 21 %\n" {
		t.Error(out.String())
	}
}

func TestPatternOfDeviceList(t *testing.T) {
	for pattern, want := range map[string]string{`o'`: `'*o''*'`, `'a*'`: `'''a*'''`, `a\*b`: `'a\\*b'`} {
		if got, err := new(deviceList).filter(pattern); err != nil || !strings.HasSuffix(got, " name eq "+want+")") {
			t.Errorf("%s: %s, %v; want %s", pattern, got, err, want)
		}
	}
	if got, want := queryLiteral(`a\*'`), `'a\\\*'''`; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

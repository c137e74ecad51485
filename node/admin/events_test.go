package admin_test

import (
	"strings"
	"testing"
	"time"

	"dormouse/actors/lifecycle"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

func TestEvents(t *testing.T) {
	w := newWorld(t)
	device := w.device("meter")
	id, err := ids.ParseObject(device)
	if err != nil {
		t.Fatal(err)
	}
	for i, e := range []lifecycle.Event{
		{Type: lifecycle.BootstrapStart, Text: "a"}, {Type: lifecycle.BootstrapEnd, Number: 1, Text: "b"}, {Type: lifecycle.Registration, Text: "c"},
	} {
		e.At = time.Date(2026, 1, 31, 12, i, 0, 0, time.UTC)
		w.node.PutEvent(id, e)
	}
	for query, want := range map[string]string{
		"":                                   "c b a",
		"&revert=true":                       "a b c",
		"&type=c8y_LWM2MDeviceBootstrapEnd":  "b",
		"&dateFrom=2026-01-31T12:01:00.000Z": "c b",
		"&dateTo=2026-01-31T12:01:00.000Z":   "a",
		"&pageSize=1&currentPage=2":          "b",
	} {
		if got := w.listed("/event/events?source="+device+query, "events", "text"); got != want {
			t.Errorf("%s: %q, want %q", query, got, want)
		}
	}
	second := w.listed("/event/events?type=c8y_LWM2MDeviceBootstrapEnd&source="+device, "events", "id")
	if got := w.want(200, "GET", "/event/events/"+second, "").body; !strings.Contains(got, `"source":{"id":"`+device+`"`) {
		t.Error(got)
	}
	w.want(404, "GET", "/event/events/x", "")
	w.want(404, "GET", "/event/events?source=7", "")
	if got := w.listed("/event/events?createdFrom=2026-01-31T12:01:00&pageSize=5000", "events", "text"); got != "c b" {
		t.Errorf("of all devices: %q", got)
	}
	for _, bad := range []string{"?source=x", "?source=0", "?lastUpdatedTo=yesterday", "?source=" + device + "&dateFrom=x", "?source=" + device + "&fragmentType=y"} {
		w.want(400, "GET", "/event/events"+bad, "")
	}
}

// TestTriggers: a device is told to ask for its bootstrap, or to update, by operations.
func TestTriggers(t *testing.T) {
	w := newWorld(t)
	device := w.device("meter")
	for what, text := range map[string]string{"bootstrap": "execute /1/0/9", "update": "execute /1/0/8"} {
		path := platform.DevicesPath + "/" + device + "/" + what
		r := w.want(201, "POST", path, "", "Idempotency-Key: k")
		if !strings.Contains(r.body, `"c8y_Command":{"text":"`+text+`"}`) || !strings.Contains(r.header.Get("Location"), "/devicecontrol/operations/") {
			t.Errorf("%s: %s at %s", what, r.body, r.header.Get("Location"))
		}
		if again := w.want(201, "POST", path, "", "Idempotency-Key: k"); again.body != r.body {
			t.Errorf("%s twice: %s", what, again.body)
		}
		w.want(404, "POST", platform.DevicesPath+"/7/"+what, "")
	}
}

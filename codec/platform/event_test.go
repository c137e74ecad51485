package platform

import (
	"testing"
	"time"

	"dormouse/codec/ids"
)

func TestAppendEvent(t *testing.T) {
	at := time.Date(2026, 12, 1, 12, 0, 0, 250e6, time.UTC)
	e := Event{ID: "7-2-0", Type: "c8y_LWM2MDeviceBootstrapStart", Text: "from 192.0.2.1:5683", Source: ids.Object(7), Name: "Meter", Time: at, Created: at}
	const want = `{"id":"7-2-0","self":"http://h/event/events/7-2-0","creationTime":"2026-12-01T12:00:00.250Z","time":"2026-12-01T12:00:00.250Z",` +
		`"type":"c8y_LWM2MDeviceBootstrapStart","text":"from 192.0.2.1:5683","source":{"id":"7","self":"http://h/inventory/managedObjects/7","name":"Meter"}}`
	body := AppendEvent(nil, &e, "http://h")
	if string(body) != want {
		t.Errorf("got %s\nwant %s", body, want)
	}
}

package cli

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/client"
)

func TestPrintConnection(t *testing.T) {
	for response, want := range map[string]string{
		`{"transport":"UDP"}`: `transport: "UDP"`,
		`{"transport":"TCP","disconnected":"connectionClosed"}`: `transport: "TCP"
connection: "The device is disconnected: its TCP connection has closed."`,
		`{"transport":"DTLS","connectionId":true,"handshakes":{"full":1,"wakeUps":1}}`: `transport: "DTLS with Connection ID"
handshakes: "1 full and 0 resumed handshakes in the last wake-up"`,
		`{"transport":"DTLS","connectionId":false,"handshakes":{"full":9,"resumed":2,"wakeUps":12,"mostlyFull":true}}`: `transport: "DTLS without Connection ID"
handshakes: "9 full and 2 resumed handshakes in the last 12 wake-ups. ` + fullHandshakeAdvice + `"`,
	} {
		var c platform.Connection
		if err := json.Unmarshal([]byte(response), &c); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		if printConnection(&out, &c); out.String() != want+"\n" {
			t.Errorf("printed\n%swant\n%s", &out, want)
		}
	}
}

func TestDisconnectedDeviceIsNotCalledAsleep(t *testing.T) {
	var d client.Device
	err := json.Unmarshal([]byte(`{"c8y_Connection":{"status":"DISCONNECTED"},"c8y_Availability":{"lastMessage":"2026-01-31T12:00:00Z"},
		"c8y_LwM2MRegistration":{"registered":true,"disconnected":"addressTaken"}}`), &d)
	if got := new(invocation).describeAbsence(&d, time.Now()); err != nil || got != "is disconnected: another device has taken its address" {
		t.Errorf("%q, %v", got, err)
	}
}

func TestDeviceWithoutQueueModeIsNotSimplyCalledAsleep(t *testing.T) {
	for rhythm, want := range map[string]string{
		`{"state":"notResponding"}`:              "which is not responding;",
		`{"state":"asleep","sleepAssumed":true}`: "which is asleep or not responding;",
		`{"state":"asleep"}`:                     "which is asleep\n",
	} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch {
			case strings.HasSuffix(r.URL.Path, "/rhythm"):
				io.WriteString(w, rhythm)
			case strings.HasPrefix(r.URL.Path, platform.ObjectsPath):
				io.WriteString(w, `{"id":"7","name":"lamp","c8y_Connection":{"status":"DISCONNECTED"},
					"c8y_Availability":{"lastMessage":"2026-01-31T12:00:00Z"},"c8y_LwM2MRegistration":{"registered":true}}`)
			default:
				io.WriteString(w, `{"id":"5","deviceId":"7","status":"PENDING","creationTime":"2026-01-31T12:00:00Z"}`)
			}
		}))
		getenv := func(name string) string { return map[string]string{APIVariable: node.URL}[name] }
		var out, told strings.Builder
		Run("operations", []string{"show", "5"}, System{Out: &out, Err: &told, Getenv: getenv})
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s: want %q in\n%s%s", rhythm, want, &out, &told)
		}
		node.Close()
	}
}

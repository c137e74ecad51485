package browser

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

// TestListByLastValue: a word for a value adds its column to the page and the file, and the page tells
// who lacks the value.
func TestListByLastValue(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	for i, celsius := range []float64{9.5, -2} {
		d := n.device(t, fmt.Sprint("room-", i))
		if err := d.Register(); err != nil {
			t.Fatal(err)
		}
		if code, err := d.Send(lwm2m.Node{Path: temperature, Value: lwm2m.Float(celsius)}); err != nil || code != coap.Changed {
			t.Fatal(code, err)
		}
	}
	for _, name := range []string{"room-2", "yard"} {
		n.store(t, http.MethodPost, platform.RegistrationsPath, fields{"endpointId": name, "securityMode": "NO_SEC"})
	}
	r, query := reader(t, n), "?q="+url.QueryEscape("room /3303/0/5700>8")
	for address, wants := range map[string][]string{
		"/ui/devices":     {"room-0", ">9.5", "1 device has no value for /3303/0/5700"},
		"/ui/devices.csv": {"room-0", ",9.5,", ",/3303/0/5700,"},
	} {
		for _, want := range wants {
			err := apptest.Eventually(func() error {
				if got := r.text(t, address+query); !strings.Contains(got, want) || strings.Contains(got, "room-1") {
					return fmt.Errorf("%s lacks %q, or has room-1:\n%s", address, want, got)
				}
				return nil
			})
			if err != nil {
				t.Fatal(err)
			}
		}
	}
}

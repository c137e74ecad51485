package conformance

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"dormouse/bench/device"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/config"
)

// Twelve resources are marked, and one of each object has attributes. Each client sends them all,
// or an alarm names those that it cannot.
func TestAutoObserveFitsEachClient(t *testing.T) {
	t.Parallel()
	n := another(t, func(c *config.Config) { c.ReadAfterRegister = false })
	marked := strings.Fields("3/9 3/10 3/14 3/15 3/20 3/21 4/0 4/2 4/3 4/8 4/9 4/10")
	for _, resource := range marked {
		attributes := map[string]string{"3/9": "pmin=5&st=1", "4/2": "pmin=5"}[resource]
		_, err := n.api.Expect(http.StatusOK, http.MethodPut, api.ProtocolsPath+"/"+strings.Replace(resource, "/", "/resources/", 1),
			`{"event":{"type":"changed","text":"Changed"},"autoObserve":true,"attributes":"`+attributes+`"}`)
		check(t, err)
	}
	for name, tc := range map[string]struct {
		options      device.Options
		observations int
		alarm        string
	}{
		"zephyr":     {device.Options{Like: device.Zephyr}, 7, ""},
		"anjay-lite": {device.Options{Like: device.AnjayLite}, 7, ""},
		"anjay":      {device.Options{Like: device.Anjay}, 12, ""},
		"wakaama":    {device.Options{Like: device.Wakaama}, 12, ""},
		"leshan":     {device.Options{Like: device.Leshan}, 12, ""},
		"only resources": {device.Options{Like: device.Zephyr, ObservesOnlyResources: true}, 10,
			"Not observed: /4/0/9, /4/0/10. Cause: the device accepts no more than 10 observations."},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := meet(t, n, tc.options)
			eventually(t, func() error {
				all, values, via := c.autoObserved(), c.values(), map[string]bool{}
				for _, s := range all {
					if _, sent := values[s.Path]; s.State == "OBSERVED" && sent {
						via[s.Via] = true
					} else if s.State != "NO_ROOM" || !strings.Contains(tc.alarm, s.Path) {
						return fmt.Errorf("%+v", s)
					}
				}
				if alarm := c.alarmTexts(); len(all) != len(marked) || len(via) != tc.observations || alarm != tc.alarm {
					return fmt.Errorf("%d resources by %v, alarms %q", len(all), via, alarm)
				}
				return nil
			})
		})
	}
}

func (h handle) get(address string, into any) {
	h.t.Helper()
	reply, err := h.node.api.Expect(http.StatusOK, http.MethodGet, address, "")
	check(h.t, err)
	check(h.t, json.Unmarshal(reply.Body, into))
}

func (h handle) autoObserved() []api.AutoObserved {
	var objects struct{ AutoObserved []api.AutoObserved }
	h.get(platform.DeviceAddress(h.id.String(), "objects"), &objects)
	return objects.AutoObserved
}

func (h handle) alarmTexts() (texts string) {
	var list struct{ Alarms []struct{ Text string } }
	h.get("/alarm/alarms?resolved=false&source="+h.id.String(), &list)
	for _, a := range list.Alarms {
		texts += a.Text
	}
	return texts
}

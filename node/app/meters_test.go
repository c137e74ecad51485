package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	simulated "dormouse/bench/device"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/service/devicetypes"
)

// A meter misses the second of four days. The server asks for it, and gets later days again with it.
// In the end each reading is stored once.
func TestAMeterFillsItsGap(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	for _, object := range []string{"10262", "10266"} {
		must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodPost, devicetypes.RecordPath(object), ""))
	}
	fleet := simulated.FleetOptions{Address: n.CoAP()[0].String(), Name: "water", Grace: time.Millisecond}
	fleet.Version, fleet.Every, fleet.Meter = lwm2m.V1_0, 20*time.Millisecond, simulated.Meter{Days: 4, Misses: []uint16{2}}
	events := herded(t, fleet)

	var stored struct{ Measurements []struct{ Time time.Time } }
	read := func(path string, into any) {
		check(t, json.Unmarshal(must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, path, "")).Body, into))
	}
	check(t, apptest.Eventually(func() error {
		var decoder api.Decoder
		read(api.DecodersPath+"/oma-meter", &decoder)
		read(platform.MeasurementsPath+"?valueFragmentType=meter&valueFragmentSeries=10266_1&pageSize=2000&dateFrom=1970-01-01", &stored)
		if len(stored.Measurements) < 4*48 || *decoder.Waiting+*decoder.Dead > 0 {
			return fmt.Errorf("%d readings, %d payloads wait, %d are dead", len(stored.Measurements), *decoder.Waiting, *decoder.Dead)
		}
		return nil
	}))
	for i, m := range stored.Measurements[1:] {
		if before := stored.Measurements[i].Time; m.Time.Sub(before).Abs() != 30*time.Minute {
			t.Fatalf("a reading of %v follows one of %v", m.Time, before)
		}
	}
	for text, want := range map[string]int{"water: missed a day": 1, "written /10266/1/6005": 1, "6029": 0} {
		if got := strings.Count(events.String(), text); got != want {
			t.Errorf("%q happened %d times, want %d", text, got, want)
		}
	}
}

package fleetview

import (
	"testing"

	"dormouse/node/ui/web/chart"
	"dormouse/node/ui/web/words"
)

func TestAxesOfRatesIncludeZero(t *testing.T) {
	for unit, isRate := range map[string]bool{
		"l/h": true, "m3/s": true, "L/min": true, "kW": true, "bit/s": true, "rpm": true,
		"": false, "Cel": false, "m3": false, "kWh": false, "ug/m3": false, "Hz": false, "dBW": false,
	} {
		if s := ScaleFor(words.Unit(unit), []chart.Point{{Low: 90, High: 130}}); (s.Low == 0) != isRate {
			t.Errorf("the axis for %q begins at %v", unit, s.Low)
		}
	}
}

package fleetview

import (
	"testing"

	"dormouse/node/service/telemetry/fleetseries"
)

func TestSeriesTitle(t *testing.T) {
	for series, want := range map[string]string{
		"c8y_Temperature.T": "Temperature", "Temperature.SensorValue_1": "Temperature 1",
		"c8y_Water.volume":    "Water volume",
		"Device.BatteryLevel": "Device battery level", "air.CO2": "Air CO2", "flow.flowRate": "Flow rate",
		"über.ärger": "Über ärger", "_._": "_._",
	} {
		if got := SeriesTitle(series); got != want {
			t.Errorf("%s is %q, want %q", series, got, want)
		}
	}
}

func TestNoOutlierIsSaidOnlyOfComparedSensors(t *testing.T) {
	for compared, want := range map[int]string{
		0: "Too few values to look for outliers", 7: "No outliers among 7 of 13 sensors", 13: "No outliers",
	} {
		got, rest := describeComparison(&fleetseries.Chart{Sensors: 13, Compared: compared})
		if got != want || (rest == "") != (compared == 13) {
			t.Errorf("%d compared: %q, %q; want %q", compared, got, rest, want)
		}
	}
}

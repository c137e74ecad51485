package devicetypes

import "testing"

func TestLabels(t *testing.T) {
	for _, c := range [][2]string{
		{ResourceLabel("Device", "", 9, "Battery Level"), "Battery level"},
		{ResourceLabel("Temperature", "1", 5700, "Sensor Value"), "Temperature 1"},
		{ResourceLabel("Temperature", "", 5602, "Max Measured Value"), "Temperature: max measured value"},
		{ResourceLabel("Digital Input", "2", 5500, "Digital Input State"), "Digital input state 2"},
		{ResourceLabel("Connectivity Monitoring", "", 11, "SignalSNR"), "Signal SNR"},
		{SeriesLabel("Water", "use"), "Water use"},
		{SeriesLabel("c8y_Temperature", "T"), "Temperature"},
		{SeriesLabel("c8y_Battery", "batteryLevel"), "Battery level"},
		{Phrase("c8y_UnavailabilityAlarm"), "Unavailability alarm"},
		{Phrase("too_hot"), "Too hot"},
		{Phrase("_"), ""},
	} {
		if c[0] != c[1] {
			t.Errorf("%q, want %q", c[0], c[1])
		}
	}
}

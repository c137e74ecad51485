package ui

import (
	"fmt"
	"net/url"
	"testing"
	"time"

	filter "dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/internal/fleetseries"
)

func TestSeriesTitle(t *testing.T) {
	for series, want := range map[string]string{
		"c8y_Temperature.T": "Temperature", "Temperature.SensorValue_1": "Temperature 1", "c8y_Water.volume": "Water volume",
		"Device.BatteryLevel": "Device battery level", "air.CO2": "Air CO2", "flow.flowRate": "Flow rate", "über.ärger": "Über ärger", "_._": "_._",
	} {
		if got := seriesTitle(series); got != want {
			t.Errorf("%s is %q, want %q", series, got, want)
		}
	}
}

func TestSeriesOptions(t *testing.T) {
	list := []fleetseries.SeriesCount{{Series: signalSeries}, {Series: "t.T_1"}, {Series: "t.T"}}
	for chosen, want := range map[string]string{"": "*t.T t.T_1 rssi.rssi ", "t.T_1": "t.T *t.T_1 rssi.rssi ", "a.b": "t.T t.T_1 rssi.rssi *a.b "} {
		got := ""
		for _, o := range seriesOptions(list, chosen) {
			got += map[bool]string{true: "*"}[o.Chosen] + o.Value + " "
		}
		if got != want {
			t.Errorf("with %q: %q, want %q", chosen, got, want)
		}
	}
}

func TestRangeOfData(t *testing.T) {
	if span, err := parseDataRange(nil, noon); err != nil || !span.Open || span.To.Sub(span.From) != 24*time.Hour {
		t.Errorf("the default is %+v, %v", span, err)
	}
	for _, query := range []string{"range=3w", "from=noon", "from=2026-02-01&to=2026-01-01", "to=2026-01-01"} {
		q, _ := url.ParseQuery(query)
		if _, err := parseDataRange(q, noon); err == nil {
			t.Errorf("%s is accepted", query)
		}
	}
}

func TestTooManyDevicesOffersNarrowerFilters(t *testing.T) {
	census := backend.Census{Total: 50_000, By: map[string]map[string]int64{"group": {"North": 49_000, "Old town": 1000}}}
	got := fmt.Sprint(tooManyDevices(filter.Search{}, &census, url.Values{"series": {"t.T"}}).Links)
	if want := `[{/ui/data?q=group%3A%22Old+town%22&series=t.T group:"Old town" false}]`; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

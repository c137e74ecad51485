package ui

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	filter "dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/internal/devicedata/fleetseries"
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

func TestNoOutlierIsSaidOnlyOfComparedSensors(t *testing.T) {
	for compared, want := range map[int]string{0: "Too few values to look for outliers", 7: "No outliers among 7 of 13 sensors", 13: "No outliers"} {
		if got, rest := describeComparison(&fleetseries.Chart{Sensors: 13, Compared: compared}); got != want || (rest == "") != (compared == 13) {
			t.Errorf("%d compared: %q, %q; want %q", compared, got, rest, want)
		}
	}
}

func TestInstancesAreJoinedOnlyByChoice(t *testing.T) {
	list := []fleetseries.SeriesCount{{Series: "air.PM"}, {Series: "air.PM_10"}, {Series: "air.PM_2_5"}}
	for query, want := range map[string]string{
		"series=air.PM": "false [{The chart does not include air.PM_10, air.PM_2_5,", "series=air.PM&instances=all": "true [{The chart includes air.PM_10, air.PM_2_5 as", "series=air.PM_10": "false []",
	} {
		q, _ := url.ParseQuery(query)
		if got := fmt.Sprint(chartQuery(filter.Search{}, q, timeRange{}, noon).Get("withInstances"), " ", instanceNotes(list, q)); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s, want %s", query, got, want)
		}
	}
}

func TestTimeAxis(t *testing.T) {
	for length, want := range map[time.Duration]string{ // a narrow chart hides what is in brackets
		time.Minute:          "(12:59:10) 12:59:20 (12:59:30) 12:59:40 (12:59:50) (13:00:00)",
		time.Hour:            "(12:10) 12:20 (12:30) 12:40 (12:50)",
		24 * time.Hour:       "(15:00) 18:00 (21:00) 18 Dec (03:00) 06:00 (09:00)",
		7 * 24 * time.Hour:   "12 Dec (13 Dec) 14 Dec (15 Dec) 16 Dec (17 Dec)",
		365 * 24 * time.Hour: "2026 (Mar) May (Jul) Sep (Nov)",
	} {
		var got []string
		for _, tick := range newTimeAxis(timeRange{From: noon.Now.Add(-length), To: noon.Now, Open: true}, noon).Ticks {
			got = append(got, fmt.Sprintf(map[bool]string{false: "%s", true: "(%s)"}[tick.Minor], tick.Label))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%v: %s, want %s", length, got, want)
		}
	}
	for length := 5 * time.Second; length < 200*365*24*time.Hour; length += length / 3 {
		if ticks := newTimeAxis(timeRange{From: noon.Now, To: noon.Now.Add(length)}, noon).Ticks; len(ticks) < 2 {
			t.Errorf("%v has the labels %v", length, ticks)
		}
	}
}

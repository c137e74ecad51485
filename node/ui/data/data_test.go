package data

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/telemetry/fleetseries"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
)

func TestSeriesOptions(t *testing.T) {
	list := []fleetseries.SeriesCount{{Series: objectview.SignalSeries}, {Series: "t.T_1"}, {Series: "t.T"}}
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
	census := api.Census{Total: 50_000, By: map[string]map[string]int64{"group": {"North": 49_000, "Old town": 1000}}}
	got := fmt.Sprint(tooManyDevices(search.Search{}, &census, url.Values{"series": {"t.T"}}).Links)
	if want := `[{/ui/data?q=group%3A%22Old+town%22&series=t.T group:"Old town" false}]`; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func TestInstancesAreJoinedOnlyByChoice(t *testing.T) {
	list := []fleetseries.SeriesCount{{Series: "air.PM"}, {Series: "air.PM_10"}, {Series: "air.PM_2_5"}}
	for query, want := range map[string]string{
		"series=air.PM": "false [{The chart does not include air.PM_10, air.PM_2_5,", "series=air.PM&instances=all": "true [{The chart includes air.PM_10, air.PM_2_5 as", "series=air.PM_10": "false []",
	} {
		q, _ := url.ParseQuery(query)
		if got := fmt.Sprint(fleetview.ChartQuery(search.Search{}, q, web.TimeRange{}, noon).Get("withInstances"), " ", instanceNotes(list, q)); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s, want %s", query, got, want)
		}
	}
}

package ui

import (
	"net/url"
	"testing"
	"time"

	"dormouse/node/ui/words"
)

var noon = words.Clock{Now: time.Date(2026, 12, 18, 12, 0, 7, 0, time.UTC), Zone: time.FixedZone("CET", 3600)}

func TestSpans(t *testing.T) {
	for _, c := range []struct {
		query, from, to string
		open, given, ok bool
	}{
		{"", "2026-12-16T12:24:00Z", "2026-12-18T12:24:00Z", true, false, true},
		{"range=1h", "2026-12-18T11:00:30Z", "2026-12-18T12:00:30Z", true, true, true},
		{"range=1+fortnight", "2026-12-16T12:24:00Z", "2026-12-18T12:24:00Z", true, true, true},
		{"from=2026-12-01T13:00&to=2026-12-02", "2026-12-01T12:00:00Z", "2026-12-01T23:00:00Z", false, true, true},
		{"from=2026-12-01T13:00&to=2026-12-02T13:00&zone=UTC", "2026-12-01T13:00:00Z", "2026-12-02T13:00:00Z", false, true, true},
		{"from=2026-12-01T13:00:00.250Z", "2026-12-01T13:00:00Z", "2026-12-18T12:00:07Z", true, true, true},
		{"from=yesterday", "2026-12-16T12:24:00Z", "2026-12-18T12:24:00Z", true, true, false},
		{"from=2026-12-03&to=2026-12-02", "2026-12-16T12:24:00Z", "2026-12-18T12:24:00Z", true, true, false},
	} {
		q, _ := url.ParseQuery(c.query)
		s, given, err := parseTimeRange(q, noon)
		from, to := s.From.UTC().Format(time.RFC3339), s.To.UTC().Format(time.RFC3339)
		if from != c.from || to != c.to || s.Open != c.open || given != c.given || (err == nil) != c.ok {
			t.Errorf("%s: %s to %s, %v %v %v", c.query, from, to, s.Open, given, err)
		}
	}
}

// An open chart in which nothing happened stays the same for a while: else its stream would
// send it all the time.
func TestOpenSpansMoveInSteps(t *testing.T) {
	later := noon.Now.Add(20 * time.Second)
	if a, b := rangeUntilNow(0, noon.Now), rangeUntilNow(0, later); a != b {
		t.Errorf("%v, %v", a, b)
	}
	if a, b := rangeUntilNow(0, noon.Now), rangeUntilNow(0, noon.Now.Add(time.Minute)); a == b {
		t.Errorf("%v stands still", a)
	}
}

func TestLabels(t *testing.T) {
	for _, c := range []struct {
		length, ago time.Duration
		want        string
	}{
		{time.Hour, time.Hour, "12:00"}, {48 * time.Hour, 24 * time.Hour, "Yesterday, 13:00"}, {time.Hour, 60 * 24 * time.Hour, "19 October, 13:00"}, {30 * 24 * time.Hour, 60 * 24 * time.Hour, "19 October"},
	} {
		s := timeRange{From: noon.Now.Add(-c.length), To: noon.Now}
		if got := s.axisLabel(noon.Now.Add(-c.ago), noon); got != c.want {
			t.Errorf("%v ago in %v: %q, want %q", c.ago, c.length, got, c.want)
		}
	}
}

func TestHush(t *testing.T) {
	s := rangeUntilNow(1, noon.Now) // 6 h
	for _, c := range []struct {
		state  string
		silent time.Duration
		want   time.Duration // before the present; 0: no hush
	}{{"asleep", 2 * time.Hour, 2 * time.Hour}, {"asleep", time.Minute, 0}, {"awake", 2 * time.Hour, 0}, {"late", 2 * time.Hour, 0}, {"asleep", 20 * time.Hour, noon.Now.Sub(s.From)}} {
		got := asleepSince(&rhythm{State: c.state, LastContact: noon.Now.Add(-c.silent)}, s)
		if c.want == 0 && !got.IsZero() || c.want != 0 && !got.Equal(noon.Now.Add(-c.want)) {
			t.Errorf("%s for %v: %v", c.state, c.silent, got)
		}
	}
}

func TestParts(t *testing.T) {
	for _, c := range []struct {
		window time.Duration
		most   int
		want   time.Duration
	}{
		{time.Hour, 2000, 15 * time.Second}, {48 * time.Hour, 400, 10 * time.Minute}, {365 * 24 * time.Hour, 400, 24 * time.Hour},
		{365 * 24 * time.Hour, 166, 7 * 24 * time.Hour}, {50 * 365 * 24 * time.Hour, 0, 50*365*24*time.Hour + time.Second},
	} {
		if got := aggregationInterval(c.window, c.most); got != c.want {
			t.Errorf("%v in %d: %v, want %v", c.window, c.most, got, c.want)
		}
	}
}

func TestOrigins(t *testing.T) {
	all := parseRegisteredObjects([]string{"/1/0", "/3303/0;ver=1.1", "/3303/1;ver=1.1", "/3424", "/33000/0", "/33000/1", "/33000/2", "nonsense"})
	if len(all) != 4 || all[1].Version != "1.1" {
		t.Fatalf("%+v", all)
	}
	o := &seriesSources{known: map[string]seriesSource{}}
	mapped := func(series string) *resourceMapping {
		return &resourceMapping{Measurement: &mappedSeries{Series: series}}
	}
	for i, name := range []string{"LwM2M Server", "Temperature", "Water meter", "Pump"} {
		all[i].Name = name
		all[i].Resources = []typeResource{{ID: 5700, Name: "Sensor Value", Mapping: mapped(name + ".a")}, {ID: 1, Name: "Volume", Mapping: mapped(name + ".b")}, {ID: 5601, Name: "Min Measured Value", Mapping: mapped(name + ".c")}}
		o.add(all[i])
	}
	for series, want := range map[string]seriesSource{
		"Temperature.a": {name: "Temperature", path: "/3303/0/5700, /3303/1/5700"},
		"Water meter.b": {name: "Volume", path: "/3424/0/1"},
		"Pump.c":        {name: "Pump, Min Measured Value", path: "/33000/0/5601 and 2 others"},
		"c8y_Other.x":   {name: "Other, x", path: "c8y_Other.x"},
	} {
		if got := o.sourceOf(series); got.name != want.name || got.path != want.path {
			t.Errorf("%s: %+v", series, got)
		}
	}
	o.add(objectType{Object: 33001, Name: "Valve", Resources: []typeResource{{ID: 2, Name: "Flow", Mapping: mapped("valve{instance}.flow")}}})
	o.excludeNamedInstances([]string{"Temperature.a", "Temperature.a_1"})
	for series, want := range map[string]seriesSource{
		"Temperature.a":                {name: "Temperature", path: "/3303/0/5700"},
		"Temperature.a_1":              {name: "Temperature 1", path: "/3303/1/5700"},
		"Temperature.a_2_of_3303_5700": {name: "Temperature 2", path: "/3303/2/5700"},
		"Temperature.a_x":              {name: "Temperature, a_x", path: "Temperature.a_x"},
		"Water meter.b_0_3":            {name: "Volume 0/3", path: "/3424/0/1/3"},
		"valve12.flow_4":               {name: "Flow 12/4", path: "/33001/12/2/4"},
	} {
		if got := o.sourceOf(series); got.name != want.name || got.path != want.path {
			t.Errorf("%s: %+v", series, got)
		}
	}
	series := []string{"c8y_Other.x", "LwM2M Server.a", "Water meter.b", "Temperature.a"}
	if o.sort(series); series[0] != "Temperature.a" || series[3] != "c8y_Other.x" {
		t.Errorf("%v", series)
	}
}

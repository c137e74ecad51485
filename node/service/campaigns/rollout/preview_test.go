package rollout

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/testkit/suite"
)

var previewTime = time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)

// sampleOf has n of total devices, whose check-ins are spread over the interval. 0 is always on.
func sampleOf(n int, total int64, interval time.Duration) *Sample {
	s := &Sample{Now: previewTime, Campaign: 1, Total: total, URL: "/inventory/binaries/7", Bytes: 200_000}
	for i := range n {
		f := Facts{ID: ids.Object(i + 1), LwM2M: true, Interval: interval, Traits: Traits{Hardware: "A", Firmware: "1", Cell: fmt.Sprint(i)}}
		if interval > 0 {
			f.Next = previewTime.Add(interval / time.Duration(n) * time.Duration(i+1))
		}
		s.Facts = append(s.Facts, f)
	}
	return s
}

func TestPreviewCounts(t *testing.T) {
	p := parsedWith(t, `"requires":"hw:A","canary":{"devices":5},"waves":[{"filter":"cell:7,8"},{"filter":"cell:x"}],"window":{"from":"00:00","to":"06:00"}`)
	s := sampleOf(100, 100, day)
	s.Facts[0].Hardware, s.Facts[1].Hardware, s.Facts[50].LwM2M = "B", "B", false
	s.Facts[51].Firmware, s.Facts[52].Absent, s.Facts[53].SelfInstalls = "2", true, true
	for i, f := range s.Facts {
		s.Facts[i] = *withMisses(t, &p, nil, f)
	}
	got := p.Preview(s)
	want := Preview{
		Plan: p, Total: 100, Fit: 96, Already: 1, Unfit: []UnfitCount{{"The device does not meet the requirement that its hardware is A.", 2}, {"The device is not an LwM2M device.", 1}},
		Absent: 1, OutsideWindow: 73, SelfInstalls: 1, Waves: []int64{5, 2, 0, 90}, Forecast: got.Forecast,
		Warnings: []string{
			"Pausing the campaign or closing its maintenance window will not stop 1 device that is set to install automatically after the download (/5/0/14).",
			"The change will not reach 73 devices that are never awake during the maintenance window.",
			"The maintenance window uses the time zone UTC for 96 devices that are not known to have a time zone (/3/0/15 or /3/0/14).",
			"Fewer than 95 % of the devices are expected to have the change by the campaign's end time.",
			"Wave 2 is empty because none of the remaining devices matches cell:x.",
		},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %s\nwant %s", jsonText(t, got), jsonText(t, want))
	}
	for _, s.Total = range []int64{101, 997, 1_000_003} {
		v := p.Preview(s)
		inWaves := v.Waves[0] + v.Waves[1] + v.Waves[2] + v.Waves[3]
		if !v.Estimated || v.Total != s.Total || v.Fit+v.Already+v.Unfit[0].Count+v.Unfit[1].Count != v.Total || inWaves != v.Fit+v.Already || v.Waves[0] != 5 {
			t.Errorf("of %d: %s", s.Total, jsonText(t, v))
		}
	}
}

func TestPreviewWarnings(t *testing.T) {
	for want, c := range map[string]struct {
		members string
		edit    func(*Sample, *Facts)
	}{
		"":                  {"", func(*Sample, *Facts) {}},
		"No device matches": {"", func(s *Sample, _ *Facts) { s.Total, s.Facts = 0, nil }},
		"None of the selected devices is eligible": {"", func(_ *Sample, f *Facts) { f.NoFirmware = true }},
		"already have the change":                  {"", func(_ *Sample, f *Facts) { f.Firmware = "2" }},
		"No canary device":                         {"", func(_ *Sample, f *Facts) { f.Absent = true }},
		"for more than a day":                      {"", func(_ *Sample, f *Facts) { f.Next = previewTime.Add(2 * day) }},
		"external URL":                             {"", func(s *Sample, _ *Facts) { s.URL = "https://example.com/a.bin" }},
		"eligible for this change.":                {"", func(s *Sample, _ *Facts) { s.URL += "#sha256=00&type=valve" }},
		"has no canary devices":                    {`"canary":{"devices":0}`, func(*Sample, *Facts) {}},
		"has no monitoring period":                 {`"watch":"0s"`, func(*Sample, *Facts) {}},
	} {
		p, s := parsedWith(t, c.members), sampleOf(1, 1, time.Hour)
		c.edit(s, &s.Facts[0])
		if got := p.Preview(s).Warnings; len(got) != min(len(want), 1) || !strings.Contains(strings.Join(got, ""), want) {
			t.Errorf("got %q, want only %q", got, want)
		}
	}
}

func TestForecastFollowsEachLimit(t *testing.T) {
	suite.Integration(t)
	const (
		oneWave = `"canary":{"devices":0},"waves":[],`
		fast    = `"startsPerMinute":1000000,"running":1000000,"unheard":1000000`
		hour    = time.Hour
	)
	inOneCell, atMidnight := sampleOf(1000, 10_000, 0), sampleOf(500, 500, day)
	for i := range 1000 {
		inOneCell.Facts[i].Cell, atMidnight.Facts[i/2].Next = "1", previewTime.Add(12*hour)
	}
	for _, c := range []struct {
		members string
		sample  *Sample
		want    time.Duration // within a tenth
		limit   string
	}{
		{oneWave + `"limits":{` + fast + `}`, sampleOf(1000, 1000, 0), 40 * time.Second, "the time that each device needs"},
		{oneWave + `"limits":{` + fast + `}`, sampleOf(1000, 1000, 7*day), 160 * hour, "devices that sleep for 7d"},
		{oneWave + `"start":"2026-12-05T12:00"`, sampleOf(10, 10, 0), 4 * day, "the campaign's start time"},
		{oneWave + `"limits":{}`, sampleOf(2000, 1_000_000, 0), 264 * hour, "the maximum number of starts per minute (60)"},
		{oneWave + `"limits":{}`, sampleOf(2000, 1_000_000, hour), 264 * hour, "the maximum number of starts per minute (60)"},
		{oneWave + `"limits":{"startsPerMinute":100}`, atMidnight, 84 * hour, "the maximum number of starts per minute (100)"}, // 150 a night
		{oneWave + `"limits":{"running":1}`, sampleOf(1000, 10_000, 0), 26 * hour, "the maximum number of concurrent transfers (1)"},
		{oneWave + `"limits":{"perCell":2}`, inOneCell, 13 * hour, "per radio cell (2)"},
		{oneWave + `"limits":{"bytesPerSecond":10000}`, sampleOf(1000, 10_000, 0), 53 * hour, "the maximum number of bytes per second (10000)"},
		{oneWave + `"limits":{"unheard":1},"watch":"30d"`, sampleOf(1000, 10_000, 0), 79 * hour, "unconfirmed installations (1)"},
		{oneWave + `"window":{"from":"01:00","to":"04:00"}`, sampleOf(100, 100, 0), 13 * hour, "the maintenance window from 01:00 to 04:00"},
		{oneWave + `"window":{"from":"01:00","to":"02:00","covers":"all"}`, sampleOf(1000, 10_000, 0), 62 * hour, "the maintenance window"}, // 3600 a night
		{``, sampleOf(1000, 1000, hour), 73 * hour, "the soak time of 24h"},
		{`"soak":"0s","watch":"10h"`, sampleOf(100, 100, 0), 30 * hour, "the monitoring period of 10h"},
		{`"soak":"0s"`, sampleOf(1000, 1000, day), 6 * day, "devices that sleep for 24h"}, // each gate needs two check-ins
	} {
		p := parsedWith(t, c.members)
		f := p.Preview(c.sample).Forecast
		if took := f.Most.Sub(previewTime); (took-c.want).Abs() > c.want/10 || !strings.Contains(f.Text, c.limit) {
			t.Errorf("%s: %s, want %s. %s", c.members, took, c.want, f.Text)
		}
		ascend := slices.IsSortedFunc(f.Points, func(a, b ForecastPoint) int { return a.Time.Compare(b.Time) })
		if last := f.Points[len(f.Points)-1]; !ascend || len(f.Points) > 1+maxPoints || f.Points[0].Devices != 0 || last.Devices != c.sample.Total {
			t.Errorf("%s: the points are %v", c.members, f.Points)
		}
	}
}

func TestForecastTexts(t *testing.T) {
	devices, p := sampleOf(100, 100, 0).Facts, parsedWith(t, `"waves":[],"end":"2026-12-11T12:00"`)
	for want, o := range map[string]Outlook{
		"95 % of the devices are expected to have the change by 1 December 16:04 UTC, limited by the soak time of 24h in each wave.": {
			Opened: []time.Time{previewTime.Add(-20 * time.Hour)}, Waves: []WaveOutlook{{Succeeded: 3}, {ToChange: 100, Sample: devices}}},
		"95 % of the devices are expected to have the change by 1 December 13:04 UTC, limited by the monitoring period of 1h in each wave.": {
			Opened: []time.Time{previewTime.Add(-day)}, Waves: []WaveOutlook{{Succeeded: 3, Watched: 3}, {ToChange: 100, Sample: devices}}},
		"95 % of the devices already have the change. This forecast does not include 1 device that is not expected to check in.": {
			Opened: []time.Time{{}, {}}, Waves: []WaveOutlook{{ToChange: 1, Sample: []Facts{{Absent: true}}}, {Succeeded: 99, ToChange: 1, Sample: devices}}},
		"Only 43 % of the devices are expected to have the change when the campaign ends on 11 December, limited by the maximum number of starts per minute (60).": {
			Opened: []time.Time{{}, {}}, Passed: 1e6, Waves: []WaveOutlook{{}, {ToChange: 2e6, Sample: sampleOf(500, 500, 0).Facts}}},
	} {
		o.Now = previewTime
		if got := p.Forecast(&o); got.Text != want {
			t.Errorf("got  %s\nwant %s", got.Text, want)
		}
	}
	if got := p.Forecast(&Outlook{Now: previewTime, Waves: []WaveOutlook{{Succeeded: 3}, {}}}); got != nil {
		t.Errorf("with nothing to do: %+v", got)
	}
}

func TestForecastOfACourseLeavesOutThoseThatHaveTheChange(t *testing.T) {
	c, sample := Course{Plan: parsedWith(t, `"waves":[]`), Opened: []time.Time{previewTime, previewTime}}, sampleOf(100, 100, 0).Facts
	c.Tally.Add(&Target{Wave: 1}, 12_000)
	for i := range 50 {
		sample[i].Firmware = "2"
	}
	f := c.Forecast(previewTime, [][]Facts{nil, sample}, 0)
	if took := f.Most.Sub(previewTime); f.Points[0].Devices != 6000 || (took-90*time.Minute).Abs() > 9*time.Minute {
		t.Errorf("%s from %d devices, want 5400 starts from 6000. %s", took, f.Points[0].Devices, f.Text)
	}
}

func BenchmarkPreview(b *testing.B) {
	p, s := parsedWith(b, `"window":{"from":"01:00","to":"04:00","zone":"Europe/Berlin","covers":"all"}`), sampleOf(2000, 1_000_000, time.Hour)
	for b.Loop() {
		p.Preview(s)
	}
}

func TestPreviewCountsDowngrades(t *testing.T) {
	p := parsedWith(t, "") // it installs version 2
	s := sampleOf(10, 10, 0)
	s.Facts[0].Firmware, s.Facts[1].Firmware, s.Facts[2].Firmware = "2.1", "10", "unknown"
	got := p.Preview(s)
	const warning = "The campaign would downgrade 2 devices that are running a newer version than 2."
	if got.Downgrades != 2 || len(got.Warnings) == 0 || got.Warnings[0] != warning {
		t.Errorf("%d downgrades: %q", got.Downgrades, got.Warnings)
	}
}

package consumptiontest_test

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"dormouse/internal/domain/metering"
	"dormouse/internal/domain/search"
	"dormouse/node/service/consumption"
)

func TestReadingsForBilling(t *testing.T) {
	f, berlin := newFixture(t), loadZone(t, "Europe/Berlin")
	day := func(n int) time.Time { return time.Date(2026, 10, n, 0, 0, 0, 0, berlin) }
	meter := f.addDevice("meter", map[string]string{"customer": "004711"})
	f.addDevice("silent", nil)
	for n := 1; n <= 32; n++ {
		if n < 10 || n > 13 {
			f.store(meter, reading{day(n), 5_000_000 + int64(n)*100_500, "l"})
		}
	}
	const query = "kind=total&withReadings=true"
	for days, want := range map[string]string{
		"01&dateTo=2026-10-12": "2026-10-01/2026-10-11: 5100.5 at 2026-10-01T00:00:00+02:00 + 804 + 0 = 5904.5 at 2026-10-09T00:00:00+02:00 [gap]",
		"12&dateTo=2026-10-26": "2026-10-12/2026-10-25: 5904.5 at 2026-10-09T00:00:00+02:00 + 1206 + 502.5 = 7613 at 2026-10-26T00:00:00+01:00 [gap]",
		"01&dateTo=2026-11-01": "2026-10: 5100.5 at 2026-10-01T00:00:00+02:00 + 3115.5 + 0 = 8216 at 2026-11-01T00:00:00+01:00 []",
	} {
		rows := f.byDevice(query + "&timeZone=Europe/Berlin&dateFrom=2026-10-" + days).Rows
		r := rows[0]
		got := fmt.Sprintf("%s: %v at %s + %v + %v = %v at %s %v",
			r.Period, r.FirstReading, r.FirstReadingTime, r.Value, r.Unallocated, r.LastReading, r.LastReadingTime, r.Flags)
		if got != want || len(rows) != 2 || rows[1].LastReading != nil {
			t.Errorf("%d rows\ngot  %s\nwant %s", len(rows), got, want)
		}
	}

	var file strings.Builder
	const report = query + "&series=W.use&unit=l"
	summary, err := f.WriteReport(t.Context(), &file, report, search.Search{}, day(1), day(32), berlin, "csv", false)
	if err != nil || summary != "Total:     3115.5 l\nMeters:    2\nDoubtful:  1 (0 incomplete, 1 missing)\n" ||
		!strings.Contains(file.String(), ",5100.5,2026-10-01T00:00:00+02:00,8216,2026-11-01T00:00:00+01:00,004711\r\n") {
		t.Errorf("%v\n%s%s", err, summary, &file)
	}
	wantRefusal(t, "by group", consumption.CheckReportQuery(report+"&by=group", "month"), 422, "no dial")
}

// excludingReader flags every value as if its meter had also counted outside its time in service.
type excludingReader struct{ consumption.Reader }

func (r excludingReader) ReadConsumption(ctx context.Context, request consumption.Request) (consumption.Part, error) {
	part, err := r.Reader.ReadConsumption(ctx, request)
	for _, d := range part.Devices {
		d.Periods[0].Flags |= metering.Excluded
	}
	return part, err
}

func TestExcludedConsumptionMakesAMeterDoubtfulOnce(t *testing.T) {
	f, berlin := newFixture(t), loadZone(t, "Europe/Berlin")
	f.addMeters()
	f.Reader = excludingReader{f.Reader}
	day := time.Date(2026, 10, 25, 0, 0, 0, 0, berlin)
	summary, err := f.WriteReport(t.Context(), io.Discard, "series=W.use&unit=l&kind=interval&interval=30m", search.Search{}, day, day.AddDate(0, 0, 1), berlin, "csv", false)
	if err != nil || !strings.Contains(summary, "Doubtful:  3 (2 incomplete, 1 missing)") {
		t.Errorf("%v\n%s", err, summary)
	}
}

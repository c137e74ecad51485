package admin_test

import (
	"context"
	"encoding/csv"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/testkit/suite"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/core/readingfile"
	"dormouse/node/service/fleet/fleettest"
)

func newExportWorld(t *testing.T) *world {
	node := fleettest.New(t)
	return newWorldOn(t, node, func(o *admin.Options) { o.Telemetry = node.Telemetry })
}

// measureEvery stores count measurements. The series w.V counts down to 1, and the series w.Vx is always 0.5.
func (w *world) measureEvery(source string, first time.Time, step time.Duration, count int) {
	w.Helper()
	id, _ := ids.ParseObject(source)
	half, _ := series.Float(0.5)
	all := make([]platform.Measurement, count)
	for i := range all {
		all[i] = platform.Measurement{
			Source: id, Time: first.Add(time.Duration(i) * step), Type: "reading", Values: []series.Number{series.Int(int64(count - i)), half},
			Series: []series.Series{{Fragment: "w", Name: "V", Unit: "m3"}, {Fragment: "w", Name: "Vx"}},
		}
	}
	for part := range slices.Chunk(all, 1000) {
		_, err := w.node.Telemetry("management").CreateMeasurements(w.Context(), part)
		if err != nil {
			w.Fatal(err)
		}
	}
}

// csvRows returns the rows of a CSV response without its header.
func (w *world) csvRows(path string) [][]string {
	w.Helper()
	rows, err := csv.NewReader(strings.NewReader(w.want(200, "GET", path, "").body)).ReadAll()
	if err != nil {
		w.Fatal(err)
	}
	return rows[1:]
}

// lastChangeOfClocks returns the beginning of the latest whole day that did not have 24 hours in Berlin, and its hours.
func lastChangeOfClocks(t *testing.T) (day time.Time, hours int) {
	zone, err := api.LoadZone("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now().In(zone)
	day = time.Date(now.Year(), now.Month(), now.Day()-1, 0, 0, 0, 0, zone)
	for hours = 24; hours == 24; hours = int(day.AddDate(0, 0, 1).Sub(day).Hours()) {
		day = day.AddDate(0, 0, -1)
	}
	return day, hours
}

func TestCSVAndParquetHaveTheSameRowsInTheStoredOrder(t *testing.T) {
	w := newExportWorld(t)
	meter, pump := w.device("meter"), w.object("pump")
	w.measureEvery(meter, measuredDay, 0, 3)
	w.measureEvery(pump, measuredDay.Add(time.Hour), 0, 1)
	at := measuredDay.Format("2006-01-02T")
	want := "time,source,device_name,fragment.series,value,unit,endpoint,type,device_time\r\n" +
		at + "00:00:00.000Z," + meter + ",meter,w.V,3,m3,meter,reading,\r\n" +
		at + "00:00:00.000Z," + meter + ",meter,w.V,2,m3,meter,reading,\r\n" +
		at + "00:00:00.000Z," + meter + ",meter,w.V,1,m3,meter,reading,\r\n" +
		at + "01:00:00.000Z," + pump + ",pump,w.V,1,m3,,reading,\r\n"
	if got := w.want(200, "GET", api.MeasurementExportPath+"?series=w.V", "").body; got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	file := w.want(200, "GET", api.MeasurementExportPath+"?series=w.V&format=parquet", "").body
	parquet, err := readingfile.NewReader(strings.NewReader(file), int64(len(file)))
	if err != nil {
		t.Fatal(err)
	}
	got := strings.Join(readingfile.Columns(), ",") + "\r\n"
	for r := (readingfile.Row{}); parquet.Read(&r) == nil; {
		got += strings.Join([]string{
			string(platform.AppendTime(nil, time.UnixMilli(r.Time))), r.Source, r.DeviceName, r.Series, r.Value.String(), r.Unit, r.Endpoint, r.Type, "",
		}, ",") + "\r\n"
	}
	if got != want {
		t.Errorf("Parquet has\n%s\nwant\n%s", got, want)
	}
	for _, query := range []string{"every=week", "every=", "every=day&format=jsonl", "q=*&source=" + meter, "format=xlsx", "q=stat:online"} {
		if r := w.do("GET", api.MeasurementExportPath+"?"+query, ""); r.status != 400 && r.status != 422 {
			t.Errorf("%s: status %d", query, r.status)
		}
	}
}

func TestSummariesFollowTheClocks(t *testing.T) {
	w := newExportWorld(t)
	day, hours := lastChangeOfClocks(t)
	a := w.device("a")
	w.measureEvery(a, day, 30*time.Minute, 2*hours+2)
	w.measureEvery(w.device("b"), day, time.Hour, 1)
	const path = api.MeasurementExportPath + "?timeZone=Europe/Berlin&series=w.V"
	local := func(at time.Time) string { return at.Format("2006-01-02T15:04:05.000Z07:00") }
	var got []string
	for _, row := range w.csvRows(path + "&every=day&q=*") {
		got = append(got, strings.Join(slices.Delete(row, 1, 2), ","))
	}
	want := []string{
		fmt.Sprintf("%s,a,w.V,%d,3,%d,%d.5,3,m3,a", local(day), 2*hours, 2*hours+2, hours+2),
		local(day.AddDate(0, 0, 1)) + ",a,w.V,2,1,2,1.5,1,m3,a",
		local(day) + ",b,w.V,1,1,1,1,1,m3,b",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
	rows := w.csvRows(path + "&every=hour&source=" + a)
	if len(rows) != hours+1 {
		t.Fatalf("the hours are %q", rows)
	}
	for i, row := range rows {
		if row[0] != local(day.Add(time.Duration(i)*time.Hour)) || row[4] != "2" {
			t.Errorf("hour %d is %q", i, row)
		}
	}
}

func TestDuckDBComputesTheSameSummaries(t *testing.T) {
	suite.Integration(t)
	_, err := exec.LookPath("duckdb")
	if err != nil {
		t.Skip("the program duckdb is not installed")
	}
	w := newExportWorld(t)
	for i := range 5 {
		w.measureEvery(w.device(fmt.Sprint("meter-", i)), measuredDay.AddDate(0, 0, -20), time.Duration(i+1)*7*time.Minute, 500)
	}
	folder := t.TempDir()
	for name, query := range map[string]string{"values": "", "days": "&every=day"} {
		file := w.want(200, "GET", api.MeasurementExportPath+"?format=parquet"+query, "").body
		err = os.WriteFile(filepath.Join(folder, name+".parquet"), []byte(file), 0o600)
		if err != nil {
			t.Fatal(err)
		}
	}
	command := exec.CommandContext(t.Context(), "duckdb", "-csv", "-noheader", "-c", `WITH
		theirs AS (SELECT epoch_ms(time) // 86400000 * 86400000, endpoint, "fragment.series", count(*), min(value), max(value),
			round(avg(value), 6), arg_max(value, time) FROM 'values.parquet' GROUP BY ALL),
		ours AS (SELECT epoch_ms(time), endpoint, "fragment.series", count, min, max, round(mean, 6), last FROM 'days.parquet')
		SELECT (SELECT sum(count) FROM 'days.parquet'), count(*) FROM (FROM ours EXCEPT FROM theirs)`)
	command.Dir = folder
	output, err := command.CombinedOutput()
	if err != nil || strings.TrimSpace(string(output)) != "5000,0" {
		t.Errorf("the number of values and of differing rows is %s: %v", output, err)
	}
}

func TestTablesAreCompleteAtAnySize(t *testing.T) {
	suite.Integration(t)
	const count = 50_001
	w := newExportWorld(t)
	meter := w.device("meter")
	w.measureEvery(meter, measuredDay, time.Second, count)
	query := "?format=csv&source=" + meter + "&dateFrom=" + measuredDay.Format(time.DateOnly) + "&dateTo=" + time.Now().UTC().Format(time.DateOnly)
	if rows := w.csvRows(platform.MeasurementsPath + query); len(rows) != 2*count || len(rows[0]) != 9 {
		t.Errorf("the list has %d rows like %q", len(rows), rows[0])
	}
	if rows := w.csvRows(platform.MeasurementsPath + query + "&pageSize=3"); len(rows) != 2*3 || len(rows[0]) != 6 {
		t.Errorf("a page is %q", rows)
	}
	const counts = "&series=w.V&aggregationInterval=3s&aggregationFunction=count"
	for _, order := range []string{"", "&revert=true"} {
		rows := w.csvRows(platform.MeasurementsPath + "/series" + query + counts + order)
		if len(rows) != count/3 || slices.ContainsFunc(rows, func(row []string) bool { return row[3] != "3" }) {
			t.Errorf("the series%s has %d rows, or one without three values", order, len(rows))
		}
	}
}

func TestAWorkbookThatDoesNotFitIsRefusedBeforeItsFirstByte(t *testing.T) {
	w := newExportWorld(t)
	meter := w.device("meter")
	w.measureEvery(meter, measuredDay, time.Second, 3000)
	const path = platform.MeasurementsPath + "?format=xlsx"
	if file := w.want(200, "GET", path, "").body; !strings.HasPrefix(file, "PK") {
		t.Errorf("the workbook begins with %.20q", file)
	}
	endless := newWorldOn(t, w.node, func(o *admin.Options) {
		o.Telemetry = func(tenant string) api.Telemetry { return endlessMeasurements{w.node.Telemetry(tenant)} }
	})
	if refusal := endless.want(422, "GET", path, "").body; !strings.Contains(refusal, "as CSV") {
		t.Error(refusal)
	}
}

// endlessMeasurements repeats the first measurement until the visitor fails.
type endlessMeasurements struct{ api.Telemetry }

func (e endlessMeasurements) EachMeasurement(ctx context.Context, f api.MeasurementFilter, visit func(*api.StoredMeasurement) error) error {
	return e.Telemetry.EachMeasurement(ctx, f, func(m *api.StoredMeasurement) (err error) {
		for err == nil {
			err = visit(m)
		}
		return err
	})
}

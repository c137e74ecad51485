package historytest

import (
	"bufio"
	"context"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	benchapi "dormouse/bench/api"
	"dormouse/bench/server/servertest"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/service/consumption"
	"dormouse/node/service/dataout/streams"
)

// rowsWithoutIDs returns a node's export in the order of the endpoint names. IDs differ between clusters.
func (n node) rowsWithoutIDs() (rows []string) {
	records, err := csv.NewReader(strings.NewReader(n.get(exportCSV))).ReadAll()
	must(n.t, err)
	id, endpoint := slices.Index(records[0], "source"), slices.Index(records[0], "endpoint")
	slices.SortStableFunc(records, func(a, b []string) int { return strings.Compare(a[endpoint], b[endpoint]) })
	for _, record := range records {
		rows = append(rows, fmt.Sprintf("%q", slices.Delete(record, id, id+1)))
	}
	return rows
}

type monthlyValue struct {
	Name, Period string
	Value        float64
	Readings     int
}

// monthly returns the consumption of the months September to November.
func (n node) monthly(year int) []monthlyValue {
	var result struct{ Rows []monthlyValue }
	query := fmt.Sprintf("?series=water.used&unit=l&kind=interval&interval=1h&timeZone=Europe/Berlin&dateFrom=%d-09&dateTo=%[1]d-12", year)
	must(n.t, json.Unmarshal([]byte(n.get(consumption.Path+query)), &result))
	return result.Rows
}

// post stores measurements of a meter through the API. Each is a list of JSON fields.
func (n node) post(meter int, measurements []string) {
	var external struct{ ManagedObject struct{ ID string } }
	must(n.t, json.Unmarshal([]byte(n.get("/identity/externalIds/c8y_Serial/"+meterName(meter))), &external))
	head := fmt.Sprintf(`{"source":{"id":%q},`, external.ManagedObject.ID)
	body := `{"measurements":[` + head + strings.Join(measurements, "},"+head) + "}]}"
	_, err := benchapi.Call(n.t.Context(), http.MethodPost, n.API()+platform.MeasurementsPath, []byte(body))
	must(n.t, err)
}

func TestAnExportCanBeImportedIntoAnEmptyCluster(t *testing.T) {
	suite.Integration(t)
	const meters = 6
	program := servertest.Build(t)
	origin, _ := startCluster(t, program, 1, meters)
	year := time.Now().Year() - 1
	first := time.Date(year, 8, 31, 0, 0, 0, 0, time.UTC)
	for meter := range meters {
		var all []string
		add := func(hour int, fields string) {
			all = append(all, fmt.Sprintf(`"time":%q,%s`, first.Add(time.Duration(hour)*time.Hour).Format(time.RFC3339), fields))
		}
		for hour := range 95 * 24 {
			add(hour, fmt.Sprintf(`"type":"hourly","water":{"used":{"value":%d.125,"unit":"l"},"total":{"value":%d,"unit":"l"}}`, meter+1, hour))
		}
		for _, value := range []string{"3", "1", "1", "-0.5", "1.234", "18446744073709551615", "-9007199254740993", "1.2345678901234567e-200", "0.10000000149011612"} {
			add(7, `"type":"=odd, \"type\"","-a.b":{"c":{"value":`+value+`}}`)
		}
		add(7, `"type":" padded ","'=a":{"b\\u0041\u00a0":{"value":1,"unit":"l "}}," c":{"d\r\ne":{"value":2,"unit":" "}}`)
		add(8, `"type":"power","power":{"P":{"value":1500,"unit":"W"}}`)
		add(9, `"type":"power","power":{"P":{"value":1.5,"unit":"kW"}}`)
		// This reading has arrived in December, but counts for September.
		measured := first.Add(10*24*time.Hour + 30*time.Minute).Format(time.RFC3339)
		add(96*24, fmt.Sprintf(`"type":"late","deviceTime":%q,"water":{"used":{"value":1000,"unit":"l"}}`, measured))
		origin.post(meter, all)
	}
	wantRows, wantMonths := origin.rowsWithoutIDs(), origin.monthly(year)
	if october := wantMonths[1]; len(wantMonths) != 3*meters || october.Readings != 31*24+1 || october.Value != (31*24+1)*1.125 {
		t.Fatalf("the origin has the consumption %+v", wantMonths)
	}
	if september := wantMonths[0]; september.Readings != 30*24+1 {
		t.Fatalf("the time of the device's clock does not count: %+v", september)
	}
	// In a cluster of three, most readings travel to another node.
	for path, nodes := range map[string]int{exportCSV: 1, exportParquet: 3} {
		file := origin.get(path)
		other, stop := startCluster(t, program, nodes, meters)
		added := other.load("", strings.NewReader(file)).Added
		again := other.load("", strings.NewReader(file))
		if added != len(wantRows)-1 || again.Present != added || again.Added != 0 {
			t.Errorf("%s: %d of %d readings were added, and then %+v", path, added, len(wantRows)-1, again)
		}
		for i, row := range other.rowsWithoutIDs() {
			if i >= len(wantRows) || row != wantRows[i] {
				t.Fatalf("%s: row %d is %s, want %s", path, i, row, wantRows[min(i, len(wantRows)-1)])
			}
		}
		if got := other.monthly(year); !slices.Equal(got, wantMonths) {
			t.Errorf("%s: the consumption is %+v, want %+v", path, got, wantMonths)
		}
		stop()
	}
}

func TestAnImportIsNoSignOfLifeAndIsForwardedOnlyOnRequest(t *testing.T) {
	suite.Integration(t)
	n, _ := startCluster(t, servertest.Build(t), 1, 1)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	stream := n.open(ctx, http.MethodGet, streams.Path+"?kinds=measurements", "text/event-stream", nil)
	defer stream.Close()
	before := n.get(platform.ObjectsPath + "?fragmentType=c8y_IsDevice&withTotalPages=false")
	at := time.Now().Add(-time.Minute).UTC().Format(time.RFC3339)
	for _, c := range []struct{ query, series string }{{"", "quiet"}, {"?notify=true&dryRun=true", "dry"}, {"?notify=true", "loud"}} {
		n.load(c.query, strings.NewReader("endpoint,time,series,value\n"+meterName(0)+","+at+",water."+c.series+",1\n"))
	}
	if after := n.get(platform.ObjectsPath + "?fragmentType=c8y_IsDevice&withTotalPages=false"); after != before || !strings.Contains(before, meterName(0)) {
		t.Errorf("the device has changed from %s to %s", before, after)
	}
	lines := bufio.NewScanner(stream)
	for lines.Scan() && !strings.Contains(lines.Text(), `"water"`) {
	}
	if !strings.Contains(lines.Text(), `"loud"`) {
		t.Errorf("the first measurement in the stream is %q, %v", lines.Text(), lines.Err())
	}
}

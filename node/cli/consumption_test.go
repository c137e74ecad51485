package cli

import (
	"encoding/csv"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dormouse/node/service/consumption"
)

func TestRangeOfConsumption(t *testing.T) {
	now := time.Date(2026, 10, 31, 23, 30, 0, 0, time.UTC) // already November in Berlin
	for want, c := range map[string]consumptionCommand{
		"2026-09-01 2026-10-01": {period: "month", zone: "UTC"},
		"2026-10-01 2026-11-01": {period: "month", zone: "Europe/Berlin"},
		"2026-12-01 2027-01-01": {period: "day", zone: "UTC", month: "2026-12"},
		"2026-01-01 2026-11-01": {period: "month", zone: "UTC", since: "2026-01"},
		"2026-10-24 2026-10-30": {period: "day", zone: "UTC", since: "7d", until: "2026-10-30"},
	} {
		if q, err := c.timeRange(now); err != nil || q.Get("dateFrom")+" "+q.Get("dateTo") != want {
			t.Errorf("%v, %v; want %s", q, err, want)
		}
	}
}

func TestWrongConsumptionFlagsReachNoNode(t *testing.T) {
	for _, flags := range []string{
		"--month=October", "--month=2026-10 --since=2026-10-01", "--until=2026-10-01", "--since=2026-10-15",
		"--since=2026-10 --until=2026-10", "--period=week", "--by=type", "--zone=Mars", "--output=report.pdf",
		"--csv --json", "--csv --output=a.xlsx", "--filter=", "--unit=l --unit=m3",
	} {
		node := func(_ http.ResponseWriter, r *http.Request) { t.Errorf("%s: asked for %s", flags, r.URL) }
		if status, _, told := runAgainst(t, node, strings.Fields("consumption "+flags)...); status != Usage {
			t.Errorf("%s: status %d, %s", flags, status, told)
		}
	}
}

func TestConsumptionUsesTheProposal(t *testing.T) {
	node := func(w http.ResponseWriter, r *http.Request) {
		const query = "by=device&dateFrom=2026-10-01&dateTo=2026-11-01&interval=30m&kind=interval&period=month&" +
			"q=type%3Ameter&series=W.use&sumPeriods=false&timeZone=UTC&unit=l"
		if r.URL.Path == consumption.SeriesPath {
			fmt.Fprint(w, `{"series":[{"series":"W.use","unit":"l","kind":"interval","interval":"30m"}]}`)
		} else if r.URL.RawQuery == query {
			fmt.Fprint(w, `{"rows":[{"name":"n2","period":"2026-10","value":480.5,"readings":48,"expected":1488,"flags":["gap"]}],`+
				`"totals":[{"period":"2026-10","value":480.5,"devices":1,"incomplete":1}]}`)
		}
	}
	status, out, told := runAgainst(t, node, "consumption", "--month=2026-10", "--filter=type:meter")
	const want = `DEVICE  PERIOD   VALUE    UNALLOCATED  READINGS    FLAGS
n2      2026-10  480.5 l  -            48 of 1488  gap

PERIOD   TOTAL    UNALLOCATED  DEVICES  COMPLETE  INCOMPLETE  MISSING
2026-10  480.5 l  -            1        0         1           0
`
	if status != Done || out != want || !strings.Contains(told, "--series W.use --unit l --kind interval --interval 30m") {
		t.Errorf("status %d\n%s%s", status, out, told)
	}
}

func TestConsumptionAsksForADoubtfulKind(t *testing.T) {
	node := func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != consumption.SeriesPath {
			t.Errorf("asked for %s", r.URL)
		}
		fmt.Fprint(w, `{"series":[{"series":"W.use","unit":"l","doubt":"The devices disagree.","interval":"30m"}]}`)
	}
	const want = "W.use. The devices disagree. Specify --kind total or --kind interval"
	if status, _, told := runAgainst(t, node, "consumption"); status != Usage || !strings.Contains(told, want) {
		t.Errorf("status %d, %s", status, told)
	}
}

func TestFailedConsumptionExportLeavesNoFile(t *testing.T) {
	const rows = "\ufeffid,name\r\n1,meter\r\n"
	command := strings.Fields("consumption --series=W.use --unit=l --kind=total")
	for name, node := range map[string]http.HandlerFunc{
		"an aborted connection": func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, rows)
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		},
		"a proxy that hides the abort": func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, rows+consumption.IncompleteMark)
		},
	} {
		dir := t.TempDir()
		for _, file := range []string{"a.csv", "a.xlsx"} {
			status, _, told := runAgainst(t, node, append(command, "--output="+filepath.Join(dir, file))...)
			if files, _ := os.ReadDir(dir); status != Failed || len(files) > 0 || !strings.Contains(told, "incomplete") {
				t.Errorf("%s: status %d, files %v, %s", name, status, files, told)
			}
		}
		status, out, _ := runAgainst(t, node, append(command, "--csv")...)
		if _, err := csv.NewReader(strings.NewReader(out)).ReadAll(); status != Failed || err == nil {
			t.Errorf("%s: status %d, and the output is valid CSV: %q", name, status, out)
		}
	}
	whole := func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, rows) }
	if status, out, told := runAgainst(t, whole, append(command, "--csv")...); status != Done || out != "id,name\n1,meter\n" {
		t.Errorf("a complete export: status %d, %q, %s", status, out, told)
	}
}

package cli

import (
	"encoding/csv"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/codec/series"
)

// runAgainst runs a command line against a node that handler plays.
func runAgainst(t *testing.T, handler http.HandlerFunc, words ...string) (status int, out, told string) {
	node := httptest.NewServer(handler)
	defer node.Close()
	var o, e strings.Builder
	status = Run(words[0], words[1:], System{Out: &o, Err: &e, Getenv: func(name string) string {
		return map[string]string{APIVariable: node.URL, TokenVariable: "token"}[name]
	}})
	return status, o.String(), e.String()
}

func TestUnclearFiltersReachNoNode(t *testing.T) {
	for _, line := range []string{
		"alarms clear", "alarms clear --zone=UTC", "alarms clear --all=false", "alarms clear --device=", "alarms clear --type=,", "alarms clear --type=a,",
		"alarms clear --severity=", "alarms clear --severity=,", "alarms clear --severity=mayor", "alarms clear --until=", "alarms clear --since=yesterday",
		"alarms clear --type=a --type=b", "alarms clear --until=0001-01-01", "alarms clear --since=1h --until=2h", "alarms clear --all --type=a",
		"alarms clear 1 --type=a", "alarms clear meter-1", "alarms clear --type=a --last=1", "alarms acknowledge --status=cleared",
		"alarms clear " + dashedID + " 999 " + dashedID, "alarms clear -g39wu4", "events list " + dashedID,
		"alarms list a --device=b", "events list --zone=Mars", "events list --last=-1", "measurements list --series=", "measurements list --series=a.",
		"measurements export --output=", "measurements export --output=a.xlsx", "measurements export --last=5",
		"measurements export --every=week", "measurements export --every=day --json", "measurements export --format=xlsx",
		"measurements export --format=csv --output=a.parquet", "measurements export --json --output=a.parquet",
	} {
		status, _, told := runAgainst(t, func(_ http.ResponseWriter, r *http.Request) { t.Errorf("%s: asked for %s", line, r.URL) }, strings.Fields(line)...)
		if status != Usage {
			t.Errorf("%s: status %d, %s", line, status, told)
		}
	}
}

func TestParseTimeOrAge(t *testing.T) {
	now, zone := time.Date(2026, 1, 31, 12, 0, 0, 0, time.UTC), time.FixedZone("", 3600)
	for text, want := range map[string]string{
		"2h": "2026-01-31T10:00:00Z", "1.5d": "2026-01-30T00:00:00Z", "2026-01-02": "2026-01-01T23:00:00Z", "2026-01-02T03:00Z": "2026-01-02T03:00:00Z",
		"1h30d": "", "999999d": "", "-2h": "", "0d": "", "NaNd": "", "2": "",
	} {
		got, err := parseTimeOrAge(text, now, zone)
		if (err != nil) != (want == "") || err == nil && got.UTC().Format(time.RFC3339) != want {
			t.Errorf("%s: %v, %v; want %q", text, got, err, want)
		}
	}
}

// The node breaks off its response within the second row.
func TestFailedExportNeverLooksWhole(t *testing.T) {
	node := func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/csv")
		w.Header().Set("Content-Length", "1000")
		fmt.Fprint(w, "\ufeffname\r\na\x1b\r\nb")
	}
	status, out, _ := runAgainst(t, node, "measurements", "export")
	if _, err := csv.NewReader(strings.NewReader(out)).ReadAll(); status != Failed || out != "name\na\\u001b\n"+incompleteMark || err == nil {
		t.Errorf("status %d, %q, which a parser reads with %v", status, out, err)
	}
	file := filepath.Join(t.TempDir(), "old.csv")
	if err := os.WriteFile(file, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	status, _, told := runAgainst(t, node, "measurements", "export", "--output", file)
	text, _ := os.ReadFile(file)
	if files, _ := os.ReadDir(filepath.Dir(file)); status != Failed || string(text) != "old" || len(files) != 1 {
		t.Errorf("status %d, %s: %q among %d files", status, told, text, len(files))
	}
}

// A request that runs out of time is repeated while the count falls.
func TestClearingManyAlarmsGoesOn(t *testing.T) {
	left := 5
	status, _, told := runAgainst(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			left = max(left-2, 1)
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		fmt.Fprint(w, left)
	}, "alarms", "clear", "--all")
	if status != Failed || !strings.HasPrefix(told, "4 alarms cleared.\n") {
		t.Errorf("status %d, %s", status, told)
	}
}

// Five alarms match at first, but two of them stop matching before the node changes them.
func TestClearingAlarmsPrintsTheNumberOfTheNode(t *testing.T) {
	status, _, told := runAgainst(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			w.Header().Set("Dormouse-Changed-Alarms", "3")
		}
		fmt.Fprint(w, 5)
	}, "alarms", "clear", "--all")
	if status != Done || told != "3 alarms cleared.\n" {
		t.Errorf("status %d, %s", status, told)
	}
}

const dashedID = "-g39wu4Rh2gBoqp_UAAAAA"

func TestManyAlarmIDsAreEachChangedOnce(t *testing.T) {
	const alarms = 2*alarmsAtOnce + 5
	arguments := []string{"alarms", "clear"}
	for i := range 2 * alarms {
		arguments = append(arguments, series.Key{Device: 1, Time: int64(1 + i%alarms)}.ID())
	}
	var changes atomic.Int64
	status, _, told := runAgainst(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			changes.Add(1)
		}
		fmt.Fprint(w, `{"status":"ACTIVE"}`)
	}, arguments...)
	if status != Done || changes.Load() != alarms || told != fmt.Sprintf("%d alarms cleared.\n", alarms) {
		t.Errorf("status %d after %d changes: %s", status, changes.Load(), told)
	}
}

func TestAlarmIDsMayBeginWithDashes(t *testing.T) {
	for _, verb := range []string{"acknowledge", "clear"} {
		var changed []string
		ids := []string{dashedID, "--" + dashedID[2:]}
		status, _, told := runAgainst(t, func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPut {
				changed = append(changed, path.Base(r.URL.Path))
			}
			fmt.Fprint(w, `{"status":"ACTIVE"}`)
		}, "alarms", verb, ids[0], "--zone", "UTC", ids[1])
		if status != Done || !slices.Equal(changed, ids) {
			t.Errorf("%s: status %d, changed %v: %s", verb, status, changed, told)
		}
	}
}

func TestAnEmptyRangeSaysHowToSelectADay(t *testing.T) {
	line := strings.Fields("devices timeline meter --since=2027-01-05 --until=2027-01-05")
	status, _, told := runAgainst(t, func(_ http.ResponseWriter, r *http.Request) { t.Errorf("asked for %s", r.URL) }, line...)
	if status != Usage || !strings.Contains(told, "give the next day as --until") {
		t.Errorf("status %d, %s", status, told)
	}
}

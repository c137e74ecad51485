package cli

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/service/historyimport"
	"dormouse/node/service/historyimport/source"
)

func TestMeasurementImport(t *testing.T) {
	file := filepath.Join(t.TempDir(), "old.csv")
	err := os.WriteFile(file, []byte("the table"), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	list := filepath.Join(t.TempDir(), "problems.csv")
	description := source.Description{
		Delimiter: "semicolon", Columns: []source.Column{{Name: "Ort", Use: source.NotImported}},
		Examples: []source.Example{{Row: 2, Device: "m", Series: "w.v", Value: "1.5"}},
	}
	report := func(dryRun bool, totals historyimport.Totals) historyimport.Event {
		return historyimport.Event{Report: &historyimport.Report{DryRun: dryRun, Totals: totals, File: description}}
	}
	problem := func(row int, cause string) historyimport.Event {
		return historyimport.Event{Problem: &source.Problem{Row: row, Cause: cause}}
	}
	for _, c := range []struct {
		name, flags, query string
		events             []historyimport.Event
		status             int
		out, told          string
	}{
		{"success", "--series a,b=w.v --series c=w.f --zone +01:00 --decimal-mark , --notify",
			"decimalMark=%2C&notify=true&series=a%2Cb%3Dw.v&series=c%3Dw.f&timeZone=%2B01%3A00",
			[]historyimport.Event{report(false, historyimport.Totals{Added: 2, Devices: 1, Present: 1})},
			Done, "not imported\n\n2 readings of 1 device were imported. 1 reading was already stored.\n", ""},
		{"dry run", "--dry-run", "dryRun=true", []historyimport.Event{report(true, historyimport.Totals{Added: 1, Devices: 1})}, Done, "w.v     1.5", ""},
		{"problems", "", "",
			[]historyimport.Event{problem(7, "use the option timeZone"), problem(3, "use the option otherUnits"), report(false, historyimport.Totals{Problems: 2})},
			Failed, "2 rows or values were left out", "row 3: use --other-units\nrow 7: use --zone\n"},
		{"one cause in many rows", "--problems " + list, "",
			[]historyimport.Event{problem(7, `"x" needs the option timeZone`), problem(3, `"y" needs the option timeZone`), report(false, historyimport.Totals{Problems: 2})},
			Failed, "", "row 3: \"y\" needs --zone\n  2 rows or values have this cause, beginning with rows 3 and 7.\n"},
		{"a list in place of the input", "--problems " + file, "", nil, Usage, "", "would overwrite the input file"},
		{"a response that breaks off", "", "", []historyimport.Event{problem(3, "unknown")}, Failed, "", "repeat the command"},
		{"an error", "", "", []historyimport.Event{{Error: &platform.Fault{Message: "Specify the option encoding."}}}, Failed, "", "Specify --encoding."},
		{"two columns of values", "--value-column a --value-column b", "", nil, Usage, "", "only once"},
		{"a wrong flag", "--zone Mars", "", nil, Usage, "", `"Mars" is not valid for --zone`},
	} {
		t.Run(c.name, func(t *testing.T) {
			node := func(w http.ResponseWriter, r *http.Request) {
				body, _ := io.ReadAll(r.Body)
				if string(body) != "the table" || r.URL.RawQuery != c.query || r.Header.Get("Accept") != historyimport.MediaEvents {
					t.Errorf("the node got %s with %v and %q", r.URL, r.Header, body)
				}
				for _, e := range c.events {
					_ = json.NewEncoder(w).Encode(e)
				}
			}
			status, out, told := runAgainst(t, node, append([]string{"measurements", "import", file}, strings.Fields(c.flags)...)...)
			if status != c.status || !strings.Contains(out, c.out) || !strings.Contains(told, c.told) {
				t.Errorf("status %d\n%s\n%s", status, out, told)
			}
		})
	}
	listed, err := os.ReadFile(list)
	if err != nil || string(listed) != "\ufeffrow,column,cause\r\n7,,\"\"\"x\"\" needs --zone\"\r\n3,,\"\"\"y\"\" needs --zone\"\r\n" {
		t.Errorf("the list of problems is %q: %v", listed, err)
	}
}

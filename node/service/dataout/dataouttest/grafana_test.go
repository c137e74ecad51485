//go:build servers

package dataouttest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"dormouse/node/config"
	"dormouse/node/service/dataout/subscriptions"
)

const repository = "../../../../"

// The dashboard's time range is 24 to 26 October 2026 in Berlin. Summer time ends on the second of these days.
const rangeFrom, rangeTo = "'2026-10-23T22:00:00Z'", "'2026-10-26T23:00:00Z'"

var (
	grafanaMacros = strings.NewReplacer(
		"$__timeFrom()", rangeFrom, "$__timeTo()", rangeTo,
		"$__timeFilter(time)", "time BETWEEN "+rangeFrom+" AND "+rangeTo,
		"$__timeFilter(device_time)", "device_time BETWEEN "+rangeFrom+" AND "+rangeTo,
		"$__timeGroupAlias(time, $__interval)", `floor(extract(epoch from time)/600)*600 AS "time"`,
	)
	grafanaVariable = regexp.MustCompile(`\$\{(\w+):sqlstring\}`)
)

// askAsGrafana expands a query's macros and variables as Grafana's documentation describes them, and runs the query
// as the guide's read-only user. It returns one line for each row, with " | " between the values.
func askAsGrafana(t *testing.T, p *Postgres, query string, variables map[string]string) string {
	t.Helper()
	query = grafanaVariable.ReplaceAllStringFunc(grafanaMacros.Replace(query), func(reference string) string {
		value, defined := variables[grafanaVariable.FindStringSubmatch(reference)[1]]
		if !defined {
			t.Fatalf("the dashboard does not define %s", reference)
		}
		return "'" + strings.ReplaceAll(value, "'", "''") + "'"
	})
	var lines []string
	for _, row := range p.Query("SET ROLE grafana; " + query) {
		lines = append(lines, strings.Join(row, " | "))
	}
	return strings.Join(lines, "\n")
}

// forwardMeters stores readings and alarms on a node, and waits until its subscription has written them to p.
func forwardMeters(t *testing.T, p *Postgres) *installation {
	in := install(t, 1, config.Mail{})
	in.keepOldData()
	to, err := json.Marshal(p.Config())
	must(t, err)
	in.create(subscriptions.Path, `{"name":"s","kinds":["measurements","alarms"],"target":`+string(to)+`}`)
	berlin, err := time.LoadLocation("Europe/Berlin")
	must(t, err)
	at := func(day, hour int) string {
		return time.Date(2026, 10, day, hour, 0, 0, 0, berlin).Format(time.RFC3339)
	}
	devices := map[string]string{}
	for _, name := range []string{"north-1", "north-2", "south's"} {
		devices[name] = in.addDevice(name)
	}
	messages := 0
	measure := func(device, series, unit string, readings ...[3]int) {
		for _, r := range readings {
			in.create("/measurement/measurements", fmt.Sprintf(`{"source":{"id":%q},"type":"W","time":%q,"W":{%q:{"value":%d,"unit":%q}}}`,
				devices[device], at(r[0], r[1]), series, r[2], unit))
			messages++
		}
	}
	// Each reading is a day, an hour and a value. The first meter is reset. The second corrects a reading, and uploads
	// another one late. The third has a reading that is too low, and then a gap.
	measure("north-1", "use", "l", [][3]int{{24, 0, 100}, {25, 0, 130}, {25, 12, 150}, {26, 0, 175}, {26, 12, 5}, {27, 0, 25}}...)
	measure("north-2", "use", "l", [][3]int{{24, 0, 1000}, {25, 0, 1999}, {25, 0, 1100}, {27, 0, 1300}, {26, 0, 1150}}...)
	measure("south's", "use", "m3", [][3]int{{23, 18, 100}, {24, 6, 0}, {24, 12, 110}, {26, 12, 500}, {26, 18, 507}}...)
	measure("north-1", "flow", "l", [][3]int{{24, 0, 7}, {24, 12, 10}, {25, 0, 2}, {25, 12, 20}}...)

	alarm := func(device, text, severity string, day int) string {
		messages++
		return "/alarm/alarms/" + in.create("/alarm/alarms", fmt.Sprintf(`{"source":{"id":%q},"type":%q,"text":%[2]q,"severity":%q,"time":%q}`,
			devices[device], text, severity, at(day, 0)))["id"]
	}
	alarm("north-1", "Leak", "CRITICAL", 24)
	in.call(http.StatusOK, http.MethodPut, alarm("north-1", "Leak", "CRITICAL", 26), `{"status":"ACKNOWLEDGED"}`)
	in.call(http.StatusOK, http.MethodPut, alarm("north-2", "Frost", "MAJOR", 24), `{"status":"CLEARED"}`)
	alarm("north-2", "Battery low", "MINOR", 25)
	alarm("south's", "Tamper", "MAJOR", 24)
	in.call(http.StatusNoContent, http.MethodDelete, "/alarm/alarms?source="+devices["south's"], "")
	in.awaitStatus(func(s *subscriptions.Status, _ string) bool { return s.Delivered >= uint64(messages+3) })
	return in
}

func TestGrafanaGuide(t *testing.T) {
	t.Parallel()
	p := StartPostgres(t, Options{})
	forwardMeters(t, p)
	page, err := os.ReadFile(repository + "docs/grafana.md")
	must(t, err)
	blocks := regexp.MustCompile("(?s)```sql\n(.*?)```\n\n```text\n(.*?)\n```").FindAllStringSubmatch(string(page), -1)
	if len(blocks) < 2 || len(blocks) != strings.Count(string(page), "```sql") {
		t.Fatalf("only %d blocks of SQL are followed by their results", len(blocks))
	}
	p.Query(blocks[0][1]) // creates the user and the indexes
	for _, block := range blocks[1:] {
		_, want, _ := strings.Cut(regexp.MustCompile(` +`).ReplaceAllString(block[2], " "), "\n")
		if got := askAsGrafana(t, p, block[1], nil); got != want {
			t.Errorf("%s\nreturns\n%s\nbut the guide shows\n%s", block[1], got, want)
		}
	}
	checkDashboard(t, p)
}

// loadDashboard returns the queries of the dashboard's panels and variables by their titles and names, and the default
// values of the variables.
func loadDashboard(t *testing.T) (queries, defaults map[string]string) {
	var dashboard struct {
		Templating struct {
			List []struct {
				Name, Type, Query string
				Current           struct{ Value string }
			}
		}
		Panels []struct {
			Title   string
			Targets [1]struct{ RawSQL string }
		}
	}
	text, err := os.ReadFile(repository + "deploy/grafana/meters.json")
	must(t, err)
	must(t, json.Unmarshal(text, &dashboard))
	queries, defaults = map[string]string{}, map[string]string{}
	for _, v := range dashboard.Templating.List {
		if defaults[v.Name] = v.Current.Value; v.Type == "query" {
			queries[v.Name] = v.Query
		}
	}
	for _, panel := range dashboard.Panels {
		queries[panel.Title] = panel.Targets[0].RawSQL
	}
	return queries, defaults
}

func checkDashboard(t *testing.T, p *Postgres) {
	const day24, day25, day26 = "2026-10-23 22:00:00+00 | ", "2026-10-24 22:00:00+00 | ", "2026-10-25 23:00:00+00 | "
	tested := map[string]bool{}
	queries, _ := loadDashboard(t)
	for _, c := range []struct{ query, choices, want string }{
		{"tenant", "", "management"},
		{"series", "", "W.flow\nW.use"},
		{"unit", "", "l\nm3"},
		{"Readings", "devices=%-2", "1792792800 | north-2 | 1000\n1792879200 | north-2 | 1549.5\n" +
			"1792969200 | north-2 | 1150\n1793055600 | north-2 | 1300"},
		{"Consumption per day", "", day24 + "130\n" + day25 + "95\n" + day26 + "170"},
		{"Consumption per day", "unit=m3 devices=south's", day24 + "10\n" + day26 + "7"},
		{"Consumption per day", "series=W.flow kind=interval", day24 + "12\n" + day25 + "20"},
		{"Consumption per day", "tenant=acme", ""},
		{"Open alarms by severity", "", "1 | 0 | 1 | 0"},
		{"Open alarms by severity", "tenant=acme", "0 | 0 | 0 | 0"},
		{"New alarms per day", "", day24 + "CRITICAL | 1\n" + day24 + "MAJOR | 2\n" + day25 + "MINOR | 1"},
		{"Open alarms", "", day26 + "north-1 | CRITICAL | ACKNOWLEDGED | Leak | Leak | 2\n" +
			day25 + "north-2 | MINOR | ACTIVE | Battery low | Battery low | 1"},
	} {
		_, variables := loadDashboard(t)
		for choice := range strings.FieldsSeq("tenant=management series=W.use unit=l zone=Europe/Berlin " + c.choices) {
			name, value, _ := strings.Cut(choice, "=")
			if _, defined := variables[name]; !defined {
				t.Fatalf("the dashboard has no variable %s", name)
			}
			variables[name] = value
		}
		tested[c.query] = true
		if got := askAsGrafana(t, p, queries[c.query], variables); got != c.want {
			t.Errorf("%s with %q returns\n%s\nwant\n%s", c.query, c.choices, got, c.want)
		}
	}
	for name := range queries {
		if !tested[name] {
			t.Errorf("the query %q of the dashboard has no test", name)
		}
	}
}

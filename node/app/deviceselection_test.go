package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/cli"
)

// selectableLists has the lists of the data of devices, by the field that holds their items.
var selectableLists = map[string]string{
	"measurements": platform.MeasurementsPath, "events": platform.EventsPath, "alarms": platform.AlarmsPath, "operations": platform.OperationsPath,
}

// listedItem is a measurement, an event, an alarm or an operation.
type listedItem struct {
	ID, DeviceID string
	Source       struct{ ID string }
}

// readWholeList follows the links to the next pages. The total is that of the last page that has one.
func (d *scopeWorld) readWholeList(field, query string) (items []listedItem, total int) {
	d.t.Helper()
	for path := selectableLists[field] + "?" + query; ; {
		var page struct {
			Measurements, Events, Alarms, Operations []listedItem
			Next                                     string
			Statistics                               struct{ TotalElements *int }
		}
		check(d.t, json.Unmarshal([]byte(d.do(http.StatusOK, "GET", path, "")), &page))
		found := slices.Concat(page.Measurements, page.Events, page.Alarms, page.Operations)
		items = append(items, found...)
		if page.Statistics.TotalElements != nil {
			total = *page.Statistics.TotalElements
		}
		if page.Next == "" || len(found) == 0 {
			return items, total
		}
		path = must[*url.URL](d.t)(url.Parse(page.Next)).RequestURI()
	}
}

// The largest selections exceed the sizes up to which the shards read the records of each device.
func TestListsOfASelectionAreTheWholeListsWithoutTheOtherDevices(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	nodes := transportTrio(t, app.Options{})
	d := &scopeWorld{t: t, nodes: nodes, admin: nodes[1].api}
	const devices, step = 1500, 71
	file := "ID;SECURITY MODE;PATH\n"
	for i := range devices {
		file += fmt.Sprintf("m%d;NO_SEC;%s\n", i, []string{"North", "North/Harbour", "North/Harbour", "South"}[i%4])
	}
	nodes[0].upload(t, "POST", "", file)
	numberOf := map[string]int{}
	idOf := map[int]string{}
	var measurements []string
	for i := 0; i < devices; i += step {
		id := must[string](t)(d.lookUp(fmt.Sprint("m", i)))
		numberOf[id], idOf[i] = i, id
		for _, days := range []int{0, 1 + i%3, 20} {
			at := time.Now().Truncate(time.Hour).AddDate(0, 0, -days).UTC().Format(time.RFC3339)
			measurements = append(measurements, fmt.Sprintf(`{"source":{"id":%q},"time":%q,"type":"W","W":{"use":{"value":1}}}`, id, at))
		}
		d.create(platform.EventsPath, reportOf(id, "Visit", `"text":"Visit"`))
		d.raise(id, "open")
		d.do(http.StatusOK, "PUT", platform.AlarmsPath+"/"+d.raise(id, "cleared"), `{"status":"CLEARED"}`)
		d.create(platform.OperationsPath, `{"deviceId":"`+id+`","c8y_Command":{"text":"read /3"}}`)
	}
	d.do(http.StatusCreated, "POST", platform.MeasurementsPath, `{"measurements":[`+strings.Join(measurements, ",")+`]}`)
	selections := map[string]func(i int) bool{
		"device=m71":                           func(i int) bool { return i == 71 },
		"device=m71&device=" + idOf[142]:       func(i int) bool { return i == 71 || i == 142 },
		"group=North":                          func(i int) bool { return i%4 != 3 },
		"group=North/Harbour":                  func(i int) bool { return i%4 == 1 || i%4 == 2 },
		"filter=-group:Harbour":                func(i int) bool { return i%4 == 0 || i%4 == 3 },
		"filter=*&q=-endpoint:m0":              func(i int) bool { return i != 0 },
		"group=south&device=m71&device=m142":   func(i int) bool { return i == 71 },
		"group=South&filter=group:North":       func(int) bool { return false },
		"group=North&filter=-endpoint:m1*,m2*": func(i int) bool { return i%4 != 3 && !strings.Contains("12", fmt.Sprint(i)[:1]) },
	}
	for field := range selectableLists {
		for _, order := range []string{"dateFrom=2020-01-01", "dateFrom=2020-01-01&revert=true"} {
			all, _ := d.readWholeList(field, order+"&pageSize=2000")
			for selection, selects := range selections {
				want := slices.DeleteFunc(slices.Clone(all), func(item listedItem) bool {
					i, isDevice := numberOf[item.DeviceID+item.Source.ID]
					return !isDevice || !selects(i)
				})
				for _, counts := range []bool{false, true} {
					got, total := d.readWholeList(field, fmt.Sprintf("%s&%s&pageSize=9&withTotalElements=%t", order, selection, counts))
					if !slices.Equal(got, want) || counts && total != len(want) {
						t.Errorf("%s?%s&%s has %d items and the total %d, want %d in the order of the whole list", field, order, selection, len(got), total, len(want))
					}
				}
			}
		}
	}
	for selection, selects := range selections {
		want := 0
		for _, i := range numberOf {
			if selects(i) {
				want += 3
			}
		}
		table := d.do(http.StatusOK, "GET", platform.MeasurementsPath+"?format=csv&"+selection, "")
		if got := strings.Count(table, "W.use"); got != want {
			t.Errorf("the table of measurements for %s has %d values, want %d", selection, got, want)
		}
	}
}

func TestEveryRouteWithASelectionRejectsOneThatItCannotEvaluate(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	p := &proof{scopeWorld: newScopeWorld(t)}
	p.register("n3", "South/Harbour")
	for _, r := range p.routes() {
		has := func(name string) bool { return slices.Contains(r.Parameters, struct{ Name string }{name}) }
		if !has("device") || !has("group") {
			continue
		}
		body := ""
		if r.method == "PUT" {
			body = `{"status":"CLEARED"}`
		}
		for query, status := range map[string]int{
			"device=n": http.StatusNotFound, "device=N1": http.StatusNotFound, "device=n1&device=" + p.id["North"]: http.StatusNotFound,
			"group=Nor": http.StatusNotFound, "group=Harbour": http.StatusUnprocessableEntity,
			"filter=stat:late": http.StatusUnprocessableEntity, "filter=-group:Nowhere": http.StatusUnprocessableEntity,
			"filter=sort:name": http.StatusUnprocessableEntity,
		} {
			p.do(status, r.method, r.path+"?"+query, body)
		}
	}
}

func TestCommandsIntersectTheirSelectingFlags(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newScopeWorld(t)
	n := d.nodes[0]
	odd := `-a "b", c*`
	for _, name := range []string{"n10", "n3", odd} {
		d.id[name] = d.register(name, "Southland/North")
		d.raise(d.id[name], "north")
	}
	for _, name := range []string{"n2", "n3", "n10", odd} {
		d.create(platform.EventsPath, reportOf(d.id[name], "Visit", `"text":"Visit"`))
		d.create(platform.MeasurementsPath, reportOf(d.id[name], "W", `"W":{"use":{"value":7,"unit":"l"}}`))
	}
	n.runCommand(t, "bulk", "run", "--group", "North", "--filter", "endpoint:n3", "--wait", "0s", "read /3/0/0")
	n.runCommand(t, "ask", "--device", "n2", "--device", "n3", "--device", "n10", "--no-wait", "read /3/0/1")
	for _, command := range []string{
		"devices list", "devices find", "devices export", "devices traffic", "alarms list", "alarms export", "events list",
		"measurements list", "measurements export", "operations list",
	} {
		flags := []string{"--device", "n2", "--device", d.id["n3"], "--device", foreignEndpoint, "--group", "North", "--filter", "-group:Harbour"}
		out := n.runCommand(t, append(strings.Fields(command), flags...)...)
		if !strings.Contains(out, "n3") || strings.Contains(out, "n2") || strings.Contains(out, "n10") || strings.Contains(out, foreignEndpoint) {
			t.Errorf("%s prints other devices than n3:\n%s", command, out)
		}
	}
	wantText(t, n.runCommand(t, "alarms", "clear", "--device="+odd, "--device", "n3", "--group", "North"), "2 alarms cleared")
	wantText(t, n.runCommand(t, "alarms", "acknowledge", "--filter", "endpoint:n1*"), "2 alarms acknowledged")
	wantText(t, n.runCommand(t, "operations", "cancel", "--group", "Harbour"), "1 cancelled")
	n.runCommand(t, "schedules", "add", "s", "--device", "n3", "--group", "North", "--cron", "@daily", "read /3/0/9")
	wantText(t, n.runCommand(t, "schedules", "show", "s"), "groupid:"+d.id["North"]+" endpoint:n3")

	var out strings.Builder
	environment := map[string]string{cli.APIVariable: n.api.Base, cli.PasswordVariable: n.api.Password}
	system := cli.System{Out: &out, Err: &out, Getenv: func(name string) string { return environment[name] }}
	if status := cli.Run("alarms", []string{"clear", "--device", "n10", "--filter", "-hw:M200x"}, system); status == cli.Done {
		t.Errorf("an exclusion that spares no device needs no confirmation: %s", &out)
	}
}

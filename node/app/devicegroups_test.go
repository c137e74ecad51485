package app_test

import (
	"archive/zip"
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/service/groups"
)

// districts is a node with two districts. North contains n1, the gateway g, and the subgroup Harbour with n2. South
// contains n2, s1, and the gateway's end device g/e0. Each of these devices has one major alarm.
type districts struct {
	caller
	node                  node
	north, harbour, south string
	run                   func(status int, in string, words ...string) (out, told string)
}

func newDistricts(t *testing.T) *districts {
	config := settings(t.TempDir())
	config.Shards = 2
	n := start(t, config, app.Options{})
	d := &districts{caller: caller{t, n.api}, node: n, run: typed(t, n)}
	newGateway(t, n, "g", "e")
	for _, name := range []string{"n1", "n2", "s1"} {
		n.device(t, name)
	}
	for _, name := range []string{"n1", "n2", "s1", "g", "g/e0"} {
		d.raiseAlarm(d.awaitDevice(name), "leak", "MAJOR")
	}
	for path, id := range map[string]*string{"North": &d.north, "North/Harbour": &d.harbour, "South": &d.south} {
		*id = strings.TrimSpace(d.command(cli.Done, "groups add "+path, `^\d+\n$`))
	}
	d.command(cli.Done, "groups assign North n1 g n1", "^2 devices assigned to North")
	d.command(cli.Done, "groups assign harbour n2", "^1 device assigned to North/Harbour")
	d.command(cli.Done, "groups assign "+d.south+" n2 s1 g/e0", "^3 devices assigned to South")
	return d
}

func (d *districts) raiseAlarm(source, kind, severity string) {
	d.t.Helper()
	d.post(platform.AlarmsPath, `{"source":{"id":%q},"time":%q,"type":%q,"severity":%q,"text":"=Leak"}`,
		source, time.Now().Format(time.RFC3339), kind, severity)
}

// command runs a command line, and checks that its output and messages match a regular expression.
func (d *districts) command(status int, line, want string) string {
	d.t.Helper()
	out, told := d.run(status, "", strings.Fields(line)...)
	if !regexp.MustCompile(`(?s)` + want).MatchString(out + told) {
		d.t.Errorf("dormouse %s:\n%s%swant %s", line, out, told, want)
	}
	return out
}

// awaitTable waits until each row of the table of groups reads "path devices subgroups majorAlarms" as expected.
func (d *districts) awaitTable(query string, want ...string) {
	d.t.Helper()
	check(d.t, apptest.Eventually(func() error {
		var table groups.Table
		check(d.t, json.Unmarshal(d.do(http.MethodGet, groups.TablePath+query, ""), &table))
		var got []string
		for _, g := range table.Groups {
			got = append(got, fmt.Sprintf("%s %d %d %d", g.Path, g.Devices, g.Subgroups, g.Alarms["major"]))
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("the groups are %q, want %q", got, want)
		}
		return nil
	}))
}

func TestGroupsCountDevicesAndExportAlarms(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	d.awaitTable("", "North 3 1 3", "South 3 0 3")
	d.awaitTable("?parent="+d.north, "North/Harbour 1 0 1")

	file := d.do(http.MethodGet, platform.AlarmsPath+"?format=csv&group="+d.south, "")
	rows := must[[][]string](t)(csv.NewReader(bytes.NewReader(file)).ReadAll())
	var sources []string
	for _, row := range rows[1:] {
		sources = append(sources, row[1])
	}
	want := []string{d.awaitDevice("n2"), d.awaitDevice("s1"), d.awaitDevice("g/e0")}
	if slices.Sort(want); !slices.Equal(slices.Sorted(slices.Values(sources)), want) || rows[1][6] != "'=Leak" {
		t.Errorf("the alarms of South are %q", rows)
	}
	page := must[apptest.Reply](t)(d.api.Expect(http.StatusOK, http.MethodGet,
		platform.AlarmsPath+"?format=csv&pageSize=2&timeZone=Asia/Tokyo&group="+d.south, ""))
	if bytes.Count(page.Body, []byte("+09:00,")) != 4 || !strings.Contains(page.Header.Get("Link"), "cursor=") {
		t.Errorf("a page of two alarms is %q with %v", page.Body, page.Header)
	}
	workbook := filepath.Join(t.TempDir(), "alarms.xlsx")
	d.run(cli.Done, "", "alarms", "export", "--group", "North/Harbour", "--output", workbook)
	archive := must[*zip.ReadCloser](t)(zip.OpenReader(workbook))
	defer archive.Close()
	sheet := string(must[[]byte](t)(fs.ReadFile(archive, "xl/worksheets/sheet1.xml")))
	if strings.Count(sheet, "<row ") != 2 || !strings.Contains(sheet, ">n2</t>") || !strings.Contains(sheet, ">=Leak</t>") {
		t.Errorf("the sheet is %s", sheet)
	}

	for _, format := range []string{"csv", "xlsx"} {
		file := filepath.Join(t.TempDir(), "alarms."+format)
		d.run(cli.Done, "", "alarms", "export", "--output", file)
		printed, _ := d.run(cli.Done, "", "alarms", "export", "--format", format)
		if saved := must[[]byte](t)(os.ReadFile(file)); printed != string(saved) {
			t.Errorf("standard output gets %q, but a file gets %q", printed, saved)
		}
	}

	// A device counts once in a group that has it twice, and all of its alarms count.
	d.command(cli.Done, "groups assign North n2", "1 device assigned")
	for i := range 16 {
		d.raiseAlarm(d.awaitDevice("n1"), fmt.Sprint("burst", i), "MAJOR")
	}
	d.raiseAlarm(d.awaitDevice("n2"), "burst", "MAJOR")
	d.raiseAlarm(d.awaitDevice("n2"), "frost", "MINOR")
	d.awaitTable("?depth=all", "North 3 1 20", "North/Harbour 1 0 2", "South 3 0 4")
	d.command(cli.Done, "groups list North", `\nNorth +3 +3 alwaysOn +20 major, 1 minor +`+d.north+`\nNorth/Harbour +1 `)

	d.command(cli.Done, "alarms acknowledge --group North", "^21 alarms acknowledged")
	d.command(cli.Done, "alarms list --group South --status active", `^ID[^\n]*\n[^\n]*\n[^\n]*\n$`)
	wantText(t, string(d.do(http.MethodGet, api.AlarmGroupsPath+"?group="+d.south, "")), `"total":5`)
	must[apptest.Reply](t)(d.api.Expect(http.StatusOK, http.MethodPut, platform.AlarmsPath+"?group="+d.harbour, `{"status":"CLEARED"}`))
	d.awaitTable("", "North 3 1 18", "South 3 0 2")
	for _, c := range []struct {
		status       int
		method, path string
	}{
		{http.StatusNotFound, http.MethodGet, platform.AlarmsPath + "/count?group=" + d.awaitDevice("n1")},
		{http.StatusNotFound, http.MethodGet, platform.AlarmsPath + "?group=Nowhere"},
		{http.StatusBadRequest, http.MethodGet, platform.AlarmsPath + "?format=pdf"},
		{http.StatusBadRequest, http.MethodPut, platform.AlarmsPath + "?status=ACTIVE&group="},
		{http.StatusBadRequest, http.MethodDelete, platform.AlarmsPath + "?dateFrom=2020-01-01&group=" + d.north},
	} {
		must[apptest.Reply](t)(d.api.Expect(c.status, c.method, c.path, `{"status":"CLEARED"}`))
	}
}

func TestGroupCommands(t *testing.T) {
	t.Parallel()
	d := newDistricts(t)
	d.command(cli.Failed, "groups assign North s1 nobody", "no device has the endpoint name or ID nobody")
	d.command(cli.Failed, "groups unassign North n1 n2", "n2 is assigned to the subgroup North/Harbour")
	d.command(cli.Failed, "groups move North Harbour", "cannot be moved into itself or into one of its subgroups")
	d.command(cli.Failed, "groups rename North South", "“South” already exists")
	d.command(cli.Failed, "groups remove West", "There is no group “West”")
	d.awaitTable("", "North 3 1 3", "South 3 0 3")
	d.command(cli.Done, "groups unassign North n1 s1", "s1 is not in North.\n1 device unassigned from North")

	d.command(cli.Done, "groups move Harbour South", "North/Harbour was moved to South")
	d.command(cli.Done, "groups add North/Harbour", `^\d+\n$`)
	d.command(cli.Failed, "groups rename Harbour Docks", "2 groups match")
	d.awaitTable("?depth=all", "North 1 1 1", "North/Harbour 0 0 0", "South 3 1 3", "South/Harbour 1 0 1")

	// A group at the top level stays there when its old path is used again, for example by an import.
	d.command(cli.Done, "groups remove North/Harbour", "was removed")
	d.command(cli.Done, "groups move South/Harbour /", "moved to the top level")
	d.command(cli.Done, "groups add North/Harbour", `^\d+\n$`)
	d.awaitTable("?depth=all", "Harbour 1 0 1", "North 1 1 1", "North/Harbour 0 0 0", "South 3 0 3")

	d.command(cli.Done, "groups rename North/Harbour Docks", "was renamed to Docks")
	d.command(cli.Done, "groups remove North", "was removed")
	d.awaitTable("?depth=all", "Docks 0 0 0", "Harbour 1 0 1", "South 3 0 3")
	d.command(cli.Done, "devices list g", `\bg\b`)
	if top := d.list(platform.ObjectsPath, "&type="+groups.TopType); len(top) != 3 {
		t.Errorf("%d groups have the type of a top-level group", len(top))
	}
}

package app_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/core/readingfile"
)

// The commands alarms, events, measurements and overview, as a person would type them.
func TestDataCommands(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	run := typed(t, n)
	says := func(status int, line, want string) string {
		t.Helper()
		out, told := run(status, "", strings.Fields(line)...)
		if !regexp.MustCompile(`(?s)` + want).MatchString(out + told) {
			t.Errorf("dormouse %s:\n%s%swant %s", line, out, told, want)
		}
		return out
	}
	day := time.Now().UTC().AddDate(0, 0, -2).Format(time.DateOnly)
	post := func(path, body string) {
		must[apptest.Reply](t)(n.api.Expect(http.StatusCreated, http.MethodPost, path, body))
	}
	for i, name := range []string{"=one", "two"} {
		run(cli.Done, "", "devices", "add", name, fmt.Sprint("attr.address=Mill Lane ", i), "attr.floor=2")
		id := regexp.MustCompile(`"id":"(\d+)"`).FindStringSubmatch(says(cli.Done, "devices list --json "+name, ""))[1]
		at := fmt.Sprintf(`"source":{"id":"%s"},"time":"%sT1%d:00:00Z"`, id, day, i)
		post(platform.AlarmsPath, `{`+at+`,"type":"smoke","severity":"CRITICAL","text":"a\u001b[2J\nb","TEXT":"no"}`)
		post(platform.AlarmsPath, `{`+at+`,"type":"door","severity":"MINOR","text":"open"}`)
		post(platform.EventsPath, `{`+at+`,"type":"door","text":"opened","count":"many"}`)
		many := strings.Repeat(`{`+at+`,"type":"t","a.b":{"T":{"value":9007199254740993,"unit":"°C"},"H":{"value":-1}}},`, 1+i*platform.MaxPageSize/2)
		post(platform.MeasurementsPath, `{"measurements":[`+strings.TrimSuffix(strings.Repeat(many, 1+i), ",")+`]}`)
	}
	says(cli.Done, "overview", `^Devices: 2 \(2 never seen\)\n.*Open alarms: 4 \(2 critical, 2 minor\)\n.*2 +critical +smoke`)
	says(cli.Done, "events list two --type door --zone +02:00", `^ID[^\n]*\n\S+ +`+day+`T13:00:00\+02:00 +two +door +opened\n$`)
	says(cli.Done, "events list --type door --zone +02:00 --until "+day+"T13:00", `^ID[^\n]*\n[^\n]*=one[^\n]*\n$`)
	says(cli.Done, "events list --type door --since 1d", `^No events match`)

	says(cli.Done, "alarms list --severity Critical --last 1", `critical +active +1 +two +smoke +a\\u001b\[2J\\u000ab\nThe list of alarms shows only the newest 1`)
	says(cli.Done, "alarms list --severity critical --last 2", `=one[^\n]*\n$`)
	says(cli.Done, "alarms list --type door --with-attributes", `two +address: Mill Lane 1; floor: 2 +door.*=one +address: Mill Lane 0;`)
	id := strings.Fields(strings.Split(says(cli.Done, "alarms list two --type smoke", ""), "\n")[1])[0]
	says(cli.Failed, "alarms clear --device nobody", "no device has")
	says(cli.Done, "alarms clear "+id, `^1 alarm cleared`)
	says(cli.Failed, "alarms acknowledge "+id, `already cleared`)
	says(cli.Done, "alarms acknowledge --device two", `^1 alarm acknowledged`)
	says(cli.Done, "alarms list two --status cleared --json", `^\{"id":"`+id+`"[^\n]*\}\n$`)
	says(cli.Done, "alarms clear --type door --status active", `^1 alarm cleared`)
	says(cli.Done, "alarms clear --all", `^2 alarms cleared`)
	says(cli.Done, "alarms list", `^No open alarm`)

	says(cli.Done, "measurements list --series a.b.T --last 1", `^TIME[^\n]*\n`+day+`T11:00:00Z +two +a.b.T +9007199254740993 +°C\nThe list of measurements shows only`)
	says(cli.Done, "measurements list =one --series a.b", `a.b.H +-1 `)
	const measurements = 3 + platform.MaxPageSize
	csv := says(cli.Done, "measurements export --series a.b.T", `^time,source,[^\n\\]*\n`+day+`T10:00:00.000Z,\d+,'=one,a.b.T,9007199254740993,°C,'=one,t,\n`)
	lines := says(cli.Done, "measurements export --json", "")
	if strings.Count(csv, "\n") != 1+measurements || strings.Count(lines, "\n") != measurements {
		t.Errorf("%d lines of CSV, and %d of JSON", strings.Count(csv, "\n"), strings.Count(lines, "\n"))
	}
	file := filepath.Join(t.TempDir(), "all.csv")
	run(cli.Done, "", "measurements", "export", "--series", "a.b.T", "--output", file)
	if saved := string(must[[]byte](t)(os.ReadFile(file))); saved != "\ufeff"+strings.ReplaceAll(csv, "\n", "\r\n") {
		t.Errorf("the file begins with %.200q", saved)
	}
	says(cli.Done, "measurements export --filter two --series a.b.H --every day --zone +02:00",
		`^time,source,device_name,fragment.series,count,min,max,mean,last,unit,endpoint\n`+day+`T00:00:00.000\+02:00,\d+,two,a.b.H,2002,-1,-1,-1,-1,,two\n$`)
	parquet := says(cli.Done, "measurements export --filter * --series a.b.T --format parquet", "")
	if rows := must[*readingfile.Reader](t)(readingfile.NewReader(strings.NewReader(parquet), int64(len(parquet)))).Rows(); rows != measurements {
		t.Errorf("%d rows of Parquet", rows)
	}
}

package reports

import (
	"net/url"
	"reflect"
	"strings"
	"testing"
	"time"

	"dormouse/node/service/consumption"
	"dormouse/node/service/dataout/mail"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/webtest"
	"dormouse/node/ui/web/words"
)

func TestFormKeepsTheQuery(t *testing.T) {
	for _, c := range []struct{ reportType, query, want string }{
		{mail.TypeConsumption, "q=group:North&series=W.use&unit=l&kind=total", ""},
		{mail.TypeConsumption, `q=group:"R%26D" name:a%2Bb%3B&series=W.use&unit=%25&kind=total&period=day&rollover=1000`, ""},
		{mail.TypeConsumption, "series=W.use&dateFrom=2026-10-01&format=csv&tolerance=", "series=W.use"},
		{mail.TypeAlarms, "severity=MAJOR&severity=MINOR&type=a&type=b", "severity=MAJOR,MINOR&type=a&type=b"},
		{mail.TypeAlarms, "", ""},
		{mail.TypeAlarms, "group=7&q=hw:A", "q=groupid:7 hw:A"},
	} {
		posted := url.Values{}
		for _, in := range splitQuery(c.reportType, c.query) {
			posted.Set(in.Name, in.Value)
		}
		if c.want == "" {
			c.want = c.query
		}
		got, err := url.ParseQuery(joinQuery(c.reportType, posted.Get))
		if want, _ := url.ParseQuery(c.want); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s became %v (%v)", c.query, got, err)
		}
	}
}

func TestPagesShowTheDelivery(t *testing.T) {
	now := time.Date(2026, 11, 2, 12, 0, 0, 0, time.UTC)
	view := newReportView(&mail.Report{
		Name: "north", ReportDefinition: mail.ReportDefinition{Type: mail.TypeAlarms, Every: mail.ReportDay, To: []string{"ops@example.com"}},
		State: mail.ReportFailing, LastPeriod: "2026-10-31", LastSent: now.Add(-30 * time.Hour),
		NextPeriod: "2026-11-01", NextTime: now.Add(time.Hour), LastError: &mail.ReportProblem{Time: now, Message: "554 <b>no</b>"},
	}, words.Clock{Now: now})
	for template, page := range map[string]any{
		"reports": listPage{Rows: []reportView{view}},
		"report":  reportPage{reportView: view, JustSent: &mail.ReportSent{Period: "2026-10-01"}},
	} {
		var b strings.Builder
		if err := webtest.RenderPage(&b, template, page); err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{"Daily alarms", "Failing", "2026-10-31", "2026-11-01, <time", "13:00", "554 &lt;b&gt;no"} {
			if !strings.Contains(b.String(), want) {
				t.Errorf("the page %s lacks %q", template, want)
			}
		}
	}
}

func TestDownloadPageLeadsOnlyToExports(t *testing.T) {
	for link, want := range map[string]string{
		"/alarm/alarms?format=csv":                      "/alarm/alarms?format=csv",
		"/service/lwm2m-agent/consumption/export?q=a+b": "/service/lwm2m-agent/consumption/export?q=a+b",
		"//example.com/alarm/alarms?format=csv":         "/alarm/alarms?format=csv",
		"https://example.com/":                          "",
		"/user/currentUser":                             "",
	} {
		if got := exportAddress(link); got != want {
			t.Errorf("%s leads to %q, want %q", link, got, want)
		}
	}
}

func TestMissingMailServerIsReportedBeforeTheForm(t *testing.T) {
	rows := []reportView{newReportView(&mail.Report{Name: "north"}, words.Clock{})}
	for _, lacksMail := range []bool{true, false} {
		for template, page := range map[string]any{
			"reports":    listPage{Rows: rows, LacksMail: lacksMail},
			"new-report": newReportPage{LacksMail: lacksMail},
		} {
			var b strings.Builder
			err := webtest.RenderPage(&b, template, page)
			if err != nil || strings.Contains(b.String(), "Email is not set up") != lacksMail {
				t.Errorf("with LacksMail=%t, the page %s is wrong (%v):\n%s", lacksMail, template, err, &b)
			}
		}
	}
}

func TestAnErrorOfTheQueryBelongsToItsField(t *testing.T) {
	for change, want := range map[string]string{
		"q=state:nope": "q", "series=": "series", "series=nodot": "series", "unit=": "unit",
		"unit=" + strings.Repeat("l", consumption.MaxNameBytes+1): "unit",
		"kind=interval": "interval", "kind=interval&interval=7m": "interval", "interval=1h": "interval",
		"by=group&withReadings=true": "withReadings", "q=hw:M200&more=rollover%3Dx": "more",
	} {
		posted, _ := url.ParseQuery(change + "&series=W.use&unit=l&kind=total&more=period%3Dday")
		query, _ := url.ParseQuery(joinQuery(mail.TypeConsumption, posted.Get) + "&dateFrom=2026-10-01&dateTo=2026-11-01")
		_, err := consumption.ParseQuery(query.Get)
		if err == nil {
			t.Fatalf("%s is accepted", change)
		}
		if field, reason := placeQueryError(web.AsError(err).Wording(), posted); field != want {
			t.Errorf("after %s, the field %s shows %q, want the field %s", change, field, reason, want)
		}
	}
}

func TestAUnitThatNoDeviceReportsGivesAWarning(t *testing.T) {
	reported := &consumption.Proposals{Series: []consumption.Proposal{{Series: "W.use", Unit: "l"}}}
	if got := unitWarning(reported, "W.use", "m3"); !strings.Contains(got, "have the unit “l”") {
		t.Errorf("the warning is %q", got)
	}
	if got := unitWarning(reported, "W.use", "l") + unitWarning(reported, "W.new", "m3"); got != "" {
		t.Errorf("a reported unit or a new series gives the warning %q", got)
	}
}

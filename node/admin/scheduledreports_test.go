package admin_test

import (
	"context"
	"io"
	"strings"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/core/system"
	"dormouse/node/service/dataout/mail"
	"dormouse/node/service/selections/selectionstest"
)

// acceptingMailer accepts every email without sending it.
type acceptingMailer struct{}

func (acceptingMailer) CheckRecipients([]string) error { return nil }

func (acceptingMailer) Send(context.Context, []string, *mail.Message) (mail.Receipt, error) {
	return mail.Receipt{}, nil
}

const alarmReport = `{"name":"daily","type":"alarms","to":["ops@example.com"]}`

func init() {
	features["ScheduledReportRoutes"] = feature{
		declared: admin.ScheduledReportRoutes(nil),
		serve: func(_ *testing.T, group *system.Group) admin.RouteSet {
			alarms := mail.AlarmExporter{
				Source: func(string) mail.AlarmSource { return nil },
				WriteTable: func(context.Context, io.Writer, mail.AlarmSource, api.AlarmFilter, mail.ReportExport) error {
					return nil
				},
			}
			return admin.ScheduledReportRoutes(mail.NewReports(mail.ReportOptions{
				Selections: selectionstest.WithGroups(nil),
				Group:      group, Mail: acceptingMailer{}, Exporters: map[string]mail.ReportExporter{mail.TypeAlarms: alarms, mail.TypeConsumption: alarms},
				Suspended: func() map[string]bool { return nil },
			}))
		},
		populate: func(w *world, route string) map[string]string {
			if strings.Contains(route, mail.ReportsPath) {
				w.want(201, "POST", mail.ReportsPath, alarmReport)
			}
			return map[string]string{"report": "daily"}
		},
	}
	openWhenFull = append(openWhenFull, "PUT /{report}", "POST /send")
}

func TestReportRequests(t *testing.T) {
	w, _ := inhabited(t, mail.ReportsPath)
	const one = mail.ReportsPath + "/daily"
	read := w.want(200, "GET", one, "").body
	if !strings.Contains(read, `"every":"month","after":"1h","timeZone":"UTC","format":"xlsx"`) {
		t.Errorf("the defaults are missing in %s", read)
	}
	if got := w.want(200, "PUT", one, strings.Replace(read, `"month"`, `"day"`, 1)).body; member(t, got, "every") != "day" {
		t.Errorf("a report that is sent back with a change becomes %s", got)
	}
	w.want(200, "POST", one+"/send", "")
	for _, c := range []struct {
		status                    int
		method, path, body, cause string
	}{
		{409, "POST", mail.ReportsPath, alarmReport, "already exists"},
		{422, "PUT", one, `{"evry":"day"}`, "evry"},
		{422, "PUT", one, `{"to":"ops@example.com"}`, "to: expected a list, found a string"},
		{422, "PUT", one, `{"query":"severity=GRAVE"}`, "is not one of"},
		{422, "PUT", one, `{"query":"status=OPEN"}`, "is not one of"},
		{422, "PUT", one, `{"query":"group=North"}`, "numeric ID"},
		{422, "PUT", one, `{"query":"dateFrom=2026-01-01"}`, "does not have the parameter"},
		{422, "POST", one + "/send", `{"period":"2999-01-01"}`, "a day that has ended"},
		{404, "POST", mail.ReportsPath + "/other/send", "", "does not exist"},
	} {
		if got := w.want(c.status, c.method, c.path, c.body).body; !strings.Contains(got, c.cause) {
			t.Errorf("%s %s: %s", c.method, c.body, got)
		}
	}
}

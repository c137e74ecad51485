package browser

import (
	"net/http"
	"strings"
	"testing"

	"dormouse/node/config"
	"dormouse/node/service/dataout/mail"
)

// mayDefineReports lets a node accept recipients. No email leaves it, because nothing can listen on port 0.
func mayDefineReports(c *config.Config) {
	c.Mail.Server, c.Mail.From, c.Mail.Domains = "127.0.0.1:0", "dormouse@example.com", []string{"example.com"}
}

// addPausedReport gives a node the report "monthly".
func (n *node) addPausedReport(t *testing.T) {
	t.Helper()
	n.store(t, http.MethodPost, mail.ReportsPath, fields{
		"name": "monthly", "type": "consumption", "query": "series=c8y_Water.volume&unit=m3&kind=total&period=day",
		"timeZone": "Europe/Berlin", "to": []string{"ops@example.com"}, "paused": true,
	})
}

func TestReportForms(t *testing.T) {
	t.Parallel()
	n := start(t, mayDefineReports)
	n.store(t, http.MethodPost, "/service/lwm2m-agent/groups", fields{"path": "North/Harbour"})
	r := reader(t, n)
	if text := r.text(t, "/ui/reports/_new?type=alarms"); !strings.Contains(text, "data-selection") {
		t.Errorf("the form for alarms has no control for selections: %s", text)
	}
	const add, page = "/ui/reports/_new?type=consumption", "/ui/reports/north"
	form := r.openForm(t, add)
	r.submit(t, add, form, 422, "--mail-domains", "do", "save", "type", "consumption", "name", "north", "q", "group:Nroth",
		"series", "W.use", "unit", "%", "kind", "total", "more", "period=day", "to", "a@example.org")
	r.submit(t, add, form, 422, `value="group:Nroth"`, "to", "a@example.com; b@example.com")
	r.submit(t, add, form, 200, "matches no device", "q", "group:North")
	r.submit(t, page, form, 200, "Your change has been made.", "every", "day")
	r.submit(t, page, form, 200, "admin has paused it", "do", "pause")
	var stored mail.Report
	n.readJSON(t, mail.ReportsPath+"/north", &stored)
	if stored.Query != "q=group:North&series=W.use&unit=%25&kind=total&period=day" || stored.Every != "day" || len(stored.To) != 2 {
		t.Errorf("the forms have stored %+v", stored)
	}
	r.submit(t, page, form, 422, "a day that has ended", "do", "send", "period", "2999-01-01")
	r.submit(t, page, form, 200, "No reports are sent by email", "do", "remove")
}

package reports

import (
	"cmp"
	"net/http"
	"net/url"
	"strings"

	"dormouse/node/service/dataout/mail"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

var stateLooks = map[string]web.Look{
	mail.ReportScheduled: {Icon: "s-on", Kind: "ok", Word: "Scheduled"},
	mail.ReportWaiting:   {Icon: "s-asleep", Kind: "sleep", Word: "Waiting for readings"},
	mail.ReportSending:   {Icon: "s-on", Kind: "ok", Word: "Sending"},
	mail.ReportFailing:   {Icon: "s-failed", Kind: "bad", Word: "Failing"},
	mail.ReportPaused:    {Icon: "s-held", Kind: "idle", Word: "Paused"},
	mail.ReportSuspended: {Icon: "s-held", Kind: "idle", Word: "Suspended"},
}

// reportView holds what the pages show of one report.
type reportView struct {
	mail.Report
	Address, Content, Recipients string
	Look                         web.Look
	Sent, Next, FailedAt         words.Moment
}

func newReportView(r *mail.Report, clock words.Clock) reportView {
	content := "Monthly "
	if r.Every == mail.ReportDay {
		content = "Daily "
	}
	view := reportView{
		Report: *r, Address: pageOf(r.Name), Content: content + r.Type, Recipients: strings.Join(r.To, ", "),
		Look: cmp.Or(stateLooks[r.State], web.Look{Icon: "s-unknown", Kind: "late", Word: r.State}),
		Sent: clock.Moment(r.LastSent),
	}
	if r.NextTime.After(clock.Now) {
		view.Next = clock.Moment(r.NextTime)
	}
	if r.LastError != nil {
		view.FailedAt = clock.Moment(r.LastError.Time)
	}
	return view
}

func pageOf(name string) string { return web.Root + "reports/" + url.PathEscape(name) }

// apiPath returns the API's address of the report that the visited page shows.
func apiPath(v *web.Visit) string {
	return mail.ReportsPath + "/" + url.PathEscape(v.PathValue("report"))
}

type listPage struct {
	Sentence  string
	Rows      []reportView
	LacksMail bool
}

func showReports(v *web.Visit) (web.View, error) {
	list, err := web.GetShortList[mail.Report](v, mail.ReportsPath)
	p := listPage{Sentence: "No reports are sent by email", LacksMail: v.Site.LacksMail}
	for i := range list {
		p.Rows = append(p.Rows, newReportView(&list[i], v.Clock))
		p.Sentence = words.Count(int64(len(p.Rows)), "report") + " by email"
	}
	return web.View{Template: "reports", Title: "Reports", Section: "reports", Data: p}, err
}

type reportPage struct {
	reportView
	JustSent     *mail.ReportSent // the result of the button "Send now"
	Period       string           // as the user has entered it for that button
	Save, Remove *web.ChangeForm
}

func showReport(v *web.Visit) (web.View, error) {
	var r mail.Report
	if err := v.Get(apiPath(v), nil, &r); err != nil {
		return web.View{}, err
	}
	inputs := definitionInputs(v, &r.ReportDefinition)
	p := reportPage{
		reportView: newReportView(&r, v.Clock), Period: v.PostForm.Get("period"),
		Save:   web.NewEditForm(v, "save", "Save", "main", inputs...),
		Remove: web.NewChangeForm(v, "remove", "Remove the report", "red"),
	}
	p.JustSent, _ = v.FormResult.(*mail.ReportSent)
	return web.View{Template: "report", Title: "Report " + r.Name, Section: "reports", Data: p}, nil
}

func sendReport(v *web.Visit) (string, error) {
	sent := new(mail.ReportSent)
	if err := v.Do(http.MethodPost, apiPath(v)+"/send", mail.SendRequest{Period: v.FormText("period")}, sent); err != nil {
		return "", err
	}
	v.FormResult = sent
	return "", web.ErrShowFormAgain
}

func setPaused(paused bool) web.FormAction {
	return func(v *web.Visit) (string, error) {
		return pageOf(v.PathValue("report")), v.Do(http.MethodPut, apiPath(v), mail.ReportChange{Paused: &paused}, nil)
	}
}

func removeReport(v *web.Visit) (web.APIChange, error) {
	return web.APIChange{Method: http.MethodDelete, Path: apiPath(v), Next: web.Root + "reports"}, nil
}

package admin

import (
	"net/http"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api/access"
	"dormouse/node/service/consumption"
	"dormouse/node/service/dataout/mail"
)

// ScheduledReportRoutes returns the API routes that manage and send the reports which are sent by email on a schedule.
func ScheduledReportRoutes(service *mail.Reports) RouteSet {
	kind := mail.ReportKind
	send := func(w http.ResponseWriter, r *http.Request) (answer, error) { return sendReport(service, w, r) }
	return RouteSet{func(s *site) []route {
		return append(definitionRoutes(s, kind, service, nil), route{
			id: "sendReport", method: "POST", path: DefinitionPattern(&kind.Description) + "/send", area: kind.Area,
			serve: need(access.TenantAdmin, send), scope: denied, quotaFree: true, limit: noTimeout, optionalBody: true,
			summary: "Send one period of a report immediately, in addition to its schedule",
			body:    sendReportSchema, example: `{"period":"2020-01"}`, answer: sentReportSchema, audit: "report.sent",
		})
	}}
}

var (
	sendReportSchema = schemaOf[mail.SendRequest]("ReportSendRequest", notes{
		"period": "A day or a month that has ended. The default is the latest period that is due.",
	})
	sentReportSchema = schemaOf[mail.ReportSent]("SentReport", notes{
		"attached": "False if the email has a link instead of the file.",
		"warning":  "Names the recipients that the mail server has not accepted, or says why it has rejected the file.",
	})
)

func sendReport(service *mail.Reports, w http.ResponseWriter, r *http.Request) (answer, error) {
	var body mail.SendRequest
	if r.ContentLength != 0 {
		if err := readStrictJSON(w, r, &body); err != nil {
			return answer{}, err
		}
	}
	// A large export outlasts the listener's deadlines. Requests from pages have none, so the errors are ignored.
	control := http.NewResponseController(w)
	_ = control.SetReadDeadline(time.Time{})
	_ = control.SetWriteDeadline(time.Now().Add(mail.AttemptTimeout + writeTimeout))
	sent, err := service.SendNow(r.Context(), callerOf(r), r.PathValue("report"), body.Period)
	return jsonAnswer("", sent, err)
}

// reportDownloadPage, followed by the address of an export, is the web page that lets a person sign in and then
// downloads the export.
const reportDownloadPage = "/ui/reports/_download?file="

// followsReportLink reports whether a person has opened the link of a report's email in a browser. Such a person needs
// the sign-in page, because the browser's own password dialog does not support single sign-on.
func followsReportLink(r *http.Request) bool {
	isExport := r.URL.Path == consumption.ExportPath || r.URL.Path == platform.AlarmsPath && r.URL.Query().Has("format")
	return isExport && r.Method == http.MethodGet && r.Header.Get("Authorization") == "" && strings.Contains(r.Header.Get("Accept"), "text/html")
}

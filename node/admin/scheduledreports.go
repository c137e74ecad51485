package admin

import (
	"net/http"
	"net/url"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/consumption"
	"dormouse/node/service/dataout/mail"
)

// scheduledReportHandlers holds the HTTP handlers of the routes for reports that are sent by email.
type scheduledReportHandlers struct {
	site    *site
	service *mail.Reports
}

const (
	scheduledReportExample = `{"name":"north","type":"alarms","query":"severity=CRITICAL,MAJOR","every":"month",` +
		`"after":"30h","timeZone":"Europe/Berlin","format":"xlsx","to":["ops@example.com"]}`
	sendReportExample = `{"period":"2020-01"}`
)

// ScheduledReportRoutes returns the API routes that manage the reports which are sent by email on a schedule. All
// routes require the TenantAdmin permission. The service's store writes the audit entries for changed definitions.
func ScheduledReportRoutes(service *mail.Reports) RouteSet {
	const one = mail.ReportsPath + "/{report}"
	admin := func(do handler) guarded { return need(access.TenantAdmin, do) }
	return RouteSet{func(s *site) []route {
		h := scheduledReportHandlers{s, service}
		return inArea("reports", []route{
			{id: "listReports", method: "GET", path: mail.ReportsPath, serve: admin(withInput(pagingOf, h.list)), scope: denied,
				summary: "List the reports that are sent by email, with the state of their delivery",
				query:   pagingParams, answer: pageSchema("reports", scheduledReportSchema)},
			{id: "createReport", method: "POST", path: mail.ReportsPath, serve: admin(withJSON(h.create)), scope: denied,
				summary: "Create a report; the latest period that is due is sent soon afterwards",
				body:    scheduledReportChangeSchema, example: scheduledReportExample,
				status: http.StatusCreated, answer: scheduledReportSchema},
			{id: "getReport", method: "GET", path: one, serve: admin(h.get), scope: denied,
				summary: "Show a report with the state of its delivery", answer: scheduledReportSchema},
			{id: "updateReport", method: "PUT", path: one, serve: admin(withJSON(h.update)), scope: denied, quotaFree: true,
				summary: "Change, pause or resume a report; omitted fields keep their values",
				body:    scheduledReportChangeSchema, example: `{"paused":true}`, answer: scheduledReportSchema},
			{id: "deleteReport", method: "DELETE", path: one, serve: admin(h.remove), scope: denied, summary: "Remove a report"},
			{id: "sendReport", method: "POST", path: one + "/send", serve: admin(h.send), scope: denied, quotaFree: true, limit: noTimeout,
				optionalBody: true,
				summary:      "Send one period of a report immediately, in addition to its schedule",
				body:         sendReportSchema, example: sendReportExample, answer: sentReportSchema, audit: "report.sent"},
		})
	}}
}

var (
	scheduledReportChangeSchema = withReportEnums(schemaOf[mail.ReportChange]("ReportChange", notes{
		"": "A new report requires name, type and to. The fields that describe the state of the delivery are ignored.",
		"query": "The parameters of the export in the form of a URL's query string, without the time range, the time " +
			"zone and the format.",
		"every":    "The period that one email covers. The default is month.",
		"after":    "How long after the end of a period the email is sent, such as 30h or 2d. The default is 1h.",
		"timeZone": "The time zone in which days and months begin. The default is UTC.",
		"format":   "The format of the attached file. The default is xlsx.",
		"to":       "The recipients, whose domains the setting --mail-domains must allow.",
	}))
	scheduledReportSchema = withReportEnums(schemaOf[mail.Report]("Report", notes{
		"lastPeriod": "The latest period that was sent on schedule, such as 2026-10 or 2026-10-25.",
		"warnings":   warningsNote,
		"lastError":  "What went wrong in the latest scheduled attempt. Omitted if that attempt succeeded.",
		"nextTime":   "When nextPeriod is sent or tried again. A time in the past means as soon as possible.",
	})).enum("state", "scheduled waiting sending failing paused suspended")
	sendReportSchema = schemaOf[mail.SendRequest]("ReportSendRequest", notes{
		"period": "A day or a month that has ended. The default is the latest period that is due.",
	})
	sentReportSchema = schemaOf[mail.ReportSent]("SentReport", notes{
		"attached": "False if the email has a link instead of the file.",
		"warning":  "Names the recipients that the mail server has not accepted, or says why it has rejected the file.",
	})
)

func withReportEnums(s *schema) *schema {
	return s.enum("type", "consumption alarms").enum("every", "day month").enum("format", "csv xlsx")
}

func (h scheduledReportHandlers) list(_ http.ResponseWriter, r *http.Request, g paging) (answer, error) {
	all, err := h.service.List(r.Context(), callerOf(r).Tenant)
	return sortedPageOf(r, "reports", "", g, all, func(one *mail.Report) string { return one.Name }, err)
}

func (h scheduledReportHandlers) create(_ http.ResponseWriter, r *http.Request, c mail.ReportChange) (answer, error) {
	warnings := h.site.reviewSelector(r, api.ConfigReports, c.Name, c.Query)
	made, err := h.service.Create(r.Context(), callerOf(r), c)
	if err == nil {
		made.Warnings = append(warnings, h.site.warnOfExclusions(r, c.Filter())...)
	}
	a, err := jsonAnswer("", made, err)
	return a.createdAt(r, mail.ReportsPath+"/"+url.PathEscape(c.Name)), err
}

func (h scheduledReportHandlers) get(_ http.ResponseWriter, r *http.Request) (answer, error) {
	one, err := h.service.Get(r.Context(), callerOf(r).Tenant, r.PathValue("report"))
	return jsonAnswer("", one, err)
}

func (h scheduledReportHandlers) update(_ http.ResponseWriter, r *http.Request, c mail.ReportChange) (answer, error) {
	warnings := h.site.reviewSelector(r, api.ConfigReports, r.PathValue("report"), c.Query)
	changed, err := h.service.Update(r.Context(), callerOf(r), r.PathValue("report"), c)
	if err == nil {
		changed.Warnings = append(warnings, h.site.warnOfExclusions(r, c.Filter())...)
	}
	return jsonAnswer("", changed, err)
}

func (h scheduledReportHandlers) remove(_ http.ResponseWriter, r *http.Request) (answer, error) {
	return answer{}, h.service.Remove(r.Context(), callerOf(r), r.PathValue("report"))
}

func (h scheduledReportHandlers) send(w http.ResponseWriter, r *http.Request) (answer, error) {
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
	sent, err := h.service.SendNow(r.Context(), callerOf(r), r.PathValue("report"), body.Period)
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

// Package reports has the pages of the reports that are sent by email on a schedule.
package reports

import (
	"embed"
	"time"

	"dormouse/node/api/access"
	"dormouse/node/ui/parts/auditlog"
	"dormouse/node/ui/web"
)

//go:embed *.html
var templates embed.FS

// sendTimeout limits how long the page waits for a report that is sent on request. The mail server may take ten
// minutes to confirm it.
const sendTimeout = 12 * time.Minute

// Area returns the pages and menu items of this package.
func Area() web.Area {
	return web.Area{
		Templates: templates,
		Pages: map[string]web.Page{
			"reports": {Show: showReports},
			// A report's name cannot begin with an underscore, so "_new" cannot hide a report's page.
			"reports/_new":      {Show: showNewReport, Actions: map[string]web.FormAction{"save": web.StoringSelection(saveAction(addReport), "q")}},
			"reports/_download": {Show: showDownload, InScope: true},
			"reports/{report}": {Show: showReport, FormTimeout: sendTimeout, Actions: map[string]web.FormAction{
				"save": web.StoringSelection(saveAction(changeReport), "q"), "send": sendReport, "remove": web.ChangeAction(removeReport),
				"pause": web.Undoable(setPaused(true), "resume"), "resume": setPaused(false),
			}},
		},
		MainMenu: web.Menu{
			{
				Order: 35, Name: "Reports", Address: "reports", Needs: access.TenantAdmin, Icon: "mail", Section: "reports",
				Keywords: "scheduled monthly daily by email mail consumption alarms",
			},
		},
	}
}

// AuditWording returns the wording of the audit entries about reports.
func AuditWording() auditlog.Wording {
	return auditlog.Wording{Pages: map[string]string{"report": "reports/"}}
}

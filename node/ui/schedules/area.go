// Package schedules has the pages of recurring commands.
package schedules

import (
	"embed"

	"dormouse/node/api/access"
	"dormouse/node/ui/parts/auditlog"
	"dormouse/node/ui/web"
)

//go:embed *.html
var templates embed.FS

// Area returns the pages and menu items of this package.
func Area() web.Area {
	return web.Area{
		Templates: templates,
		Pages: map[string]web.Page{
			"schedules": {Show: showList},
			// A schedule's name cannot begin with an underscore, so "_new" cannot hide a schedule's page.
			"schedules/_new": {Show: withLivePreview(showNew), Actions: map[string]web.FormAction{
				"save": web.StoringSelection(web.ChangeAction(add), "filter"), "preview": web.ShowFormAgain,
			}},
			"schedules/{schedule}": {Show: withLivePreview(showSchedule), Actions: map[string]web.FormAction{
				"save": web.StoringSelection(web.ChangeAction(change), "filter"), "run": web.ChangeAction(runNow), "remove": web.ChangeAction(remove),
				"pause": web.ChangeAction(pause), "resume": web.ChangeAction(resume), "preview": web.ShowFormAgain,
			}},
		},
		SearchItems: web.Menu{
			{Order: 91, Name: "Schedules", Address: "schedules", Needs: access.OperationRead, Keywords: "recurring commands cron nightly"},
		},
	}
}

// AuditWording returns the wording of the audit entries about schedules.
func AuditWording() auditlog.Wording {
	return auditlog.Wording{Pages: map[string]string{"schedule": "schedules/"}}
}

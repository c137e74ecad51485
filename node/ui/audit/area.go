// Package audit has the page that lists and searches the audit log. Package auditlog turns the entries into
// sentences.
package audit

import (
	"embed"

	"dormouse/node/api/access"
	"dormouse/node/ui/parts/auditlog"
	"dormouse/node/ui/web"
)

//go:embed *.html
var templates embed.FS

// Area returns the pages and menu items of this package. The vocabulary provides the wording of the audit entries.
func Area(vocabulary auditlog.Vocabulary) web.Area {
	return web.Area{
		Templates: templates,
		Pages: map[string]web.Page{
			"people/audit":               {Show: vocabulary.PassTo(showAudit)},
			"tenants/{tenant}/audit":     {Show: vocabulary.PassTo(showAudit)},
			"tenants/{tenant}/audit.csv": {Send: web.Export(sendAudit(vocabulary))},
			downloadPage:                 {Send: web.Export(sendAudit(vocabulary))},
		},
		MainMenu: web.Menu{
			{
				Order: 80, Name: "Audit log", Address: "people/audit", Needs: access.AuditRead, Icon: "clock",
				Section: "audit",
			},
		},
		SearchItems: web.Menu{
			{
				Order: 100, Name: "Who deleted a device", Address: "people/audit?topic=deleted",
				Needs: access.AuditRead, Keywords: "removed audit history",
			},
		},
	}
}

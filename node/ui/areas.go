package ui

import (
	"io/fs"
	"sync"

	"dormouse/node/ui/alarms"
	"dormouse/node/ui/audit"
	"dormouse/node/ui/campaigns"
	"dormouse/node/ui/certificates"
	"dormouse/node/ui/cluster"
	"dormouse/node/ui/consumption"
	"dormouse/node/ui/data"
	"dormouse/node/ui/dataout"
	"dormouse/node/ui/devices"
	"dormouse/node/ui/devicetypes"
	"dormouse/node/ui/firmware"
	"dormouse/node/ui/groups"
	"dormouse/node/ui/help"
	"dormouse/node/ui/objects"
	"dormouse/node/ui/operations"
	"dormouse/node/ui/overview"
	"dormouse/node/ui/parts/auditlog"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/clusterview"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/profiles"
	"dormouse/node/ui/registration"
	"dormouse/node/ui/reports"
	"dormouse/node/ui/schedules"
	"dormouse/node/ui/settings"
	"dormouse/node/ui/users"
	"dormouse/node/ui/web"
)

// areas lists all areas of the web interface. No page is served unless its area is in this list.
func areas() []web.Area {
	vocabulary := auditlog.Vocabulary{
		alarms.AuditWording(),
		campaigns.AuditWording(),
		certificates.AuditWording(),
		devicetypes.AuditWording(),
		dataout.AuditWording(),
		profiles.AuditWording(),
		reports.AuditWording(),
		schedules.AuditWording(),
		settings.AuditWording(),
	}
	return []web.Area{
		alarms.Area(),
		audit.Area(vocabulary),
		campaigns.Area(),
		certificates.Area(),
		cluster.Area(),
		consumption.Area(),
		data.Area(),
		devices.Area(),
		devicetypes.Area(),
		firmware.Area(),
		dataout.Area(),
		groups.Area(),
		help.Area(),
		objects.Area(),
		operations.Area(),
		overview.Area(vocabulary),
		users.Area(vocabulary),
		profiles.Area(),
		registration.Area(),
		reports.Area(),
		schedules.Area(),
		settings.Area(),
	}
}

// sharedTemplates lists the templates of package web and of the packages in parts, which the pages of any area may call.
func sharedTemplates() []fs.FS {
	return []fs.FS{
		auditlog.Templates,
		campaignview.Templates,
		clusterview.Templates,
		deviceview.Templates,
		fleetview.Templates,
		objectview.Templates,
		operationview.Templates,
	}
}

// allPages builds the catalog on first use, so that commands which serve no pages parse no templates.
var allPages = sync.OnceValue(func() *web.Catalog {
	return web.NewCatalog(areas(), sharedTemplates(), helpTopics).WithOutcomes(outcomes)
})

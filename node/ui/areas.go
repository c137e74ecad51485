package ui

import (
	"io/fs"
	"sync"

	"dormouse/node/ui/internal/area/account"
	"dormouse/node/ui/internal/area/alarms"
	"dormouse/node/ui/internal/area/audit"
	"dormouse/node/ui/internal/area/campaigns"
	"dormouse/node/ui/internal/area/certificates"
	"dormouse/node/ui/internal/area/cluster"
	"dormouse/node/ui/internal/area/consumption"
	"dormouse/node/ui/internal/area/data"
	"dormouse/node/ui/internal/area/devices"
	"dormouse/node/ui/internal/area/devicetypes"
	"dormouse/node/ui/internal/area/firmware"
	"dormouse/node/ui/internal/area/forwarding"
	"dormouse/node/ui/internal/area/groups"
	"dormouse/node/ui/internal/area/help"
	"dormouse/node/ui/internal/area/objects"
	"dormouse/node/ui/internal/area/operations"
	"dormouse/node/ui/internal/area/overview"
	"dormouse/node/ui/internal/area/people"
	"dormouse/node/ui/internal/area/profiles"
	"dormouse/node/ui/internal/area/registration"
	"dormouse/node/ui/internal/area/reports"
	"dormouse/node/ui/internal/area/search"
	"dormouse/node/ui/internal/area/settings"
	"dormouse/node/ui/internal/kit/auditlog"
	"dormouse/node/ui/internal/kit/campaignview"
	"dormouse/node/ui/internal/kit/clusterview"
	"dormouse/node/ui/internal/kit/desiredstate"
	"dormouse/node/ui/internal/kit/devicepage"
	"dormouse/node/ui/internal/kit/devicesearch"
	"dormouse/node/ui/internal/kit/fleetchart"
	"dormouse/node/ui/internal/kit/fleetsummary"
	"dormouse/node/ui/internal/kit/forms"
	"dormouse/node/ui/internal/kit/objectmodel"
	"dormouse/node/ui/internal/kit/operationview"
	"dormouse/node/ui/internal/kit/rejections"
	"dormouse/node/ui/internal/kit/statelook"
	"dormouse/node/ui/internal/kit/timerange"
	"dormouse/node/ui/internal/kit/web"
)

// areas lists all areas of the web interface. No page is served unless its area is in this list.
func areas() []web.Area {
	vocabulary := auditlog.Vocabulary{
		alarms.AuditWording(),
		campaigns.AuditWording(),
		certificates.AuditWording(),
		devicetypes.AuditWording(),
		forwarding.AuditWording(),
		profiles.AuditWording(),
		reports.AuditWording(),
		settings.AuditWording(),
	}
	return []web.Area{
		account.Area(),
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
		forwarding.Area(),
		groups.Area(),
		help.Area(),
		objects.Area(),
		operations.Area(),
		overview.Area(vocabulary),
		people.Area(vocabulary),
		profiles.Area(),
		registration.Area(),
		reports.Area(),
		search.Area(),
		settings.Area(),
	}
}

// sharedTemplates lists the templates of the kit, which the pages of any area may call.
func sharedTemplates() []fs.FS {
	return []fs.FS{
		auditlog.Templates,
		campaignview.Templates,
		clusterview.Templates,
		desiredstate.Templates,
		devicepage.Templates,
		devicesearch.Templates,
		fleetchart.Templates,
		fleetsummary.Templates,
		forms.Templates,
		objectmodel.Templates,
		operationview.Templates,
		rejections.Templates,
		statelook.Templates,
		timerange.Templates,
	}
}

// allPages builds the catalog on first use, so that commands which serve no pages parse no templates.
var allPages = sync.OnceValue(func() *web.Catalog {
	return web.NewCatalog(areas(), sharedTemplates(), helpTopics)
})

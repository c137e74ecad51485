package mail

import (
	"dormouse/codec/format"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/definitions"
)

// ReportKind declares the reports that are sent by email.
var ReportKind = definitions.Declare(&definitions.Kind[record, ReportChange, Report]{
	Name: api.ConfigReports, Noun: "report", Path: ReportsPath, Area: "reports", Reads: access.TenantAdmin, Since: format.Eighth,
	Fields: "name type query every after timeZone format to includeUnknown paused",
	Status: "pauseReason state lastPeriod lastSent lastError nextPeriod nextTime warnings",
	Stored: system.NewKind("report", access.TenantAdmin, maxReports, (*record).check).Showing((*record).auditView).
		PausedByRestore(system.Pause{
			Counter: "reportsPaused", Summary: "Reports: %s paused; you can continue each with dormouse reports resume",
		}, (*record).pauseAfterRestore),
	Selection: (*record).selection, SetBinding: (*record).setBinding, FilterOf: selectionText,
	API: definitions.Documentation{
		List:   "List the reports that are sent by email, with the state of their delivery",
		Create: "Create a report; the latest period that is due is sent soon afterwards",
		Get:    "Show a report with the state of its delivery",
		Change: "Change, pause or resume a report; omitted fields keep their values",
		Remove: "Remove a report",
		Example: `{"name":"north","type":"alarms","query":"severity=CRITICAL,MAJOR","every":"month",` +
			`"after":"30h","timeZone":"Europe/Berlin","format":"xlsx","to":["ops@example.com"]}`,
		ChangeExample: `{"paused":true}`,
		RequestNotes: map[string]string{
			"": "A new report requires name, type and to. The fields that describe the state of the delivery are ignored.",
			"query": "The parameters of the export in the form of a URL's query string, without the time range, the time " +
				"zone and the format.",
			"every":    "The period that one email covers. The default is month.",
			"after":    "How long after the end of a period the email is sent, such as 30h or 2d. The default is 1h.",
			"timeZone": "The time zone in which days and months begin. The default is UTC.",
			"format":   "The format of the attached file. The default is xlsx.",
			"to":       "The recipients, whose domains the setting --mail-domains must allow.",
		},
		ItemNotes: map[string]string{
			"lastPeriod": "The latest period that was sent on schedule, such as 2026-10 or 2026-10-25.",
			"lastError":  "What went wrong in the latest scheduled attempt. Omitted if that attempt succeeded.",
			"nextTime":   "When nextPeriod is sent or tried again. A time in the past means as soon as possible.",
		},
		Enums: map[string]string{
			"type": "consumption alarms", "every": "day month", "format": "csv xlsx",
			"state": "scheduled waiting sending failing paused suspended",
		},
	},
})

package schedules

import (
	"dormouse/codec/format"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/definitions"
)

// Kind declares schedules. Soon after a schedule is removed, its waiting commands are cancelled and its history is deleted.
var Kind = definitions.Declare(&definitions.Kind[record, Change, Schedule]{
	Name: api.ConfigSchedules, Noun: "schedule", Path: Path, Area: "devicecontrol", Reads: access.OperationRead, Since: format.Eighth,
	Fields: "name command group filter includeUnknown cron timeZone maxDelay expiresAfter spacing paused",
	Status: "state reason groupPath editor nextRuns lastRun warnings",
	Stored: system.NewKind[record]("schedule", ChangePermissions, maxSchedules, nil).Showing((*record).auditView).
		PausedByRestore(system.Pause{
			Counter: "schedulesPaused", Summary: "Schedules: %s paused; you can continue each with dormouse schedules resume",
		}, (*record).pauseAfterRestore),
	Selection: (*record).selection, SetBinding: (*record).setBinding,
	API: definitions.Documentation{
		List:          "List the schedules of recurring commands, with their next runs and their last one",
		Create:        "Create a schedule, which starts a bulk operation at the times of a cron expression",
		Get:           "Show a schedule with its next runs and its last one",
		Change:        "Change, pause or resume a schedule; omitted fields keep their values",
		Remove:        "Remove a schedule, and cancel its waiting commands",
		Example:       `{"name":"battery","command":"read /3/0/9","filter":"*","cron":"30 2 * * *","timeZone":"Europe/Berlin"}`,
		ChangeExample: `{"paused":true}`,
		RequestNotes: map[string]string{
			"": "A new schedule requires name, command, cron, and either group or filter. An empty text selects a field's " +
				"default. The fields that describe the state are ignored. Unless paused is the only field, the caller becomes the editor.",
			"command": "The device commands, one on each line.",
			"group":   "The ID of a group, whose subgroups are included.",
			"filter":  "A search filter that selects the devices, or * for all devices.",
			"cron": "The minute, hour, day of the month, month and day of the week, such as 30 2 * * *. " +
				"An expression that runs at other times than it seems to say, such as */90 * * * *, is rejected with advice.",
			"timeZone":     "The time zone of the cron expression. The default is UTC.",
			"maxDelay":     "How late a run may start. The default is 1h.",
			"expiresAfter": "How long after the start of a run its commands expire. By default, they expire when the next run is due.",
			"spacing":      "The delay between one device and the next. The default is 1ms.",
		},
		ItemNotes: map[string]string{
			"groupPath": "The path of the group. If the group is gone, this is its path at the time when the schedule was saved.",
			"reason":    "Why the schedule is paused or blocked.",
			"editor":    "The user who saved the schedule last, and with whose current rights it runs.",
		},
		Enums: map[string]string{"state": "active paused blocked"},
	},
})

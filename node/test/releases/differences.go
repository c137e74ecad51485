package releases

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
)

// This file names every deliberate difference between the responses of a release and those of today's program.

// reword puts today's words into the sentences that a node writes at the time of a request.
var reword = strings.NewReplacer(
	// Release 0.2.0 does not say that the operation of an absent device waits for a paused campaign.
	`"CAMPAIGN","text":"The campaign is paused. The device has never connected`, `"NEVER_SEEN","text":"The device has never connected`,
	`"CAMPAIGN","text":"The campaign is paused. The device has never come`, `"NEVER_SEEN","text":"The device has never connected`,
	"The campaign is paused. The device ", "The device ",

	"has never come", "has never connected",
	"The device downloads", "The device is downloading",
	"Not begun.", "Not started yet.",
	"passed the watch, which proves too little: a person must open the next wave.",
	"passed the monitoring period, which is not enough to continue automatically. Open the next wave manually.",
	"The device was woken at", "The provider accepted the call to wake the device at",
	", not heard yet.", ". The device has not been heard yet.",

	"\ufeff", "", // the CSV files of release 0.1.0 have no byte order mark
).Replace

var lastThreeCells = regexp.MustCompile(`(?:,[^,\r\n]*){3}(\r?\n)`)

// withoutNewColumns removes the columns that release 0.7.0 has added from a table of measurements, unless want has them too.
func withoutNewColumns(want, got string) string {
	const added = ",unit,endpoint,type,device_time"
	if !strings.Contains(got, added) || strings.Contains(want, added) {
		return got
	}
	return lastThreeCells.ReplaceAllString(got, "$1")
}

// mayDiffer reports whether a field of an object is left out of the comparison. at is the object's place in the response.
func (d *Data) mayDiffer(at, name string, want, got map[string]any) bool {
	switch name {
	case "estimatedEnd", "asOf": // they follow the clock
		return true
	case "pausesAt": // today it is 0 if the campaign cannot reach it
		return true
	case "roles", "c8y_SupportedOperations": // the first release knew fewer permissions and operations
		return d.Level == 1
	case "lastUpdated", "c8y_Availability": // a device whose update waits is asked again after a minute, and may respond
		return lastMessage(want) != "" && lastMessage(got) > lastMessage(want)
	case "expires": // an outage extends the lifetime of a registration
		return isPostponed(want[name], got[name])
	case "since": // after a restart, the quiet observations of a device are renewed when it is heard
		return strings.Contains(at, ".observations[") && isPostponed(want[name], got[name])
	case "c8y_Connection": // a restore does not trust the addresses of unencrypted devices, and the puller may be gone
		return d.Restored || want["name"] == "puller"
	case "waiting": // the reason why an update waits changes once the node has got no response from the puller
		return strings.HasSuffix(at, ".dormouse_Firmware")
	case "c8y_ActiveAlarmsStatus": // the connector device counts the alarm that isGapAlarm describes
		return d.Restored && want["com_cumulocity_model_Agent"] != nil
	case "paused", "state", "nextRuns": // a restore pauses schedules and waking, which Resume checks
		return d.Restored && (want["cron"] != nil || want["perDay"] != nil)
	case "callsToday": // the count starts again at midnight, so Resume checks it
		return true
	}
	return false
}

// withoutAdditions removes the items that later releases have added to a list.
func (d *Data) withoutAdditions(at string, want, got []any) []any {
	switch {
	case strings.HasSuffix(at, ".roles.references") && !slices.ContainsFunc(want, isNotificationRole):
		return slices.DeleteFunc(got, isNotificationRole)
	case strings.HasSuffix(at, ".c8y_SupportedOperations"):
		return got[:min(len(got), len(want))]
	case at == ".alarms" && d.Restored:
		return slices.DeleteFunc(got, isGapAlarm)
	case at == ".auditRecords":
		return withoutBindings(want, got)
	case at == ".entries": // a timeline shows the time in which the nodes were stopped
		return withoutNew(want, got, "kind", platform.TimelineOutage)
	case at == ".gaps" && d.Restored:
		return withoutNew(want, got, "reason", platform.GapRestored)
	}
	return got
}

// withoutNew removes the objects in which a field has a certain value from got, unless want has them too.
func withoutNew(want, got []any, field, value string) []any {
	return slices.DeleteFunc(got, func(item any) bool {
		object, _ := item.(map[string]any)
		isSame := func(other any) bool { return reflect.DeepEqual(item, other) }
		return object[field] == value && !slices.ContainsFunc(want, isSame)
	})
}

// isGapAlarm recognizes the alarm that a subscription raises after a restore, because backups do not contain the change log.
func isGapAlarm(alarm any) bool {
	return strings.Contains(fmt.Sprint(alarm), "The subscription plant has missed changes")
}

// countsGapAlarm reports whether a response is a number that may include the alarm that isGapAlarm describes.
func (d *Data) countsGapAlarm(r Response) bool {
	return d.Restored && strings.HasPrefix(r.Path, platform.AlarmsPath+"/count")
}

// isNotificationRole recognizes the role that administrators have from release 0.2.0 on.
func isNotificationRole(reference any) bool {
	return strings.Contains(fmt.Sprint(reference), "ROLE_NOTIFICATION_2_ADMIN")
}

// lastMessage returns the time of the last message of a device's managed object, or "" for any other object.
func lastMessage(object map[string]any) string {
	availability, _ := object["c8y_Availability"].(map[string]any)
	at, _ := availability["lastMessage"].(string)
	return at
}

// isPostponed reports whether got is a time that is later than want, by less than an hour.
func isPostponed(want, got any) bool {
	before, err := time.Parse(time.RFC3339, fmt.Sprint(want))
	after, _ := time.Parse(time.RFC3339, fmt.Sprint(got)) // the zero time is not later
	return err == nil && after.After(before) && after.Sub(before) < time.Hour
}

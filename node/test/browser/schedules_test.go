package browser

import (
	"net/http"
	"strings"
	"testing"

	"dormouse/node/app/apptest"
	"dormouse/node/service/schedules"
)

// Somebody schedules a nightly read for a district without typing a filter or a cron expression, and edits another schedule.
func TestSchedules(t *testing.T) {
	t.Parallel()
	n := start(t)
	group := n.assignToGroup(t, "Old Town", n.absentDevice(t, "meter-1"), n.absentDevice(t, "meter-2"))
	n.absentDevice(t, "meter-3")
	n.waitForCount(t, "groupid:"+group, 2)
	n.store(t, http.MethodPost, schedules.Path, fields{"name": "weekly", "command": "read /1/0", "group": group, "cron": "00 3 * * MON", "spacing": "250ms"})
	stored := func(name string, parts ...string) {
		t.Helper()
		got := n.expect(t, http.StatusOK, http.MethodGet, schedules.Address(name), "")
		for _, part := range parts {
			if !strings.Contains(got, part) {
				t.Errorf("%s is not in %s", part, got)
			}
		}
	}
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)

	w.visit("/ui/schedules/_new?q=groupid:" + group)
	w.see("A run would now go to 2 devices.")
	w.lacks("Cron expression")
	w.press("Remove Group: Old Town")
	w.see("No devices are chosen yet.")
	ask[bool](w, `document.querySelector("[role=combobox]").click(), true`)
	w.suggested("Old Town")
	w.see("A run would now go to 2 devices.")
	w.fill("Name", "nightly")
	w.fill("Command", "read /4/0")
	w.fill("At", "01:15")
	w.fill("Time zone", "Asia/Tokyo")
	w.see("01:15 +09:00")
	w.inspectInPlace("schedule-new")
	w.press("Add the schedule")
	w.see("Every day at 01:15 in Asia/Tokyo")
	w.within("status", "Group: Old Town")
	w.picture("schedule-status")
	stored("nightly", `"command":"read /4/0"`, `"cron":"15 1 * * *"`, "Old Town")

	w.see("A run would now go to 2 devices.")
	w.press("Pause")
	w.press("Undo")
	w.see("Active")
	stored("nightly", `"state":"active"`)

	// An edit keeps the spelling of what the user has not changed, and "Cancel" keeps the edited commands.
	w.visit("/ui/schedules/weekly")
	w.see("Every Monday at 03:00 in UTC")
	w.press("Change the commands, devices or times")
	w.fill("Commands", "read /1/0\nexecute /3/0/5")
	w.press("Save")
	w.press("Cancel")
	w.expected("409")
	w.seeValue("text", "read /1/0\nexecute /3/0/5")
	w.inspectInPlace("schedule-edit")
	w.fill("Commands", "read /1/0\nread /3/0")
	w.press("Save")
	w.see("read /1/0 read /3/0")
	stored("weekly", `"cron":"00 3 * * MON"`, `"group":"`+group+`"`, `"spacing":"250ms"`)
	w.press("Change the commands, devices or times")
	w.fill("Repeat", schedules.Monthly)
	w.fill("Day of the month", "15")
	w.press("Save")
	w.see("On day 15 of every month at 03:00 in UTC")
}

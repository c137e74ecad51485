package browser

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

// laptop is the smallest screen on which lists and tabs must have their full form.
var laptop = size{1280, 800}

func TestAlarmListIsCompactAndActsOnTheTickedAlarms(t *testing.T) {
	t.Parallel()
	n := start(t)
	var alarms []string
	for i := range 14 {
		id := n.absentDevice(t, fmt.Sprintf("Simulated meter %03d", i))
		n.assignToGroup(t, "Riverside and the orchards/Harbour", id)
		street := map[bool]string{true: "Mill Lane", false: "Market Street"}[i < 3]
		n.store(t, http.MethodPut, platform.ObjectsPath+"/"+id, fields{"dormouse_Attributes": fields{
			"address": fmt.Sprint(street, " ", i), "customer": strings.Repeat("A long name ", 8),
		}})
		alarms = append(alarms, platform.AlarmsPath+"/"+n.store(t, http.MethodPost, platform.AlarmsPath, fields{
			"source": fields{"id": id}, "type": "dormouse_Rule_possible-leak", "severity": "CRITICAL",
			"text": strings.Repeat("Water has run all night. ", 10), "time": time.Now().Add(-time.Duration(i) * time.Hour),
		}))
	}
	n.store(t, http.MethodPut, alarms[4], fields{"status": "ACKNOWLEDGED"})
	expectStatus := func(want string, rows ...int) {
		t.Helper()
		for _, row := range rows {
			var alarm platform.AlarmJSON
			n.readJSON(t, alarms[row], &alarm)
			if alarm.Status != want {
				t.Errorf("the alarm of row %d is %s, want %s", row, alarm.Status, want)
			}
		}
	}
	w := open(t, n, laptop)
	tick := func(rows ...int) {
		t.Helper()
		for _, row := range rows {
			w.until("a tick box", fmt.Sprintf(`document.querySelectorAll(".alarms tbody tr")[%d].querySelector("[name=ticked]").click(), true`, row))
		}
	}
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/alarms")
	w.see("14 open alarms")
	w.picture("alarms-laptop")
	visible := ask[int](w, `[...document.querySelectorAll(".alarms tbody tr")].filter(r => r.getBoundingClientRect().bottom <= innerHeight).length`)
	if visible < 12 {
		t.Errorf("the screen shows %d alarms, want at least 12", visible)
	}
	w.lacks("Clear selected")

	// An alarm that a colleague has cleared is not reopened, and no row moves.
	tick(3, 5, 6)
	w.see("3 selected")
	w.picture("alarms-ticked")
	n.store(t, http.MethodPut, alarms[6], fields{"status": "CLEARED"})
	w.press("Acknowledge selected")
	w.see("2 alarms have been acknowledged. 1 alarm had already been cleared or deleted.")

	// A phone has the same buttons. The count and the undo leave out an alarm that was already acknowledged.
	w.resize(phone)
	tick(4, 9, 10)
	w.see("3 selected")
	w.picture("alarms-ticked-phone")
	w.press("Acknowledge selected")
	w.see("2 alarms have been acknowledged. 1 alarm had already been acknowledged.")
	w.press("Undo")
	w.see("2 alarms have been marked as new.")
	expectStatus("ACKNOWLEDGED", 4)
	expectStatus("ACTIVE", 9, 10)
	w.resize(laptop)
	tick(7, 8)
	w.press("Clear selected")
	w.see("2 alarms have been cleared.")
	w.until("all rows", `[...document.querySelectorAll(".alarms .name")].map(a => +a.innerText.slice(-3)).join() === "0,1,2,3,4,5,6,7,8,9,10,11,12,13"`)
	expectStatus("ACKNOWLEDGED", 3, 5)
	expectStatus("CLEARED", 6, 7, 8)

	// After Back, the filter is that of the list. A page that holds a lock stays out of the back/forward cache.
	w.visit("/ui/alarms")
	ask[bool](w, `!!navigator.locks.request("no-cache", () => new Promise(() => {}))`)
	w.fill("Severity", "MAJOR")
	w.see("No alarms match the filter.")
	w.back()
	w.until("the earlier page", `location.search === "" && document.readyState === "complete" && performance.getEntriesByType("navigation")[0].type === "back_forward"`)
	if severity := ask[string](w, `document.querySelector("[name=severity]").value`); severity != "" {
		t.Errorf("after Back, the list of all alarms shows the severity %s", severity)
	}

	w.visit("/ui/alarms?q=Riverside+and+the+orchards")
	w.see("Do you mean the group?")
	w.press(`group:"Riverside and the orchards"`)
	w.see("Simulated meter 013")

	// The search narrows the list and its buttons.
	n.waitForCount(t, "attr:mill", 3)
	w.visit("/ui/alarms?q=mill+lane")
	w.see("3 of 11 open alarms")
	w.lacks("Market Street")
	tick(0)
	w.inspectInPlace("alarms-search")
	w.press("Acknowledge all 3")
	w.see("3 alarms have been acknowledged.")
	expectStatus("ACKNOWLEDGED", 0, 1, 2)
	expectStatus("ACTIVE", 9, 13)
	w.visit("/ui/alarms?q=state:sleepy")
	w.see("Correct the filter first")
	w.lacks("Clear all")

	w.resize(phone)
	w.withoutScripts().visit("/ui/alarms?q=013")
	tick(0)
	w.press("Clear selected")
	w.see("1 alarm has been cleared.")
	expectStatus("CLEARED", 13)
}

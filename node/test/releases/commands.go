package releases

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/service/schedules"
	"dormouse/node/service/wakeup"
)

// This file has the features that send commands at recurring times, and that wake devices for a command.

const (
	// scheduleDueAfter is the time from Store to the first run that the stored schedule starts by itself.
	scheduleDueAfter = 48 * time.Hour

	valveNumber, hydrantNumber = "+49170111", "+49170222"
)

var (
	schedulePath = schedules.Address("battery")
	runsPath     = schedules.RunsAddress("battery")
)

// storeSchedule stores a weekly schedule with two runs. Both have succeeded for one device. The second run has
// cancelled the first run's command for a device that has never connected, and now waits for that device.
func (v *visit) storeSchedule() {
	_, awake := v.addDevice(v.caller, "awake")
	asleep := v.configure("asleep", "")
	group := v.addGroup("North", awake, asleep)
	due := v.site.Now().Add(scheduleDueAfter).UTC()
	v.post(schedules.Path, `{"name":"battery","command":"read /3/0/0","group":%q,"cron":"%d %d * * %d","maxDelay":"6h"}`,
		group, due.Minute(), due.Hour(), due.Weekday())
	v.post(runsPath, "")
	v.awaitRuns(schedules.Counts{Successful: 1, Pending: 1})
	v.post(runsPath, "")
	v.awaitRuns(schedules.Counts{Successful: 1, Pending: 1}, schedules.Counts{Successful: 1, Failed: 1})
	v.await(runsPath, `"finished":true`)
	v.watch(schedules.Path, schedulePath, runsPath, platform.OperationsPath+"?deviceId="+asleep)
}

// resumeSchedule lets the waiting run finish, and starts another one.
func (v *visit) resumeSchedule() {
	v.awaitBinding("schedule/battery")
	if v.Restored {
		v.await(schedulePath, `"state":"paused"`)
		v.do(http.MethodPut, schedulePath, `{"paused":false}`)
	}
	v.await(schedulePath, `"state":"active"`)
	first := schedules.Counts{Successful: 1, Failed: 1}
	complete := schedules.Counts{Successful: 2}
	v.wake("awake")
	v.register("asleep")
	v.awaitRuns(complete, first)
	v.post(runsPath, "")
	v.awaitRuns(complete, complete, first)
}

// runs returns the runs of the stored schedule, newest first.
func (c caller) runs() []schedules.Run {
	c.t.Helper()
	var page struct{ Runs []schedules.Run }
	c.decode(runsPath, &page)
	return page.Runs
}

// awaitRuns waits until the runs of the stored schedule have the given results, newest first.
func (c caller) awaitRuns(want ...schedules.Counts) {
	c.t.Helper()
	c.eventually(func() error {
		runs := c.runs()
		hasCounts := func(r schedules.Run, counts schedules.Counts) bool { return r.Devices != nil && *r.Devices == counts }
		if !slices.EqualFunc(runs, want, hasCounts) {
			return fmt.Errorf("the runs are %s, but should have the results %+v", must[[]byte](c.t)(json.Marshal(runs)), want)
		}
		return nil
	})
}

// storeWaking stores a webhook with a secret, two devices with numbers, and an operation whose device has been woken
// but not heard.
func (v *visit) storeWaking() {
	v.do(http.MethodPut, wakeup.Path, fmt.Sprintf(`{"url":"%s/sms","headers":{"Authorization":"Bearer {{secret.token}}"},`+
		`"body":"{\"to\":\"{{number}}\"}","secrets":{"token":%q},"perDevice":2,"perDay":50}`, v.services.url, providerToken))
	v.await(wakeup.Path, `"state":"on"`)
	v.configure("hydrant", fmt.Sprintf(`,"wakeNumber":%q`, hydrantNumber))
	v.configure("valve", fmt.Sprintf(`,"wakeNumber":%q`, valveNumber))
	v.Notes["day of the call"] = v.today()
	v.Notes["woken operation"] = v.submitWaking("valve")
	v.services.expectCalls(v.t, valveNumber)
	v.watch(wakeup.Path, v.Notes["woken operation"])
	v.watchLasting(platform.RegistrationsPath+"/valve", platform.RegistrationsPath+"/hydrant")
}

// resumeWaking wakes the second device with the stored secret and number. The first device must not be called again,
// and its call must still count against the day's limit.
func (v *visit) resumeWaking() {
	if v.Restored {
		v.await(wakeup.Path, `"state":"paused"`)
		v.do(http.MethodPut, wakeup.Path, `{"paused":false}`)
	}
	v.await(wakeup.Path, `"state":"on"`)
	v.submitWaking("hydrant")
	v.register("valve")
	v.awaitOperation(v.Notes["woken operation"], platform.Successful)
	v.await(v.Notes["woken operation"], `"state":"HEARD"`)
	v.services.expectCalls(v.t, hydrantNumber)
	v.eventually(func() error {
		var settings wakeup.Settings
		v.decode(wakeup.Path, &settings)
		if settings.CallsToday != 2 && v.today() == v.Notes["day of the call"] {
			return fmt.Errorf("the tenant has made %d calls today, not 2", settings.CallsToday)
		}
		return nil
	})
}

// submitWaking queues a command that wakes its device, waits for the call, and returns the operation's path.
func (v *visit) submitWaking(name string) string {
	v.t.Helper()
	id := v.post(platform.OperationsPath, `{"deviceId":%q,"c8y_Command":{"text":"read /3/0/0"},"dormouse_Wake":true}`, v.Devices[name].ID)
	operation := platform.OperationsPath + "/" + id
	v.await(operation, `"state":"WOKEN"`)
	return operation
}

// today returns the date in UTC on the node's clock.
func (v *visit) today() string { return v.site.Now().UTC().Format(time.DateOnly) }

package updates

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/bench/device/fota"
	"dormouse/codec/coap"
)

// Once a device has been told to uninstall the old version of a package, no cancellation stops the
// installation of the new version.

func (w *world) deleteOperation() { w.post(&endpoint.DropOperation{ID: w.op, Reply: w.must}) }

func (w *world) untilSent(request string) {
	w.t.Helper()
	w.until(request+" is sent", func() bool { return w.count(request) > 0 })
}

func (w *world) untilJobIsOver() {
	w.t.Helper()
	w.until("the job is over", func() bool { return w.job() == nil })
}

func TestACancellationAfterUninstallKeepsThePackage(t *testing.T) {
	for _, items := range []string{"evaluation 2.0, agent 1.0", "-evaluation, evaluation 2.0, agent 1.0"} {
		for _, request := range []string{"POST 9/0/6", "PUT 9/0/2", "POST 9/0/4", "POST 9/0/10"} {
			for _, deletes := range []bool{false, true} {
				play(t, fmt.Sprintf("%s, after %s, deletes %t", items, request, deletes), withParts(fota.Options{}), func(w *campaignWorld) {
					w.install(strings.Split(items, ", ")...)
					w.untilSent(request)
					w.check(!w.status().Cancellable, "the status does not offer a cancellation")
					if deletes {
						w.deleteOperation()
						w.kill(time.Second)
					} else {
						w.check(strings.Contains(fmt.Sprint(w.cancel()), "told to uninstall"), "it is too late")
						w.ends("FAILED: Cancelled. Completed before that: Installed evaluation 2.0.")
					}
					w.untilJobIsOver()
					w.has("evaluation 2.0, " + components)
					w.check(w.count("POST 9/0/10") > 0 && !w.hasAlarms(), "the package is activated")
				})
			}
		}
	}
	play(t, "a busy device gets Install again", withParts(fota.Options{}), func(w *campaignWorld) {
		w.respondTo(coap.ServiceUnavailable, "POST 9/0/4")
		w.install("evaluation 2.0")
		w.untilSent("POST 9/0/4")
		w.check(w.cancel() != nil, "it is too late")
		w.run(time.Second)
		w.meddle = nil
		w.ends("SUCCESSFUL: Installed evaluation 2.0.")
	})
	play(t, "a first installation can still be cancelled", withParts(fota.Options{}), func(w *campaignWorld) {
		w.install("agent 1.0")
		w.untilSent("PUT 9/1/2")
		w.must(w.cancel())
		w.untilJobIsOver()
		w.check(!w.hasAlarms(), "nothing is missing")
	})
}

func TestTheOperationOfAnUnavailableDeviceCanBeCancelled(t *testing.T) {
	play(t, "the device falls silent in the transfer", withParts(fota.Options{}), func(w *campaignWorld) {
		w.install("evaluation 2.0")
		w.untilSent("PUT 9/0/2")
		w.darkUntil = w.now.Add(3 * time.Hour)
		w.run(10 * time.Minute)
		w.check(w.cancel() != nil, "the device is not unavailable yet")
		w.run(2 * time.Hour)
		w.must(w.cancel())
		op := w.operation(w.op)
		w.check(op.Status == operations.Failed && strings.HasPrefix(op.Failure, "cancelled. evaluation 2.0: The device was told to uninstall"), op.Failure)
		w.has(components)

		w.untilJobIsOver()
		w.has("evaluation 2.0, " + components)
		w.check(w.operation(w.op).Status == operations.Successful, "the device's return corrects the outcome")
	})
}

func TestTheOperationOfADeviceWithoutRegistrationCanBeCancelled(t *testing.T) {
	play(t, "no alarm says that the device is unavailable", withParts(fota.Options{}), func(w *campaignWorld) {
		w.set(`"c8y_RequiredAvailability":{"responseInterval":10000}`)
		w.install("evaluation 2.0")
		w.untilSent("PUT 9/0/2")
		w.darkUntil = w.now.Add(4 * time.Hour)
		w.run(3 * time.Hour) // the registration expires
		w.check(!w.hasAlarms(), "the required interval has not passed")
		w.must(w.cancel())
	})
}

func TestTheAlarmOfAMissingPackageOutlastsMaintenance(t *testing.T) {
	for name, returns := range map[string]bool{"the package stays away": false, "the package returns": true} {
		play(t, name, withParts(fota.Options{}), func(w *campaignWorld) {
			w.set(`"c8y_RequiredAvailability":{"responseInterval":-1}`)
			w.respondTo(coap.BadRequest, "PUT 9/0/2", "PUT 9/0/3")
			w.install("evaluation 2.0")
			w.ends("FAILED")
			w.untilJobIsOver()
			w.check(!w.hasAlarms(), "maintenance suppresses the alarm")
			if w.meddle = nil; returns {
				w.install("evaluation 1.0.0")
				w.ends("SUCCESSFUL")
			}
			w.set(`"c8y_RequiredAvailability":null`)
			w.check(w.hasAlarms() != returns, "the alarm is raised if the package is still missing")
		})
	}
}

func TestAMissingPackageRaisesAnAlarm(t *testing.T) {
	for name, disturb := range map[string]func(*campaignWorld){
		"the update fails":               func(*campaignWorld) {},
		"it fails without its operation": func(w *campaignWorld) { w.deleteOperation() },
		"the device is moved":            func(w *campaignWorld) { w.post(&endpoint.Move{Tenant: "other", Reply: w.must}) },
	} {
		for _, items := range []string{"evaluation 2.0", "-evaluation, evaluation 2.0"} {
			play(t, name+": "+items, withParts(fota.Options{}), func(w *campaignWorld) {
				w.respondTo(coap.BadRequest, "PUT 9/0/2", "PUT 9/0/3")
				w.install(strings.Split(items, ", ")...)
				w.untilSent("POST 9/0/6")
				disturb(w)
				w.untilJobIsOver()
				w.has(components)
				w.check(w.hasAlarms(), "the alarm is raised")
				w.meddle = nil
				w.install("agent 1.0")
				w.ends("SUCCESSFUL")
				w.check(w.hasAlarms(), "another package does not clear the alarm")
				w.install("evaluation 1.0.0")
				w.ends("SUCCESSFUL")
				w.check(!w.hasAlarms(), "any version of the package clears the alarm")
			})
		}
	}
	play(t, "the next Register reads the packages", withParts(fota.Options{}), func(w *campaignWorld) {
		w.env.Config.ReadAfterRegister, w.endpoint = true, nil
		w.device.PowerCut(w.now)
		w.run(time.Minute)
		w.respondTo(coap.BadRequest, "PUT 9/0/2", "PUT 9/0/3")
		w.install("evaluation 2.0")
		w.ends("FAILED")
		w.untilJobIsOver()
		w.sent = nil
		w.device.PowerCut(w.now)
		w.run(time.Minute)
		w.check(w.hasAlarms() && w.count("GET 9") == 1, "the packages are read, although their last Read is less than an hour ago")
	})
	play(t, "the device keeps the old version", withParts(fota.Options{}), func(w *campaignWorld) {
		w.respondTo(coap.Changed, "POST 9/0/6")
		w.install("evaluation 2.0")
		w.ends("FAILED")
		w.check(!w.hasAlarms(), "nothing is missing")
	})
}

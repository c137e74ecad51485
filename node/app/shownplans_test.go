package app_test

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/devicechange"
	"dormouse/node/service/schedules"
)

const secondQuestion = "Confirm this change"

func TestResumingAScheduleShowsWhatItSends(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newPlanWorld(t)
	pages := newFormFiller(t, w.node, "admin", apptest.AdminPassword)
	schedule := w.schedule()
	const page = "/ui/schedules/night"
	w.cli("schedules pause night")
	pages.post(page, "do=resume", "Active")

	w.cli("schedules pause night")
	post := pages.openForLater(page)
	w.cli("schedules change night execute /3/0/5")
	pages.expect("a changed schedule", post("do=resume"), []string{"has changed", "“execute /3/0/5”", "Factory Reset", "selects 1 device"})
	question := pages.expect("an unchanged schedule", pages.openForLater(page)("do=resume"), []string{secondQuestion, "Factory Reset", "selects 1 device"})
	w.wantAnswer(http.StatusOK, "GET", schedule, "", `"state":"`+schedules.Paused)
	pages.expect("the answer", pages.accept(page, question, ""), []string{"Active"})

	w.cli("schedules pause night")
	w.command(cli.Done, "schedules resume night", "Factory Reset.*selects 1 device.*is resumed")
}

// accept posts all hidden fields of a page that has been read, together with the given fields, and returns the next page.
func (f *formFiller) accept(path, page, fields string) string {
	f.t.Helper()
	form := must[url.Values](f.t)(url.ParseQuery(fields))
	for _, field := range hiddenField.FindAllStringSubmatch(page, -1) {
		form.Add(field[1], field[2])
	}
	return f.read(f.client.PostForm(f.base+path, form))
}

func TestDiffCountsTheDevicesOfAHazardousSchedule(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newPlanWorld(t)
	w.addB()
	w.post(schedules.Path, `{"name":"night","command":"execute /3/0/5","filter":"endpoint:a","cron":"@yearly"}`)
	folder := t.TempDir()
	check(t, os.Mkdir(filepath.Join(folder, "schedules"), 0o700))
	const file = "name: night\ncommand: execute /3/0/5\nfilter: '*'\ncron: '@yearly'\n"
	check(t, os.WriteFile(filepath.Join(folder, "schedules", "night.yaml"), []byte(file), 0o600))
	w.command(cli.Done, "apply "+folder, "Factory Reset[^\n]*selects 2 devices")
}

func TestAnExclusionDoesNotCoverDevicesThatJoinItsGroup(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newPlanWorld(t)
	w.addB()
	w.meter("c")
	w.cli("groups assign Spared a b --create")
	campaign := w.draft()
	w.do("POST", campaign+"/start", `{}`)
	r := plannedRequest{method: "POST", path: campaign + "/exclude", body: `{"filter":"group:Spared"}`}
	var token string
	check(t, apptest.Eventually(func() error { // the campaign selects its devices in the background
		reply, plan := w.send(r, platform.PreviewHeader, "true")
		token = plan.Token
		if !strings.Contains(plan.Summary, "2 of 3 remaining devices out of the campaign for good: a and b.") || plan.TargetCount != 2 {
			return fmt.Errorf("the plan is %s", reply.Body)
		}
		return nil
	}))
	w.cli("groups assign Spared c")
	reply, plan := w.send(r, platform.ConfirmHeader, token)
	if !plan.IsChanged || !strings.Contains(plan.Summary, "a, b and c") {
		t.Errorf("the outdated token gets %d %s", reply.Status, reply.Body)
	}
}

func TestThePageForManyDevicesNeedsASelection(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newPlanWorld(t)
	pages := newFormFiller(t, w.node, "admin", apptest.AdminPassword)
	for _, c := range devicechange.All {
		for _, query := range []string{"", "&q=+", "&q=sort:name"} {
			address := "/ui/bulk/change?kind=" + c.Name + query
			if strings.Contains(pages.open(address, "The filter * selects all devices."), `value="change"`) {
				t.Errorf("%s has a form", address)
			}
		}
	}
	pages.open("/ui/devices?q=*", `name="q" value="*">`)
	const removal = "/ui/bulk/change?kind=remove"
	planned := pages.open(removal+"&q=*+sort:name", "Delete 1 device")
	pages.expect("a missing selection", pages.submit(removal, planned, ""), []string{"no device is selected"})
	w.expectStatus(http.StatusOK, "GET", objectPath(w.a), "")
}

func TestAFormWithItsOwnQuestionAsksOnce(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newPlanWorld(t)
	pages := newFormFiller(t, w.node, "admin", apptest.AdminPassword)
	const bulk = "/ui/bulk/new?q=-endpoint:none"
	const reset = "text=execute+/3/0/5&expires=8h"
	question := pages.expect(bulk, pages.accept(bulk, pages.open(bulk), reset), []string{"Factory Reset", "the devices that you meant to spare"})
	pages.accept(bulk, question, reset+"&confirm=1")
	w.wantAnswer(http.StatusOK, "GET", platform.BulkOperationsPath, "", "execute /3/0/5")

	draft := w.post(rollout.Path, `{"targets":{"filter":"-endpoint:none"},`+rebootPrototype+`}`)
	start := "/ui/firmware/campaigns/" + draft + "/start"
	answer := pages.accept(start, pages.open(start, "the devices that you meant to spare"), "confirm=1")
	if strings.Contains(answer, secondQuestion) || strings.Contains(string(w.do("GET", rollout.Path+"/"+draft, "")), `"state":"`+string(rollout.Draft)) {
		t.Errorf("the campaign has not started: %s", answer)
	}

	removal := "/ui/groups/" + w.street + "/remove"
	pages.open(removal, "their data are kept")
	w.rule(w.street, 3000)
	question = pages.open(removal, "Its devices are kept", "This concerns a")
	pages.expect(removal, pages.accept(removal, question, "do=confirm"), []string{"<h1>Groups</h1>"})
}

func TestConsentDoesNotCoverADeviceThatWasAddedAgain(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newPlanWorld(t)
	post := newFormFiller(t, w.node, "admin", apptest.AdminPassword).openForLater("/ui/devices/" + w.a + "/delete")
	requests := []plannedRequest{
		{method: "POST", path: devicechange.Remove.Path() + "?filter=*"},
		{method: "DELETE", path: platform.RegistrationAddress(w.a)},
	}
	var tokens []string
	for _, r := range requests {
		_, plan := w.send(r, platform.PreviewHeader, "true")
		tokens = append(tokens, plan.Token)
	}
	w.command(cli.Done, "devices remove a", "^The device a was deleted")
	w.meter("a")
	for i, r := range requests {
		reply, plan := w.send(r, platform.ConfirmHeader, tokens[i])
		if !plan.IsChanged || plan.Summary == "" {
			t.Errorf("%s gets %d %s", r.path, reply.Status, reply.Body)
		}
	}
	wantText(t, post("do=delete"), "has changed since it was shown", "It now concerns a.")
	w.expectStatus(http.StatusOK, "GET", objectPath(w.a), "")
}

func TestErasingUntilNowShowsNoNanoseconds(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	newPlanWorld(t).command(cli.Done, "devices erase --filter * --until now --dry-run", `before [-\d]+T[:\d]+(\.\d{1,3})?[-+Z]`)
}

func TestNarrowingASubscriptionAsksOnlyIfMessagesAreLost(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newPlanWorld(t)
	path := w.subscribed("PUT", "", "").path
	w.addB()
	w.postReading(w.a, readingTime.Add(time.Hour), 2)
	for change, lost := range map[string]string{
		`{"kinds":["alarms"]}`:         "2 undelivered messages",
		`{"selection":"endpoint:a"}`:   "1 undelivered message.",
		`{"filter":"endpoint eq 'b'"}`: "1 undelivered message.",
	} {
		w.wantAnswer(http.StatusConflict, "PUT", path, change, lost)
	}
	w.do("PUT", path, `{"kinds":["measurements","alarms"]}`)
	w.do("PUT", path, `{"kinds":["measurements"],"selection":"group:Street"}`)
	w.command(cli.Failed, "subscriptions change all --device a", "discards 1 undelivered message.*--confirm discard-messages")
	w.cli("subscriptions change all --device a --confirm discard-messages")
}

func TestThePageDoesNotBlameSkippedMessagesOnTheLog(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newPlanWorld(t)
	path := w.subscribed("POST", "/rewind", "").path
	w.addB()
	w.do("POST", path, `{"time":"`+time.Now().Add(time.Second).Format(time.RFC3339Nano)+`"}`, platform.ConfirmHeader, "discard-messages")
	page := newFormFiller(t, w.node, "admin", apptest.AdminPassword).open("/ui/out/all", "skipped by a user")
	if strings.Contains(page, "dropped") {
		t.Errorf("the page is %s", page)
	}
}

package app_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/service/groups"
)

// openForLater opens a page, and returns a function that posts the page's hidden fields together with the given ones.
// That function returns the resulting page.
func (f *formFiller) openForLater(path string) (post func(fields string) string) {
	f.t.Helper()
	hidden := hiddenField.FindAllStringSubmatch(f.open(path), -1)
	opened := time.Now().UnixMilli()
	check(f.t, apptest.Eventually(func() error {
		if time.Now().UnixMilli() == opened {
			return errors.New("a change would still have the same timestamp as the page")
		}
		return nil
	}))
	return func(fields string) string {
		f.t.Helper()
		form := must[url.Values](f.t)(url.ParseQuery(fields))
		for _, field := range hidden {
			form.Add(field[1], field[2])
		}
		return f.read(f.client.PostForm(f.base+path, form))
	}
}

// alarmsOnAPage is a device whose alarms change while a page shows them.
type alarmsOnAPage struct {
	caller
	*formFiller
	server node
	device string
}

func newAlarmsOnAPage(t *testing.T) alarmsOnAPage {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	admin := caller{t, n.api}
	device := admin.post(platform.RegistrationsPath, `{"endpointId":"pump","securityMode":"NO_SEC"}`)
	return alarmsOnAPage{admin, newFormFiller(t, n, "admin", apptest.AdminPassword), n, device}
}

// raise creates or repeats the alarm of a type, and returns its ID.
func (a alarmsOnAPage) raise(kind, severity string) string {
	return a.caller.post(platform.AlarmsPath, `{%s,"type":%q,"text":%[2]q,"severity":%q}`, sourceAndTime(a.device, 0), kind, severity)
}

// raiseSeveralPages creates more alarms than fit on one page of a list, and returns their IDs.
func (a alarmsOnAPage) raiseSeveralPages(severity string) (alarms []string) {
	for i := range 60 {
		alarms = append(alarms, a.raise(fmt.Sprint("kind", i), severity))
	}
	return alarms
}

func (a alarmsOnAPage) change(id, body string) {
	a.do(http.MethodPut, platform.AlarmsPath+"/"+id, body)
}

func (a alarmsOnAPage) expectAlarmStatus(want string, alarms ...string) {
	a.caller.t.Helper()
	for _, id := range alarms {
		a.expect("alarm "+id, string(a.do(http.MethodGet, platform.AlarmsPath+"/"+id, "")), []string{`"status":"` + want + `"`})
	}
}

var someAlarmsLeft = []string{"some alarms were left as they are"}

func TestAcknowledgeAllSparesAnAlarmThatBecameCriticalUnseen(t *testing.T) {
	a := newAlarmsOnAPage(t)
	quiet := a.raise("quiet", "CRITICAL")
	repeated := a.raise("repeated", "CRITICAL")
	cleared := a.raise("cleared", "CRITICAL")
	escalated := a.raise("escalated", "MAJOR")
	post := a.openForLater("/ui/alarms?severity=CRITICAL")
	a.raise("repeated", "CRITICAL")
	a.change(cleared, `{"status":"CLEARED"}`)
	a.change(escalated, `{"severity":"CRITICAL"}`)
	a.expect("the list", post("do=ackall"), someAlarmsLeft)
	a.expectAlarmStatus("ACKNOWLEDGED", quiet, repeated)
	a.expectAlarmStatus("CLEARED", cleared)
	a.expectAlarmStatus("ACTIVE", escalated)
}

var clearAllLink = regexp.MustCompile(`href="(/ui/alarms/clear[^"]*)"`)

func TestClearAllSparesAlarmsThatTheListNeverShowed(t *testing.T) {
	a := newAlarmsOnAPage(t)
	shown := a.raise("shown", "CRITICAL")
	escalated := a.raise("escalated", "MAJOR")
	link := clearAllLink.FindStringSubmatch(a.open("/ui/alarms?severity=CRITICAL"))[1]
	a.change(escalated, `{"severity":"CRITICAL"}`)
	unseen := a.raise("unseen", "CRITICAL")
	a.open(link, "Clear 1 alarm?")
	a.expect("the confirmation", a.openForLater(link)("do=confirm"), someAlarmsLeft)
	a.expectAlarmStatus("CLEARED", shown)
	a.expectAlarmStatus("ACTIVE", escalated, unseen)
}

func TestAcknowledgeAllOnSeveralPages(t *testing.T) {
	a := newAlarmsOnAPage(t)
	escalated := a.raise("escalated", "MAJOR")
	counted := a.raiseSeveralPages("CRITICAL")
	a.open("/ui/devices/"+a.device+"/alarms", "More than 50 open alarms", "Older open alarms")
	post := a.openForLater("/ui/alarms?severity=CRITICAL")
	a.change(escalated, `{"severity":"CRITICAL"}`)
	a.expect("the list", post("do=ackall"), someAlarmsLeft)
	a.expectAlarmStatus("ACKNOWLEDGED", counted...)
	a.expectAlarmStatus("ACTIVE", escalated)
}

// A list can miss an alarm that is being committed while it loads. The test imitates that with the counts of an earlier
// list and the time of a later one.
func TestButtonsReportAnAlarmThatTheListDidNotCount(t *testing.T) {
	a := newAlarmsOnAPage(t)
	minor := a.raiseSeveralPages("MINOR")
	linkOfList := func() *url.URL {
		return must[*url.URL](t)(url.Parse(clearAllLink.FindStringSubmatch(a.open("/ui/alarms"))[1]))
	}
	earlier := url.Values{"counted": linkOfList().Query()["counted"]}.Encode()
	a.raise("fire", "CRITICAL")
	a.change(minor[0], `{"status":"CLEARED"}`) // the list has as many alarms as before
	const uncounted = " alarms that the list had not counted (at least 1 critical)."
	later := linkOfList()
	a.open(later.Path+"?"+earlier+"&"+later.RawQuery, "Clear 60 alarms?", "This includes"+uncounted)
	a.expect("the list", a.openForLater("/ui/alarms")("do=ackall&"+earlier), []string{"This action also acknowledged" + uncounted})
}

func TestButtonOfADeviceReportsAnAlarmThatItsTabDidNotCount(t *testing.T) {
	a := newAlarmsOnAPage(t)
	a.raiseSeveralPages("MINOR")
	tab := "/ui/devices/" + a.device + "/alarms"
	counted := regexp.MustCompile(`name="counted" value="([^"]*)"`).FindStringSubmatch(a.open(tab))[1]
	a.raise("fire", "CRITICAL")
	a.expect("the tab", a.openForLater(tab)("do=ackall&counted="+url.QueryEscape(counted)), []string{"not counted (at least 1 critical)"})
}

func TestConfirmationCountsTheAlarmsThatWillBeCleared(t *testing.T) {
	a := newAlarmsOnAPage(t)
	raiseAt := func(kind string, ago time.Duration) string {
		return a.caller.post(platform.AlarmsPath, `{%s,"type":%q,"text":%[2]q,"severity":"MINOR"}`, sourceAndTime(a.device, ago), kind)
	}
	raiseAt("old", time.Hour)
	acknowledged := raiseAt("also old", time.Hour)
	a.raiseSeveralPages("MINOR")
	raiseAt("top", -time.Minute)
	link := clearAllLink.FindStringSubmatch(a.open("/ui/alarms"))[1]
	a.openForLater(link) // waits until a change is later than the list
	a.change(acknowledged, `{"status":"ACKNOWLEDGED"}`)
	repeatedOffPage := a.raise("old", "MINOR")
	repeatedOnPage := a.raise("top", "MINOR")
	a.open(link, "Clear 61 alarms?", "The list had 63 alarms.")
	a.expect("the list", a.openForLater(link)("do=confirm"), []string{"This action cleared 61 alarms. It left 2 alarms"})
	a.expectAlarmStatus("CLEARED", repeatedOnPage)
	a.expectAlarmStatus("ACTIVE", repeatedOffPage)
}

func TestClearAllReportsThatItClearedMoreThanWasConfirmed(t *testing.T) {
	a := newAlarmsOnAPage(t)
	a.raise("quiet", "MINOR")
	id := a.raise("back and forth", "MINOR")
	link := clearAllLink.FindStringSubmatch(a.open("/ui/alarms"))[1]
	a.change(id, `{"status":"ACKNOWLEDGED"}`)
	confirm := a.openForLater(link)
	a.change(id, `{"status":"ACTIVE"}`)
	a.expect("the list", confirm("do=confirm"), []string{"This action cleared 2 alarms. That is more than"})
}

func TestAcknowledgeAllReportsAnAlarmThatLeftTheList(t *testing.T) {
	a := newAlarmsOnAPage(t)
	escalated := a.raise("escalated", "MAJOR")
	a.raise("quiet", "MAJOR")
	post := a.openForLater("/ui/alarms?severity=MAJOR")
	a.change(escalated, `{"severity":"CRITICAL"}`)
	a.expect("the first attempt", post("do=ackall"), []string{"This action acknowledged 1 alarm. The others had already been changed"})
	a.expect("the second attempt", post("do=ackall"), []string{"no alarm was acknowledged"})
	a.expectAlarmStatus("ACTIVE", escalated)
}

func TestAcknowledgeAllSparesTheAlarmOfADeviceThatJoinedTheGroup(t *testing.T) {
	for alarms, says := range map[int]string{2: "This action acknowledged 1 alarm.", 60: "devices may have joined or left"} {
		t.Run(fmt.Sprint(alarms, " alarms"), func(t *testing.T) {
			a := newAlarmsOnAPage(t)
			newcomer := a.device
			unseen := a.raise("fire", "CRITICAL")
			a.device = a.caller.post(platform.RegistrationsPath, `{"endpointId":"valve","securityMode":"NO_SEC"}`)
			var counted []string
			for i := range alarms {
				counted = append(counted, a.raise(fmt.Sprint("kind", i), "MINOR"))
			}
			leaver := a.caller.post(platform.ObjectsPath, `{"name":"hydrant"}`)
			group := a.addGroup("North", a.device, leaver)
			a.await(platform.AlarmsPath+"/count?resolved=false&group="+group, fmt.Sprint(alarms))
			post := a.openForLater("/ui/alarms?group=" + group)
			a.caller.post(platform.ObjectsPath+"/"+group+"/childAssets", `{"managedObject":{"id":%q}}`, newcomer)
			a.await(platform.AlarmsPath+"/count?resolved=false&group="+group, fmt.Sprint(alarms+1))
			// The list has as many alarms as before, and the group as many members.
			a.change(counted[0], `{"status":"CLEARED"}`)
			a.do(http.MethodDelete, platform.ObjectsPath+"/"+group+"/childAssets/"+leaver, "")
			a.expect("the list", post("do=ackall"), []string{says})
			a.expectAlarmStatus("ACTIVE", unseen)
			a.openForLater("/ui/alarms?group=" + group)("do=ackall")
			a.expectAlarmStatus("ACKNOWLEDGED", append(counted[1:], unseen)...)
		})
	}
}

func TestClearAllSparesTheAlarmOfADeviceThatReplacedAnotherInALargeGroup(t *testing.T) {
	a := newAlarmsOnAPage(t)
	var hydrants []ids.Object
	for i := range groups.MaxShown + 2 {
		id := a.caller.post(platform.ObjectsPath, `{"name":"hydrant %d"}`, i)
		hydrants = append(hydrants, must[ids.Object](t)(ids.ParseObject(id)))
	}
	// The two highest IDs are beyond the references that the inventory shows with a group.
	slices.Sort(hydrants)
	leaver := hydrants[groups.MaxShown].String()
	newcomer := hydrants[groups.MaxShown+1].String()
	members := []any{a.device, leaver}
	for _, id := range hydrants[:groups.MaxShown] {
		members = append(members, id)
	}
	unseen := a.caller.post(platform.AlarmsPath, `{%s,"type":"fire","text":"fire","severity":"CRITICAL"}`, sourceAndTime(newcomer, 0))
	a.raiseSeveralPages("MINOR")
	group := a.addGroup("North", members...)
	link := clearAllLink.FindStringSubmatch(a.open("/ui/alarms?group=" + group))[1]
	confirm := a.openForLater(link)
	a.do(http.MethodDelete, platform.ObjectsPath+"/"+group+"/childAssets/"+leaver, "")
	a.caller.post(platform.ObjectsPath+"/"+group+"/childAssets", `{"managedObject":{"id":%q}}`, newcomer)
	a.expect("the confirmation", confirm("do=confirm"), []string{"devices may have joined or left"})
	a.expectAlarmStatus("ACTIVE", unseen)
}

func TestAcknowledgeAllIsRefusedOnceTheUserIsNoLongerLimited(t *testing.T) {
	a := newAlarmsOnAPage(t)
	unseen := a.raise("fire", "CRITICAL")
	a.device = a.caller.post(platform.ObjectsPath, `{"name":"hydrant"}`)
	a.raiseSeveralPages("MINOR")
	a.caller.post("/user/management/users", `{"userName":"ann","password":%q,"accessRoles":["operator"],"deviceGroups":[%q]}`,
		apptest.AdminPassword, a.addGroup("North", a.device))
	post := newFormFiller(t, a.server, "ann", apptest.AdminPassword).openForLater("/ui/alarms")
	a.do(http.MethodPut, "/user/management/users/ann", `{"deviceGroups":null}`)
	a.expect("the list", post("do=ackall"), []string{"devices may have joined or left"})
	a.expectAlarmStatus("ACTIVE", unseen)
}

func TestAcknowledgeAllSparesTheAlarmOfADeviceFromAnotherTenant(t *testing.T) {
	a := newAlarmsOnAPage(t)
	a.caller.post("/tenant/tenants", `{"id":%q}`, seller)
	other := caller{t, a.server.api.As(seller+"/"+boss, apptest.AdminPassword)}
	newcomer := other.post(platform.RegistrationsPath, `{"endpointId":"valve","securityMode":"NO_SEC"}`)
	unseen := other.post(platform.AlarmsPath, `{%s,"type":"fire","text":"fire","severity":"CRITICAL"}`, sourceAndTime(newcomer, 0))
	counted := a.raiseSeveralPages("MINOR")
	post := a.openForLater("/ui/alarms")
	other.post(platform.DevicesPath+"/"+newcomer+"/move", `{"tenant":"management"}`)
	a.change(counted[0], `{"status":"CLEARED"}`) // the list has as many alarms as before
	a.expect("the list", post("do=ackall"), someAlarmsLeft)
	a.expectAlarmStatus("ACKNOWLEDGED", counted[1:]...)
	a.expectAlarmStatus("ACTIVE", unseen)
}

func TestAcknowledgeAllOfADeviceSparesANewAlarm(t *testing.T) {
	a := newAlarmsOnAPage(t)
	repeated := a.raise("repeated", "MINOR")
	post := a.openForLater("/ui/devices/" + a.device + "/alarms")
	a.raise("repeated", "MINOR")
	unseen := a.raise("unseen", "CRITICAL")
	a.expect("the device's alarms", post("do=ackall"), []string{"2 open alarms"})
	a.expectAlarmStatus("ACKNOWLEDGED", repeated)
	a.expectAlarmStatus("ACTIVE", unseen)
}

func TestStaleButtonDoesNotReopenAnAlarm(t *testing.T) {
	a := newAlarmsOnAPage(t)
	id := a.raise("dry", "MAJOR")
	post := a.openForLater("/ui/alarms")
	a.change(id, `{"status":"CLEARED"}`)
	for button, want := range map[string]string{"ack": "It stays cleared.", "reopen": "It stays cleared.", "clear": "No open alarms"} {
		a.expect("the list after "+button, post("do="+button), []string{want})
		a.expectAlarmStatus("CLEARED", id)
	}
}

package app_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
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
	a.expect("the list", post("do=ackall"), []string{"2 alarms were not acknowledged"})
	a.expectAlarmStatus("ACKNOWLEDGED", quiet)
	a.expectAlarmStatus("CLEARED", cleared)
	a.expectAlarmStatus("ACTIVE", escalated, repeated)
}

var clearAllLink = regexp.MustCompile(`href="(/ui/alarms/clear[^"]*)"`)

func TestClearAllSparesAlarmsThatTheListNeverShowed(t *testing.T) {
	a := newAlarmsOnAPage(t)
	shown := a.raise("shown", "CRITICAL")
	escalated := a.raise("escalated", "MAJOR")
	link := clearAllLink.FindStringSubmatch(a.open("/ui/alarms?severity=CRITICAL"))[1]
	confirm := a.openForLater(link)
	a.change(escalated, `{"severity":"CRITICAL"}`)
	unseen := a.raise("unseen", "CRITICAL")
	a.open(link, "Clear 1 alarm?", "all open critical alarms")
	a.expect("the confirmation", confirm("do=confirm"), []string{"2 alarms were not cleared"})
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
	a.expect("the list", post("do=ackall"), []string{"1 alarm was not acknowledged"})
	a.expectAlarmStatus("ACKNOWLEDGED", counted...)
	a.expectAlarmStatus("ACTIVE", escalated)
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
	a.expect("the list", post("do=ackall"), []string{"1 alarm was not acknowledged"})
	a.expectAlarmStatus("ACKNOWLEDGED", counted[1:]...)
	a.expectAlarmStatus("ACTIVE", unseen)
}

func TestAcknowledgeAllOfADeviceSparesANewAlarm(t *testing.T) {
	a := newAlarmsOnAPage(t)
	shown := a.raise("shown", "MINOR")
	post := a.openForLater("/ui/devices/" + a.device + "/alarms")
	unseen := a.raise("unseen", "CRITICAL")
	a.expect("the device's alarms", post("do=ackall"), []string{"1 alarm was not acknowledged"})
	a.open("/ui/devices/"+a.device+"/alarms", "2 open alarms")
	a.expectAlarmStatus("ACKNOWLEDGED", shown)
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

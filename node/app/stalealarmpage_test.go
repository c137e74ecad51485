package app_test

import (
	"errors"
	"net/http"
	"net/url"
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
	device string
}

func newAlarmsOnAPage(t *testing.T) alarmsOnAPage {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	admin := caller{t, n.api}
	device := admin.post(platform.RegistrationsPath, `{"endpointId":"pump","securityMode":"NO_SEC"}`)
	return alarmsOnAPage{admin, newFormFiller(t, n, "admin", apptest.AdminPassword), device}
}

// raise creates or repeats the alarm of a type, and returns its ID.
func (a alarmsOnAPage) raise(kind, severity string) string {
	return a.caller.post(platform.AlarmsPath, `{%s,"type":%q,"text":%[2]q,"severity":%q}`, sourceAndTime(a.device, 0), kind, severity)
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

var someAlarmsLeft = []string{"Some alarms were left as they are"}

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

func TestClearAllSparesAnAlarmThatBecameCriticalUnseen(t *testing.T) {
	a := newAlarmsOnAPage(t)
	counted := a.raise("counted", "CRITICAL")
	escalated := a.raise("escalated", "MAJOR")
	post := a.openForLater("/ui/alarms/clear?severity=CRITICAL")
	a.change(escalated, `{"severity":"CRITICAL"}`)
	a.expect("the confirmation", post("do=confirm"), someAlarmsLeft)
	a.expectAlarmStatus("CLEARED", counted)
	a.expectAlarmStatus("ACTIVE", escalated)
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

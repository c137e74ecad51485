package alarms

import (
	"net/http"
	"net/url"

	"dormouse/codec/platform"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// setAlarmStatus returns the form action that sets the status of one alarm. It never reopens an alarm that has
// been cleared since the page was loaded.
func setAlarmStatus(to string) web.FormAction {
	return func(v *web.Visit) (string, error) {
		path := alarmPath(v.PostFormValue("id"))
		var current platform.AlarmJSON
		err := v.Get(path, nil, &current)
		switch {
		case web.IsNotFound(err):
			return "", web.NewError(http.StatusNotFound, "The alarm has been deleted, or you no longer have access to it.")
		case err != nil:
			return "", err
		case current.Status == "CLEARED" && to != "CLEARED":
			return "", web.NewError(http.StatusConflict,
				"The alarm has been cleared since the page was loaded. It stays cleared.")
		}
		v.Outcome = web.Outcome{Message: describeChange(v, &current, to), Rows: v.PostFormValue("rows")}
		if current.Status == "ACTIVE" && to == "ACKNOWLEDGED" {
			v.Outcome.Undo = v.UndoBy("reopen", "id", v.PostFormValue("id"), "rows", v.Outcome.Rows)
		}
		return "", v.Do(http.MethodPut, path, platform.AlarmChangeJSON{Status: to}, nil)
	}
}

// statusVerbs says what has happened to an alarm that has got a status.
var statusVerbs = map[string]string{"ACTIVE": "marked as new", "ACKNOWLEDGED": "acknowledged", "CLEARED": "cleared"}

func describeChange(v *web.Visit, a *platform.AlarmJSON, to string) string {
	devices, _ := deviceview.LoadDevices(v, []string{a.Source.ID}) // without the device, the alarm's own name for it is used
	device := deviceview.SourceLink(devices, a.Source.ID, a.Source.Name, "")
	return "The alarm “" + words.ClipForSentence(v.Clock.LocalTimes(a.Text)) + "” of " + words.ClipForSentence(device.Name) +
		" has been " + statusVerbs[to] + "."
}

func alarmPath(id string) string { return platform.AlarmsPath + "/" + url.PathEscape(id) }

package alarms

import (
	"net/http"
	"net/url"

	"dormouse/codec/platform"
	"dormouse/node/ui/web"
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
		return "", v.Do(http.MethodPut, path, platform.AlarmChangeJSON{Status: to}, nil)
	}
}

func alarmPath(id string) string { return platform.AlarmsPath + "/" + url.PathEscape(id) }

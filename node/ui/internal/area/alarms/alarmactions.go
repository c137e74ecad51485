package alarms

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/ui/internal/kit/fleetsummary"
	"dormouse/node/ui/internal/kit/forms"
	"dormouse/node/ui/internal/kit/web"
	"dormouse/node/ui/words"
)

// A page may have been open for hours when the user presses one of its buttons. The actions in this file therefore
// change an alarm only if that still makes sense for what the page has shown.

// setAlarmStatus returns the form action that sets the status of one alarm. It never reopens a cleared alarm.
func setAlarmStatus(to string) web.FormAction {
	return func(v *web.Visit) (string, error) {
		path := alarmPath(v.PostFormValue("id"))
		var current fleetsummary.Alarm
		if err := v.Get(path, nil, &current); err != nil {
			return "", err
		}
		if current.Status == "CLEARED" && to != "CLEARED" {
			return "", &web.Error{
				Status: http.StatusConflict, Message: "The alarm has been cleared since the page was loaded. It stays cleared.",
			}
		}
		return "", v.Do(http.MethodPut, path, map[string]string{"status": to}, nil)
	}
}

func alarmPath(id string) string { return platform.AlarmsPath + "/" + url.PathEscape(id) }

// acknowledgeAlarmsOfDevice acknowledges the active alarms of the page's device.
func acknowledgeAlarmsOfDevice(v *web.Visit) (string, error) {
	return "", setStatusOfKnownAlarms(v, url.Values{"source": {v.PathValue("id")}, "status": {"ACTIVE"}}, "ACKNOWLEDGED")
}

// setStatusOfMatchingAlarms returns the action that changes the alarms that match the page's filter.
func setStatusOfMatchingAlarms(to string) web.FormAction {
	return func(v *web.Visit) (string, error) {
		choice, err := parseAlarmFilter(v.URL.Query())
		if err != nil {
			return "", err
		}
		limited, cancel := web.WithTimeout(v, web.PageTimeout*2/3) // leave time to render the page
		defer cancel()
		err = setStatusOfKnownAlarms(limited, choice.ChangeQuery(to), to)
		if err != nil && limited.Context().Err() != nil {
			err = &web.Error{
				Status: http.StatusAccepted,
				Message: "Only some of the alarms were changed, because there are too many for one request. " +
					"The alarms shown here remain. Press the button again to continue.",
			}
		}
		return choice.Address(""), err
	}
}

// setStatusOfKnownAlarms changes those of the selected alarms that the user knows about. These are the alarms that
// have not changed since the time in the form's field "before", and the alarms whose rows were on the page, which the
// fields "listed" name. Any other alarm may have entered the selection unseen, for example by becoming critical.
func setStatusOfKnownAlarms(v *web.Visit, selection url.Values, to string) error {
	change := map[string]string{"status": to}
	unchanged := maps.Clone(selection)
	unchanged.Set("lastUpdatedTo", v.PostFormValue("before"))
	if err := v.Do(http.MethodPut, web.WithQuery(platform.AlarmsPath, unchanged), change, nil); err != nil {
		return err
	}
	rest := maps.Clone(selection)
	rest.Set("createdTo", v.PostFormValue("before")) // the list announces newer alarms by itself
	rest.Set("pageSize", strconv.Itoa(web.RowsPerList))
	changed, next, err := web.GetListPage[fleetsummary.Alarm](v, platform.AlarmsPath, platform.AlarmsList, rest)
	if err != nil {
		return err
	}
	isAnyLeft := next != ""
	for _, a := range changed {
		if !slices.Contains(v.PostForm["listed"], a.ID) {
			isAnyLeft = true
			continue
		}
		if err := v.Do(http.MethodPut, alarmPath(a.ID), change, nil); err != nil {
			return err
		}
	}
	if !isAnyLeft {
		return nil
	}
	return &web.Error{
		Status: http.StatusAccepted,
		Message: "Some alarms were left as they are, because they were repeated or changed after the page was loaded. " +
			"Check them before you press the button again.",
	}
}

// confirmClearAlarms counts the alarms that match the filter, and asks before it clears them.
func confirmClearAlarms(v *web.Visit) (web.View, error) {
	choice, err := parseAlarmFilter(v.URL.Query())
	if err != nil {
		return web.View{}, err
	}
	var n int64
	if err := v.Get(platform.AlarmsPath+"/count", choice.APIQuery(), &n); err != nil {
		return web.View{}, err
	}
	return forms.ConfirmationView(v, access.DataWrite, "alarms", forms.Confirmation{
		Question: "Clear " + words.Count(n, "alarm") + "?", Button: "Clear " + words.Count(n, "alarm"), Count: n,
		Effect: "The cleared alarms move to the alarm history of their devices. " +
			"Alarms that are raised, repeated or changed from now on stay open.",
		Back: web.Link{Name: "Alarms", Address: choice.Address("")},
		Command: forms.CurlCommand(v, http.MethodPut, choice.ChangePath("CLEARED"),
			map[string]any{"status": "CLEARED"}),
	})
}

package alarms

import (
	"errors"
	"net/http"
	"net/url"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// The reasons why an alarm that a page has shown cannot be changed.
var (
	errAlarmGone    = web.NewError(http.StatusNotFound, "The alarm has been deleted, or you no longer have access to it.")
	errAlarmCleared = web.NewError(http.StatusConflict, "The alarm has been cleared since the page was loaded. It stays cleared.")
)

// changeAlarm sets the status of one alarm, and returns the alarm as it was. It never reopens an alarm that has been
// cleared since the page was loaded.
func changeAlarm(v *web.Visit, id, to string) (was platform.AlarmJSON, err error) {
	err = v.Get(alarmPath(id), nil, &was)
	switch {
	case web.IsNotFound(err):
		return was, errAlarmGone
	case err != nil:
		return was, err
	case was.Status == "CLEARED" && to != "CLEARED":
		return was, errAlarmCleared
	}
	return was, v.Do(http.MethodPut, alarmPath(id), platform.AlarmChangeJSON{Status: to}, nil)
}

// setAlarmStatus returns the form action of a button in an alarm's row.
func setAlarmStatus(to string) web.FormAction {
	return func(v *web.Visit) (string, error) {
		was, err := changeAlarm(v, v.PostFormValue("id"), to)
		if err != nil {
			return "", err
		}
		v.Outcome = web.Outcome{Message: describeChange(v, &was, to), Rows: v.PostFormValue("rows")}
		if was.Status == "ACTIVE" && to == "ACKNOWLEDGED" {
			v.Outcome.Undo = v.UndoBy("reopen", "id", v.PostFormValue("id"), "rows", v.Outcome.Rows)
		}
		return "", nil
	}
}

// setStatusOfTickedAlarms returns the form action that changes the ticked alarms. The value of a tick box is the place
// of its row. The form that undoes the action has all places in one value, which saves room in the cookie.
func setStatusOfTickedAlarms(to string) web.FormAction {
	return func(v *web.Visit) (string, error) {
		places := strings.Fields(strings.Join(v.PostForm["ticked"], " "))
		if len(places) == 0 || len(places) > 2*web.RowsPerList { // a list also has its kept rows
			return "", web.InvalidInput("Select the alarms first, at most those of one page.")
		}
		limited, cancel := web.WithTimeout(v, web.PageTimeout*2/3) // leave time to render the page
		defer cancel()
		var changed []string
		var unchanged, skipped int64
		for _, place := range places {
			_, id, _ := strings.Cut(place, ":")
			was, err := changeAlarm(limited, id, to)
			switch {
			case errors.Is(err, errAlarmGone), errors.Is(err, errAlarmCleared):
				skipped++
			case err != nil:
				return "", describeInterruption(err, limited.Context().Err() != nil)
			case was.Status == to:
				unchanged++
			default:
				changed = append(changed, place)
			}
		}
		kept := v.PostFormValue("kept")
		v.Outcome = web.Outcome{Message: describeChanges(int64(len(changed)), to), Rows: strings.Join(places, " ") + " " + kept}
		if unchanged > 0 {
			v.Outcome.Message += " " + words.Count(unchanged, "alarm") + " had already been " + statusVerbs[to] + "."
		}
		if skipped > 0 {
			v.Outcome.Message += " " + words.Count(skipped, "alarm") + " had already been cleared or deleted."
		}
		if to == "ACKNOWLEDGED" && len(changed) > 0 {
			v.Outcome.Undo = v.UndoBy("reopenticked", "ticked", strings.Join(changed, " "), "kept", kept)
		}
		return "", nil
	}
}

func describeChanges(alarms int64, to string) string {
	return words.Count(alarms, "alarm") + human.OneOrMany(alarms, " has", " have") + " been " + statusVerbs[to] + "."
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

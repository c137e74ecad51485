package alarms

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// setAlarmStatus returns the form action that sets the status of one alarm. It never reopens an alarm that has
// been cleared since the page was loaded.
func setAlarmStatus(to string) web.FormAction {
	return func(v *web.Visit) (string, error) {
		path := alarmPath(v.PostFormValue("id"))
		var current fleetview.Alarm
		err := v.Get(path, nil, &current)
		switch {
		case web.IsNotFound(err):
			return "", &web.Error{
				Status: http.StatusNotFound, Message: "The alarm has been deleted, or you no longer have access to it.",
			}
		case err != nil:
			return "", err
		case current.Status == "CLEARED" && to != "CLEARED":
			return "", &web.Error{
				Status: http.StatusConflict, Message: "The alarm has been cleared since the page was loaded. It stays cleared.",
			}
		}
		return "", v.Do(http.MethodPut, path, map[string]string{"status": to}, nil)
	}
}

func alarmPath(id string) string { return platform.AlarmsPath + "/" + url.PathEscape(id) }

// acknowledgeAlarmsOfDevice acknowledges the known alarms of the page's device.
func acknowledgeAlarmsOfDevice(v *web.Visit) (string, error) {
	selection := url.Values{"source": {v.PathValue("id")}, "status": {"ACTIVE"}}
	return "", parseKnownAlarms(v).setStatus(v, selection, "ACKNOWLEDGED")
}

// setStatusOfMatchingAlarms returns the action that changes the known alarms that match the page's filter.
func setStatusOfMatchingAlarms(to string) web.FormAction {
	return func(v *web.Visit) (string, error) {
		choice, err := parseAlarmFilter(v.URL.Query())
		if err != nil {
			return "", err
		}
		known := parseKnownAlarms(v)
		if err := known.checkMembers(v, choice.Group); err != nil {
			return "", err
		}
		if err := known.setStatus(v, choice.ChangeQuery(to), to); err != nil {
			return "", err
		}
		err = known.checkMembers(v, choice.Group)
		if err != nil { // the members have changed, or cannot be read
			v.Warnings = append(v.Warnings, "A device may have joined the list while this action was running. "+
				"If so, its alarms may have been "+strings.ToLower(to)+" too.")
		}
		return choice.Address(""), nil
	}
}

// confirmClearAlarms counts the known alarms that match the filter, and asks before it clears them.
func confirmClearAlarms(v *web.Visit) (web.View, error) {
	choice, err := parseAlarmFilter(v.URL.Query())
	if err != nil {
		return web.View{}, err
	}
	known := parseKnownAlarms(v)
	n, err := known.count(v, choice.APIQuery())
	if err != nil {
		return web.View{}, err
	}
	uncounted, err := known.describeUncounted(v, choice.APIQuery(), "CLEARED")
	if err != nil {
		return web.View{}, err
	}
	c := web.Confirmation{
		Question: "Clear " + words.Count(n, "alarm") + "?", Button: "Clear " + words.Count(n, "alarm"), Count: n,
		Effect: "The cleared alarms move to the alarm history of their devices. " +
			"Alarms that were raised, or whose severity or status changed, after you opened the list stay open. " +
			"So do alarms on its other pages that have been repeated or edited.",
		Back: web.Link{Name: "Alarms", Address: choice.Address("")},
		Command: web.CurlCommand(v, http.MethodPut, choice.ChangePath("CLEARED"),
			map[string]any{"status": "CLEARED"}),
	}
	if uncounted != "" {
		c.Warnings = append(c.Warnings, "This includes "+uncounted+". Cancel to see the current list.")
	}
	listed, _ := strconv.ParseInt(v.FormValue("listed"), 10, 64) // 0 if the page was opened without a list
	if n < listed {
		c.Warnings = append(c.Warnings, "The list had "+words.Count(listed, "alarm")+". The others have changed since it "+
			"was loaded, for example by becoming more severe, and this action leaves them as they are.")
	}
	if err := known.checkMembers(v, choice.Group); err != nil {
		c.Obstacle = web.AsError(err).Message
	} else if n == 0 {
		c.Obstacle = "All the alarms that you saw have been changed, or have left the list."
	}
	if c.Obstacle != "" {
		c.Question = "Clear alarms"
	}
	return web.ConfirmationView(v, access.DataWrite, "alarms", c)
}

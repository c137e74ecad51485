package alarms

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// "Acknowledge all" and "Clear all" send one request with the list's filter. It is limited to the alarms that have not
// changed since the list was loaded, so it spares an alarm that has been raised or has become critical unseen.

// formatAsOf returns the value of the field "asOf", which tells when a list was loaded.
func formatAsOf(loaded time.Time) string { return loaded.UTC().Format(time.RFC3339Nano) }

// unchangedAlarms narrows an API query to the alarms that have not changed since the list was loaded. If a confirmation
// page was opened without a list, the time of that page applies.
func unchangedAlarms(v *web.Visit, selection url.Values) url.Values {
	q := maps.Clone(selection)
	q.Set("lastUpdatedTo", cmp.Or(v.FormValue("asOf"), v.PostFormValue("before"), formatAsOf(v.Clock.Now)))
	return q
}

func countAlarms(v *web.Visit, selection url.Values) (n int64, err error) {
	err = v.Get(platform.AlarmsPath+"/count", selection, &n)
	return n, err
}

// setStatusOfUnchangedAlarms changes the selected alarms that have not changed since the list was loaded, and tells the
// user how many selected alarms remain.
func setStatusOfUnchangedAlarms(v *web.Visit, selection url.Values, to string) error {
	limited, cancel := web.WithTimeout(v, web.PageTimeout*2/3) // leave time to render the page
	defer cancel()
	path := web.WithQuery(platform.AlarmsPath, unchangedAlarms(v, selection))
	chosen, err := countAlarms(limited, unchangedAlarms(v, selection))
	if err != nil {
		return err
	}
	err = limited.Do(http.MethodPut, path, platform.AlarmChangeJSON{Status: to}, nil)
	var remaining int64
	if err == nil {
		remaining, err = countAlarms(limited, selection)
	}
	if err != nil {
		return describeInterruption(err, limited.Context().Err() != nil)
	}
	v.Outcome.Message = describeChanges(chosen, to)
	if remaining > 0 {
		v.Warnings = append(v.Warnings, words.Count(remaining, "alarm")+human.OneOrMany(remaining, " was", " were")+
			" not "+strings.ToLower(to)+", because "+human.OneOrMany(remaining, "it was", "they were")+
			" raised, repeated or changed after the list was loaded.")
	}
	return nil
}

func acknowledgeAlarmsOfDevice(v *web.Visit) (string, error) {
	selection := url.Values{"source": {v.PathValue("id")}, "status": {"ACTIVE"}}
	return "", setStatusOfUnchangedAlarms(v, selection, "ACKNOWLEDGED")
}

// setStatusOfMatchingAlarms returns the action that changes the alarms that match the page's filter.
func setStatusOfMatchingAlarms(to string) web.FormAction {
	return func(v *web.Visit) (string, error) {
		choice, err := parseAlarmFilter(v.URL.Query())
		if err != nil {
			return "", err
		}
		return choice.Address(""), setStatusOfUnchangedAlarms(v, choice.ChangeQuery(to), to)
	}
}

// confirmClearAlarms names the filter and the number of alarms, and asks before it clears them.
func confirmClearAlarms(v *web.Visit) (web.View, error) {
	choice, err := parseAlarmFilter(v.URL.Query())
	if err != nil {
		return web.View{}, err
	}
	n, err := countAlarms(v, unchangedAlarms(v, choice.APIQuery()))
	if err != nil {
		return web.View{}, err
	}
	c := web.Confirmation{
		Question: "Clear " + words.Count(n, "alarm") + "?", Button: "Clear " + words.Count(n, "alarm"), Count: n,
		Effect: "This moves " + describeSelection(v, choice) + " to the alarm history of their devices. " +
			"Alarms that were raised, repeated or changed after you opened the list stay open.",
		Back:    web.Link{Name: "Alarms", Address: choice.Address("")},
		Command: web.CurlCommand(v, http.MethodPut, choice.ChangePath("CLEARED"), platform.AlarmChangeJSON{Status: "CLEARED"}),
	}
	if n == 0 {
		c.Question = "Clear alarms"
		c.Obstacle = "All the alarms that you saw have been changed, or have left the list."
	}
	return web.ConfirmationView(v, access.DataWrite, "alarms", c)
}

// describeSelection returns a phrase such as "all new critical alarms in the group “North”".
func describeSelection(v *web.Visit, choice fleetview.AlarmFilter) string {
	status := strings.Replace(cmp.Or(choice.Status, "open"), "ACTIVE", "new", 1)
	text := "all " + strings.ToLower(strings.TrimSpace(status+" "+choice.Severity)) + " alarms"
	if choice.Type != "" {
		text += " of the type “" + fleetview.AlarmTypeName(choice.Type) + "”"
	}
	if choice.Group != "" {
		tree, _ := web.LoadGroups(v, "") // a group that cannot be read is shown by its ID
		text += " in the group “" + web.GroupText(tree, choice.Group) + "”"
	}
	if choice.Search != "" {
		text += " whose devices match “" + choice.Search + "”"
	}
	return text
}

// describeInterruption replaces a server error, which a page would present with the words "Nothing was changed".
func describeInterruption(err error, isTimeout bool) error {
	cause := web.AsError(err)
	reason := cause.Message
	switch {
	case isTimeout, cause.Status == http.StatusServiceUnavailable, cause.Status == http.StatusGatewayTimeout:
		reason = "There were too many alarms for one request, or a part of the cluster did not respond."
	case cause.Status < http.StatusInternalServerError:
		return err
	}
	return web.NewError(http.StatusAccepted,
		"Some or all of the alarms may not have been changed. Check them, and try again. "+reason)
}

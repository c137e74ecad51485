package schedules

import (
	"cmp"
	"encoding/json"
	"net/http"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/service/schedules"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// selectionInput returns the field that selects the devices of d. It shows the schedule's group as a filter.
func selectionInput(v *web.Visit, d *schedules.Definition) web.Input {
	filter := d.Filter
	if d.Group != "" {
		filter = fleetview.NameGroups(v, web.GroupFilter(d.Group))
	}
	return web.Input{Name: "filter", Field: "group", Label: "Devices", Type: "selection", Value: filter, Hint: "Choose a group or other terms. * stands for all devices."}
}

// addDevices counts the devices that a run would select now.
func (p *preview) addDevices(v *web.Visit, filter string, includesUnknown bool) {
	if strings.TrimSpace(filter) == "" {
		p.Devices = "No devices are chosen yet."
		return
	}
	var found api.Found
	query := web.NonEmptyQuery("q", filter, "pageSize", "1", "strict", "true", "includeUnknown", strconv.FormatBool(includesUnknown))
	err := v.Get(platform.DevicesPath, query, &found)
	if err != nil {
		p.Devices = web.AsError(err).Message
		return
	}
	count := words.Count(found.Count.Total, "device")
	if !found.Count.Exact {
		count = "at least " + count
	}
	p.Devices = "A run would now go to " + count + "."
	p.DevicesPage = web.DevicesURL(filter)
}

// showNew begins with the devices that the URL's parameter q selects.
func showNew(v *web.Visit) (web.View, error) {
	if err := v.User.Must(schedules.ChangePermissions); err != nil {
		return web.View{}, err
	}
	d := schedules.Definition{
		Command: "read /3/0/9", Filter: fleetview.NameGroups(v, v.URL.Query().Get("q")),
		Cron: "30 2 * * *", TimeZone: web.ZoneOf(v.Clock).String(), MaxDelay: defaultDelay,
	}
	return web.View{Template: "new-schedule", Title: "Add a schedule", Section: section, Data: newDefinitionForm(v, &d, true)}, nil
}

// postedDefinition returns the API request for the fields of a definitionForm. It leaves out the devices unless the user has
// changed them, so that a schedule for a group stays one.
func postedDefinition(v *web.Visit) (schedules.Change, error) {
	cron, err := postedCron(v)
	posted := func(name string) *string { return new(v.FormText(name)) }
	c := schedules.Change{
		Command: new(cmp.Or(v.FormText("what"), web.ShellText(v))), Cron: &cron,
		TimeZone: posted("timeZone"), MaxDelay: posted("maxDelay"), ExpiresAfter: posted("expiresAfter"), Spacing: posted("spacing"),
		IncludeUnknown: new(fleetview.IncludesUnknown(v)),
	}
	if v.FormText("filter") == "" {
		return c, web.InvalidField("filter", "Choose the devices, or enter * for all of them.")
	}
	if web.IsEdited(v, "filter") {
		c.Filter = posted("filter")
	}
	return c, err
}

func add(v *web.Visit) (web.APIChange, error) {
	body, err := postedDefinition(v)
	body.Name = v.FormText("name")
	if err != nil {
		return web.APIChange{}, err
	}
	return showingHazards(v, web.APIChange{Method: http.MethodPost, Path: schedules.Path, Body: body, Next: pageOf(body.Name)})
}

func change(v *web.Visit) (web.APIChange, error) {
	body, err := postedDefinition(v)
	if err != nil {
		return web.APIChange{}, err
	}
	return showingHazards(v, web.APIChange{Method: http.MethodPut, Path: schedules.Address(v.PathValue("schedule")), Body: body})
}

// showingHazards asks before a request sends hazardous commands to other devices, or other hazardous commands. The plan of any
// other request, such as a change of the times, has no summary.
func showingHazards(v *web.Visit, c web.APIChange) (web.APIChange, error) {
	if web.HazardWarning(v, view.UnknownHazard) == "" {
		return c, nil
	}
	return c, c.RequireSummaryShown(v)
}

func runNow(v *web.Visit) (web.APIChange, error) {
	name := v.PathValue("schedule")
	return web.APIChange{Method: http.MethodPost, Path: schedules.RunsAddress(name), Next: pageOf(name)}, nil
}

func remove(v *web.Visit) (web.APIChange, error) {
	return web.APIChange{Method: http.MethodDelete, Path: schedules.Address(v.PathValue("schedule")), Next: web.Root + "schedules"}, nil
}

func settingPaused(name string, isPaused bool) *web.APIChange {
	return &web.APIChange{Method: http.MethodPut, Path: schedules.Address(name), Body: schedules.Change{Paused: &isPaused}, Next: pageOf(name)}
}

// pause offers an undo that does the same as the button Resume.
func pause(v *web.Visit) (web.APIChange, error) {
	c := settingPaused(v.PathValue("schedule"), true)
	c.OnAnswer = func(answer []byte) (string, error) {
		var paused schedules.Schedule
		err := json.Unmarshal(answer, &paused)
		v.Outcome.Undo = v.UndoBy("resume", "confirmed-effect", resumeToken(v, &paused))
		return c.Next, err
	}
	return *c, nil
}

// resumeToken returns the token with which a form resumes the schedule as it is now, or "" if resuming must ask.
func resumeToken(v *web.Visit, s *schedules.Schedule) string {
	if !s.Paused || view.HazardWarnings(s.Command, view.UnknownHazard) != nil {
		return ""
	}
	plan, err := settingPaused(s.Name, false).Preview(v)
	if err != nil { // the request itself reports the reason
		return ""
	}
	return plan.Token
}

// resume asks first, unless the form accepts the schedule as it is now.
func resume(v *web.Visit) (web.APIChange, error) {
	c := settingPaused(v.PathValue("schedule"), false)
	return *c, c.RequireSummaryShown(v)
}

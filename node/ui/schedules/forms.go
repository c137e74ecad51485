package schedules

import (
	"net/http"
	"slices"
	"strings"

	"dormouse/node/service/schedules"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/view"
)

// definitionInputs returns the fields of the form that edits d.
func definitionInputs(v *web.Visit, d *schedules.Definition) (inputs []web.Input, err error) {
	group := d.Group
	if group != "" {
		tree, err := web.LoadGroups(v, "")
		if err != nil {
			return nil, err
		}
		group = web.GroupText(tree, group)
	}
	return []web.Input{
		{Name: "text", Field: "command", Label: "Commands", Type: "textarea", Value: d.Command, Required: true, Hint: "One on each line, such as read /3/0/9."},
		{Name: "group", Label: "Group", Type: "group", Value: group, Together: "devices", Hint: "Its subgroups are included."},
		{Name: "filter", Label: "Or a search filter", Value: d.Filter, Together: "devices", Hint: "Such as group:North type:water, or * for all devices."},
		fleetview.IncludeUnknownField(d.IncludeUnknown),
		{Name: "cron", Label: "Cron expression", Value: d.Cron, Required: true,
			Hint: "Minute, hour, day of the month, month and day of the week. 30 2 * * * means 02:30 on every day."},
		{Name: "timeZone", Label: "Time zone", Value: d.TimeZone, Hint: "Such as Europe/Berlin."},
		{Name: "maxDelay", Label: "Latest start", Value: d.MaxDelay, Hint: "How late a run may start after an outage, such as 1h."},
		{Name: "expiresAfter", Label: "Commands expire after", Value: d.ExpiresAfter,
			Hint: "Such as 4h. If it is empty, they expire when the next run is due."},
		{Name: "spacing", Label: "Delay between devices", Value: d.Spacing, Hint: "Such as 500ms. If it is empty, the delay is 1ms."},
	}, nil
}

func showNew(v *web.Visit) (web.View, error) {
	if err := v.User.Must(schedules.ChangePermissions); err != nil {
		return web.View{}, err
	}
	d := schedules.Definition{TimeZone: "UTC", MaxDelay: "1h"}
	if zone := v.Clock.Zone; zone != nil && strings.Contains(zone.String(), "/") {
		d.TimeZone = zone.String()
	}
	inputs, err := definitionInputs(v, &d)
	name := web.Input{Name: "name", Label: "Name", Required: true, Hint: "Letters, digits, dots, hyphens and underscores."}
	form := web.NewChangeForm(v, "save", "Add the schedule", "main", slices.Insert(inputs, 0, name)...)
	return web.View{Template: "new-schedule", Title: "Add a schedule", Section: section, Data: form}, err
}

// postedDefinition returns the API request for the fields of definitionInputs.
func postedDefinition(v *web.Visit) (schedules.Change, error) {
	groups, err := web.ChosenGroups(v, "", "group")
	posted := func(name string) *string { return new(v.FormText(name)) }
	return schedules.Change{
		Command: new(web.ShellText(v)), Group: new(strings.Join(groups, ",")), Filter: posted("filter"), Cron: posted("cron"),
		TimeZone: posted("timeZone"), MaxDelay: posted("maxDelay"), ExpiresAfter: posted("expiresAfter"), Spacing: posted("spacing"),
		IncludeUnknown: new(fleetview.IncludesUnknown(v)),
	}, err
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

func pause(v *web.Visit) (web.APIChange, error) {
	return *settingPaused(v.PathValue("schedule"), true), nil
}

// resume asks first, unless the form accepts the schedule as it is now.
func resume(v *web.Visit) (web.APIChange, error) {
	c := settingPaused(v.PathValue("schedule"), false)
	return *c, c.RequireSummaryShown(v)
}

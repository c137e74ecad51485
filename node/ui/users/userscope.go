package users

import (
	"slices"
	"strings"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/web"
	"dormouse/node/view/groupedit"
)

// loadGroups reads the device groups of the tenant whose users the page manages.
func loadGroups(v *web.Visit) (groupedit.Tree, error) {
	by := *v.User
	if v.Can(access.PlatformAdmin) { // nobody else may act in another tenant
		by.Tenant = usersTenant(v)
	}
	return groupedit.Load(api.As(v.Context(), &by), v.API())
}

// nameGroups fills in the field GroupPaths of the users who are limited to device groups. A group is named by its
// ID if its path would not identify it, or if the groups cannot be read.
func nameGroups(v *web.Visit, users []user) {
	if !slices.ContainsFunc(users, func(u user) bool { return len(u.DeviceGroups) > 0 }) {
		return
	}
	tree, _ := loadGroups(v)
	names := map[string]string{}
	for i := range users {
		for _, id := range users[i].DeviceGroups {
			if names[id] == "" {
				names[id] = id
				group, _ := tree.ByID(id)
				if found, err := tree.Find(group.Path); err == nil && found.ID == id {
					names[id] = group.Path
				}
			}
			users[i].GroupPaths = append(users[i].GroupPaths, names[id])
		}
		slices.Sort(users[i].GroupPaths)
	}
}

// Limit says to which device groups the user is limited. It returns "" for a user who sees the whole tenant.
func (u user) Limit() string {
	switch {
	case u.DeviceGroups == nil:
		return ""
	case len(u.DeviceGroups) == 0:
		return "Limited to no group, and sees no device"
	}
	return "Limited to " + strings.Join(u.GroupPaths, ", ")
}

// The values of the form field "devices".
const (
	allDevices   = "all"
	chosenGroups = "groups"
)

// scopeInputs returns the form fields that limit a user to device groups, with the user's current values.
func scopeInputs(v *web.Visit, u *user) []web.Input {
	devices := allDevices
	if u.DeviceGroups != nil {
		devices = chosenGroups
	}
	return []web.Input{
		{Name: "devices", Label: "Devices", Type: "radio", Value: devices, Options: []web.InputOption{
			{Value: allDevices, Label: "All devices", Hint: "Sees the whole tenant"},
			{Value: chosenGroups, Label: "Only some groups", Hint: "For readers and operators. Includes the subgroups"},
		}},
		{
			Name: "deviceGroups", Label: "Device groups", Type: "textarea", Value: strings.Join(u.GroupPaths, "\n"),
			Hint: "For “Only some groups”: one group per line, by its path (such as North/Harbour), its name or its ID.",
		},
		web.HiddenInput("devicesBefore", devices+" "+strings.Join(u.GroupPaths, " ")),
	}
}

// addScope adds the field deviceGroups to the body of a request if the posted form changes the user's limit. An
// unchanged form leaves it out, so that it cannot undo what another administrator has changed in the meantime.
func addScope(v *web.Visit, body map[string]any) error {
	var typed []string
	for line := range strings.Lines(v.PostFormValue("deviceGroups")) {
		line = strings.TrimSpace(line)
		if line != "" {
			typed = append(typed, line)
		}
	}
	devices := v.FormText("devices")
	before := v.FormText("devicesBefore")
	switch {
	case strings.TrimSpace(devices+" "+strings.Join(typed, " ")) == before:
		return nil
	case devices == allDevices && len(typed) > 0 && before == allDevices:
		return web.InvalidInput("You have entered device groups, but chosen “All devices”. Choose “Only some groups”, or remove the groups.")
	case devices == allDevices:
		body["deviceGroups"] = nil
		return nil
	}
	tree, err := loadGroups(v)
	if err != nil {
		return err
	}
	groups := []string{}
	for _, name := range typed {
		group, err := tree.Find(name)
		if err != nil {
			return web.InvalidInput("%s", web.AsError(err).Message)
		}
		groups = append(groups, group.ID)
	}
	body["deviceGroups"] = groups
	return nil
}

package users

import (
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/ui/web"
)

// nameGroups fills in the field GroupPaths of the users who are limited to device groups. A group is named by its
// ID if its path would not identify it, or if the groups cannot be read.
func nameGroups(v *web.Visit, users []user) {
	if !slices.ContainsFunc(users, func(u user) bool { return len(u.DeviceGroups) > 0 }) {
		return
	}
	tree, _ := web.LoadGroups(v, usersTenant(v))
	names := map[string]string{}
	for i := range users {
		for _, id := range users[i].DeviceGroups {
			if names[id] == "" {
				names[id] = web.GroupText(tree, id)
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
		{Name: "devices", Label: "Devices", Type: "radio", Value: devices, Together: "scope", Options: []web.InputOption{
			{Value: allDevices, Label: "All devices", Hint: "Sees the whole tenant"},
			{Value: chosenGroups, Label: "Only some groups", Hint: "For readers and operators. Includes the subgroups"},
		}},
		{
			Name: "deviceGroups", Label: "Device groups", Type: "groups", Within: usersTenant(v), Together: "scope",
			Value: strings.Join(u.GroupPaths, "\n"),
			Hint:  "For “Only some groups”: one group per line, by its path (such as North/Harbour), its name or its ID.",
		},
	}
}

// addScope sets the device groups of a request if the posted form changes the user's limit.
func addScope(v *web.Visit, change *platform.UserChange) (err error) {
	switch {
	case !v.PostForm.Has("devices") || !web.IsEdited(v, "devices"):
	case v.FormText("devices") == chosenGroups:
		change.DeviceGroups = new([]string)
		*change.DeviceGroups, err = web.ChosenGroups(v, usersTenant(v), "deviceGroups")
	case v.FormText("deviceGroups") != "" && !isLimitedUser(v):
		err = web.InvalidField("deviceGroups", "You have entered device groups, but chosen “All devices”. Choose “Only some groups”, or remove the groups.")
	case v.PathValue("user") != "":
		change.DeviceGroups = new([]string) // a nil list ends the limit
	}
	return err
}

// isLimitedUser reports whether the page is that of a user who is limited to device groups.
func isLimitedUser(v *web.Visit) bool {
	var stored platform.User
	return v.PathValue("user") != "" && v.Get(userPath(v), nil, &stored) == nil && stored.DeviceGroups != nil
}

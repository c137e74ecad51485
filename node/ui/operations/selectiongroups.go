package operations

import (
	"net/http"
	"net/url"
	"strings"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/groups"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/view/groupedit"
)

func joinGroupRequest(device, group string) web.APIChange {
	r := groupedit.Assign(group, device)
	return web.APIChange{Method: r.Method, Path: r.Path, Body: r.Body}
}

func leaveGroupRequest(device, group string) web.APIChange {
	r := groupedit.Unassign(group, device)
	return web.APIChange{Method: r.Method, Path: r.Path}
}

// groupInputs returns the field in which a change of the given kind asks for a group, if it needs one.
func groupInputs(v *web.Visit, kind string) []web.Input {
	in := web.Input{
		Name: "group", Label: "Name of the group", Type: "group", Field: "path", Required: true,
		Hint: "If several groups have the name, enter a path such as North/Harbour. ",
	}
	switch kind {
	case "group":
		in.Hint += "The group is created if it does not exist."
	case "ungroup":
		in.Value = groupOfFilter(v)
	default:
		return nil
	}
	return []web.Input{in}
}

// groupOfFilter returns the path or the name of the group that the device list was showing, or "".
func groupOfFilter(v *web.Visit) string {
	search, _ := search.Parse(v.URL.Query().Get("q")) // reading the selection has reported an invalid filter
	id := fleetview.SelectedGroupID(search)
	if id == "" {
		return fleetview.SelectedGroup(search)
	}
	var table groups.Table
	query := url.Values{"parent": {id}, "withCounts": {"false"}, "pageSize": {"1"}}
	if err := v.Get(groups.TablePath, query, &table); err != nil {
		return "" // the user can still enter the group
	}
	return table.Parent.Path
}

// groupChange is the result of adding devices to a group or of removing them from it.
type groupChange struct {
	fleetview.GroupLink
	Removed bool
}

// showGroupChange returns the page that confirms a change of groups, if the URL is the one that findGroupOfForm has
// returned.
func showGroupChange(v *web.Visit) (view web.View, isDone bool) {
	q := v.URL.Query()
	view = web.View{Template: "added-to-group", Title: "Added to a group", Section: "devices"}
	name := q.Get("added")
	if q.Has("removed") {
		name = q.Get("removed")
		view.Title = "Removed from a group"
	}
	change := groupChange{fleetview.NewGroupLink(name), q.Has("removed")}
	if q.Has("id") {
		change.GroupLink = fleetview.LinkToGroup(q.Get("id"), name)
	}
	view.Data = change
	return view, name != ""
}

// findGroupOfForm returns the ID of the group that the posted form names, and the URL of the page that confirms the
// change. If devices are being added, it creates a missing group.
func findGroupOfForm(v *web.Visit, kind string) (id, confirmation string, err error) {
	name := v.FormText("group")
	adds := kind == "group"
	if name == "" || adds && strings.Contains(name, "*") {
		return "", "", web.InvalidField("group", "Enter a group name. The name must not contain an asterisk (*).")
	}
	tree, err := groupedit.Load(v.Context(), v.API())
	if err == nil {
		var group groups.Location
		group, err = tree.Lookup(v.Context(), v.API(), name)
		if err == nil {
			id = group.ID
			name = group.Path
		} else if adds && web.IsNotFound(err) {
			id, err = createGroup(v, name)
		}
	}
	parameter := "removed"
	if adds {
		parameter = "added"
	}
	return id, web.WithQuery(web.Root+"bulk/change", url.Values{parameter: {name}, "id": {id}}), err
}

// createGroup creates the group with the given path and returns its ID. If the user has asked for the command
// instead, it returns a placeholder.
func createGroup(v *web.Visit, path string) (id string, err error) {
	create := web.APIChange{Method: http.MethodPost, Path: groups.TablePath, Body: api.NewDeviceGroup{Path: path}}
	if web.WantsCommand(v) {
		v.Command = create.Curl(v) + "\n"
		return "ID_OF_THE_NEW_GROUP", nil
	}
	var made groups.Location
	err = v.Do(create.Method, create.Path, create.Body, &made)
	return made.ID, err
}

// previewGroupChange returns the server's warnings about the devices that rules and reports would lose.
func previewGroupChange(v *web.Visit, kind, group string, devices []string) []string {
	request := groupedit.Assign
	if kind == "ungroup" {
		request = groupedit.Unassign
	}
	var requests []groupedit.Request
	for _, device := range devices {
		requests = append(requests, request(group, device))
	}
	return groupedit.Preview(v.Context(), v.API(), requests...)
}

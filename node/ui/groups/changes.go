package groups

import (
	"encoding/json"
	"net/http"
	"strings"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/groups"
	"dormouse/node/ui/web"
	"dormouse/node/view/groupedit"
)

// removesGroups holds the permissions that the removal of a group needs. Deleting any managed object needs DeviceAdmin.
const removesGroups = access.InventoryWrite | access.DeviceAdmin

// loadGroup reads all groups without their counts, and finds the one that the page's URL names.
func loadGroup(v *web.Visit) (all groupedit.Tree, group groups.Location, err error) {
	id, err := groupID(v)
	if err == nil {
		all, err = groupedit.Load(v.Context(), v.API())
	}
	if err == nil {
		group, err = all.ByID(id)
	}
	return all, group, err
}

// plan translates a posted form into the requests that change a group.
type plan func(v *web.Visit, all groupedit.Tree, group groups.Location) ([]groupedit.Request, error)

// changeGroup returns the action that sends the requests of a plan.
func changeGroup(build plan) web.FormAction {
	return func(v *web.Visit) (string, error) {
		all, group, err := loadGroup(v)
		if err != nil {
			return "", err
		}
		requests, err := build(v, all, group)
		if err != nil {
			return "", err
		}
		return web.GroupURL(group.ID), send(v, requests...)
	}
}

// send sends requests, or shows them as curl commands if the user has asked for that.
func send(v *web.Visit, requests ...groupedit.Request) error {
	if web.WantsCommand(v) {
		v.Command = curlCommands(v, requests)
		return web.ErrShowFormAgain
	}
	v.Warnings = groupedit.Preview(v.Context(), v.API(), requests...)
	return groupedit.Send(v.Context(), v.API(), requests...)
}

func curlCommands(v *web.Visit, requests []groupedit.Request) string {
	var lines []string
	for _, r := range requests {
		lines = append(lines, (&web.APIChange{Method: r.Method, Path: r.Path, Body: r.Body}).Curl(v))
	}
	return strings.Join(lines, "\n")
}

// creation returns the request that creates a group, after which the browser opens the group's page.
func creation(group api.NewDeviceGroup) web.APIChange {
	return web.APIChange{
		Method: http.MethodPost, Path: groups.TablePath, Body: group,
		OnAnswer: func(answer []byte) (string, error) {
			var made groups.Location
			err := json.Unmarshal(answer, &made)
			return web.GroupURL(made.ID), err
		},
	}
}

func addGroup(v *web.Visit) (web.APIChange, error) {
	return creation(api.NewDeviceGroup{Path: v.FormText("path")}), nil
}

// addSubgroup names the parent by its ID, because other clients can create two groups with the same path.
func addSubgroup(v *web.Visit) (web.APIChange, error) {
	parent, err := groupID(v)
	return creation(api.NewDeviceGroup{Path: v.FormText("name"), Parent: parent}), err
}

func renameGroup(v *web.Visit, all groupedit.Tree, group groups.Location) ([]groupedit.Request, error) {
	return all.Rename(group, v.FormText("name"))
}

// movePage has the form that moves a group.
type movePage struct {
	Group web.Link
	Form  *web.ChangeForm
}

// showMoveForm offers the top of the tree, and every group except the group itself and its subgroups.
func showMoveForm(v *web.Visit) (web.View, error) {
	if err := v.User.Must(access.InventoryWrite); err != nil {
		return web.View{}, err
	}
	all, group, err := loadGroup(v)
	if err != nil {
		return web.View{}, err
	}
	parent := web.Input{
		Name: "parent", Label: "New parent group", Type: "select", Value: all.Parents(group.ID)[0],
		Options: []web.InputOption{{Label: "None (top level)"}},
	}
	excluded := all.WithSubgroups(group.ID)
	for _, row := range all {
		if !excluded[row.ID] {
			parent.Options = append(parent.Options, web.InputOption{Value: row.ID, Label: row.Path})
		}
	}
	p := movePage{
		Group: web.Link{Name: group.Path, Address: web.GroupURL(group.ID)},
		Form:  web.NewEditForm(v, "move", "Move group", "main", parent),
	}
	return web.View{Template: "group-move", Title: "Move " + group.Name, Section: "groups", Data: p}, nil
}

func moveGroup(v *web.Visit, all groupedit.Tree, group groups.Location) (_ []groupedit.Request, err error) {
	var parent groups.Location
	if id := v.FormText("parent"); id != "" {
		if parent, err = all.ByID(id); err != nil {
			return nil, err
		}
	}
	return all.Move(group, parent)
}

// planRemoval returns the group that the page's URL names, and the requests that remove it.
func planRemoval(v *web.Visit) (group groups.Location, requests []groupedit.Request, err error) {
	if err := v.User.Must(removesGroups); err != nil {
		return group, nil, err
	}
	all, group, err := loadGroup(v)
	if err == nil {
		requests, err = all.Remove(group)
	}
	return group, requests, err
}

func confirmRemoval(v *web.Visit) (web.View, error) {
	group, requests, err := planRemoval(v)
	if err != nil {
		return web.View{}, err
	}
	deletion := requests[len(requests)-1]
	plan := web.PreviewPlan(v, deletion.Method, deletion.Path)
	kept := "Its devices are kept"
	if plan != nil && len(plan.Paragraphs) == 0 {
		kept = "Its devices and their data are kept"
	}
	return web.ConfirmationView(v, removesGroups, "groups", web.Confirmation{
		Question: "Remove the group " + group.Path + "?", Button: "Remove group", Plan: plan,
		Effect: kept + ", and its subgroups move to the top level. Users who are limited " +
			"to this group or to a group above it lose access to them.",
		Back:     web.Link{Name: group.Path, Address: web.GroupURL(group.ID)},
		Command:  curlCommands(v, requests),
		Warnings: groupedit.Preview(v.Context(), v.API(), requests...),
	})
}

func removeGroup(v *web.Visit) (string, error) {
	group, requests, err := planRemoval(v)
	if err != nil {
		return "", err
	}
	limited, cancel := web.WithTimeout(v, web.PageTimeout*2/3) // leave time to render the page
	defer cancel()
	err = groupedit.Send(limited.Context(), limited.API(), requests...)
	if err != nil && limited.Context().Err() != nil {
		err = web.NewError(http.StatusAccepted,
			"Only some of the devices were taken out of the group, because there are too many for one "+
				"request. Press the button again to continue.")
	}
	v.Outcome.Message = "The group " + group.Path + " has been deleted."
	return web.Root + "groups", err
}

package operations

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"dormouse/actors/access"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/ui/internal/kit/desiredstate"
	"dormouse/node/ui/internal/kit/devicepage"
	"dormouse/node/ui/internal/kit/devicesearch"
	"dormouse/node/ui/internal/kit/deviceselection"
	"dormouse/node/ui/internal/kit/forms"
	"dormouse/node/ui/internal/kit/pageurl"
	"dormouse/node/ui/internal/kit/web"
	"dormouse/node/ui/words"
)

// selectionChange is a change of selected devices that needs no operation, such as a suspension.
type selectionChange struct {
	kind, tab string
	sentence  string // the heading, with %s for the number of devices
	effect    string
	style     string // style of the button
	needs     access.Permissions
	request   func(device, group string) forms.APIChange
}

var selectionChanges = []selectionChange{
	{
		"group", "Add to a group", "Add %s to a group", "The devices also stay in their current groups.", "main",
		access.InventoryWrite, joinGroupRequest,
	},
	{
		"suspend", "Suspend", "Suspend %s", "The devices are rejected until you resume them. Their data is kept. " +
			"End devices are skipped, because only their gateway can be suspended.", "red", access.DeviceAdmin,
		suspensionRequest(true),
	},
	{
		"resume", "Resume", "Resume %s", "Suspended devices are allowed to connect again.", "main", access.DeviceAdmin,
		suspensionRequest(false),
	},
	{
		"delete", "Delete", "Delete %s",
		"This deletes the devices with their history and keys. Deleting a gateway also deletes its end devices. " +
			"This cannot be undone.", "red", access.DeviceAdmin,
		func(device, _ string) forms.APIChange {
			return forms.APIChange{Method: http.MethodDelete, Path: platform.ObjectsPath + "/" + device}
		},
	},
}

func joinGroupRequest(device, group string) forms.APIChange {
	path := platform.ObjectsPath + "/" + group + "/childAssets"
	return forms.APIChange{
		Method: http.MethodPost, Path: path, Body: map[string]any{"managedObject": map[string]string{"id": device}},
	}
}

func suspensionRequest(on bool) func(device, _ string) forms.APIChange {
	return func(device, _ string) forms.APIChange {
		return forms.APIChange{
			Method: http.MethodPut,
			Path:   platform.DeviceAddress(device, "suspension"),
			Body:   map[string]any{"suspended": on},
		}
	}
}

// chosenChange returns the change that the URL names, or else the first.
func chosenChange(v *web.Visit) *selectionChange {
	at := slices.IndexFunc(selectionChanges, func(c selectionChange) bool {
		return c.kind == v.URL.Query().Get("kind")
	})
	return &selectionChanges[max(at, 0)]
}

// selectionTabs returns a tab for each action that the user may apply to the selected devices.
func selectionTabs(v *web.Visit, here string) (list []web.Tab) {
	params := v.URL.Query()
	add := func(page, kind, name string, needs access.Permissions) {
		params.Set("kind", kind)
		if v.Can(needs) {
			list = append(list, web.Tab{
				Name: name, Address: web.Root + page + "?" + params.Encode(), Here: kind == here,
			})
		}
	}
	add("bulk/new", "command", "Command", access.OperationCreate)
	add("bulk/new", "firmware", "Firmware", access.OperationCreate)
	add("devices/keep", "keep", "Set and keep", desiredstate.KeepPermissions)
	for _, c := range selectionChanges {
		add("bulk/change", c.kind, c.tab, c.needs)
	}
	return list
}

// showSelectionChange shows the form for a change. It puts the IDs into the form, so that exactly
// the counted devices are changed.
func showSelectionChange(v *web.Visit) (web.View, error) {
	c := chosenChange(v)
	if err := v.User.Must(c.needs); err != nil {
		return web.View{}, err
	}
	// Show a confirmation instead of redirecting to the group's list, which may not show the devices yet.
	if group := v.URL.Query().Get("added"); group != "" {
		return web.View{
			Template: "added-to-group",
			Title:    "Added to a group",
			Section:  "devices",
			Data:     devicesearch.NewGroupLink(group),
		}, nil
	}
	p := &bulkFormPage{Effect: c.effect, Tabs: selectionTabs(v, c.kind), MaxDevices: deviceselection.MaxSelectedDevices}
	if err := p.Read(v, deviceselection.MaxSelectedDevices); err != nil {
		return web.View{}, err
	}
	if p.Count <= deviceselection.MaxSelectedDevices {
		p.Count = int64(len(p.IDs))
	}
	p.Sentence = fmt.Sprintf(c.sentence, words.Count(p.Count, "device"))
	inputs := []forms.Input{forms.HiddenInput("devices", strings.Join(p.IDs, " "))}
	if c.kind == "group" {
		inputs = append(inputs, forms.Input{
			Name:     "group",
			Label:    "Name of the group",
			Required: true,
			Hint:     "The group is created if it does not exist.",
		})
	}
	if p.Count > 0 && p.Count <= deviceselection.MaxSelectedDevices && len(p.Missing) == 0 {
		p.Form = forms.NewChangeForm(v, "change", p.Sentence, c.style,
			append(inputs, forms.ConfirmInputs(p.Count, "")...)...)
	}
	return web.View{Template: "bulk-new", Title: p.Sentence, Section: "devices", Data: p}, nil
}

// changeSelection applies the change to each device of the form. It stops at the first failure, and
// the form can safely be sent again.
func changeSelection(v *web.Visit) (next string, err error) {
	c, devices := chosenChange(v), strings.Fields(v.FormText("devices"))
	isInvalidID := func(id string) bool { _, err := ids.ParseObject(id); return err != nil }
	if len(devices) > deviceselection.MaxSelectedDevices || slices.ContainsFunc(devices, isInvalidID) {
		return "", web.InvalidInput(
			"The selection is not valid: it must consist of at most %d device IDs.",
			deviceselection.MaxSelectedDevices)
	}
	if err := forms.CheckTypedCount(v); err != nil {
		return "", err
	}
	group, next := "", pageurl.Devices(v.URL.Query().Get("q"))
	if c.kind == "group" {
		group, err = findOrCreateGroup(v, v.FormText("group"))
		if err != nil {
			return "", err
		}
		next = web.Root + "bulk/change?added=" + url.QueryEscape(v.FormText("group"))
	}
	if c.kind == "suspend" {
		devices = slices.DeleteFunc(devices, func(id string) bool { return devicepage.IsEndDevice(v, id) })
	}
	requests := make([]forms.APIChange, len(devices))
	for i, device := range devices {
		requests[i] = c.request(device, group)
	}
	if !forms.WantsCommand(v) {
		return next, sendAll(v, requests)
	}
	for _, r := range requests {
		v.Command += r.Curl(v) + "\n"
	}
	return "", web.ErrShowFormAgain
}

// sendAll sends the requests, 16 at a time, until one fails. Deleting a device that no longer exists does not
// count as a failure.
func sendAll(v *web.Visit, requests []forms.APIChange) error {
	var done atomic.Int64
	running, ctx := errgroup.WithContext(v.Context())
	running.SetLimit(16)
	for _, r := range requests {
		running.Go(func() error {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if _, err := r.Send(v, ""); err != nil && (r.Method != http.MethodDelete || !web.IsNotFound(err)) {
				return err
			}
			done.Add(1)
			return nil
		})
	}
	if err := running.Wait(); err != nil {
		const text = "The change stopped after %d of %d devices. %s You can submit the form again."
		return &web.Error{
			Status:  http.StatusConflict,
			Message: fmt.Sprintf(text, done.Load(), len(requests), web.AsError(err).Message),
		}
	}
	return nil
}

// findOrCreateGroup returns the ID of the group with that name, and creates the group if there is
// none.
func findOrCreateGroup(v *web.Visit, name string) (id string, err error) {
	if name == "" || strings.Contains(name, "*") {
		return "", web.InvalidInput("Enter a group name. The name must not contain an asterisk (*).")
	}
	query := devicesearch.IsGroupQuery + " and name eq '" + strings.ReplaceAll(name, "'", "''") + "'"
	switch list, err := devicesearch.QueryGroups(v, query); {
	case err != nil:
		return "", err
	case len(list) > 1:
		return "", web.InvalidInput("%d groups are named “%s”. Rename one of them first.", len(list), name)
	case len(list) == 1:
		return list[0].ID, nil
	}
	create := forms.APIChange{
		Method: http.MethodPost,
		Path:   platform.ObjectsPath,
		Body:   map[string]any{"name": name, "type": "c8y_DeviceGroup", "c8y_IsDeviceGroup": struct{}{}},
	}
	if forms.WantsCommand(v) {
		v.Command = create.Curl(v) + "\n"
		return "ID_OF_THE_NEW_GROUP", nil
	}
	var made struct{ ID string }
	err = v.Do(create.Method, create.Path, create.Body, &made)
	return made.ID, err
}

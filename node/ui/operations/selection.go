package operations

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// selectionChange is a change of selected devices that needs no operation, such as a suspension.
type selectionChange struct {
	kind, tab string
	sentence  string // the heading, with %s for the number of devices
	effect    string
	style     string // style of the button
	needs     access.Permissions
	request   func(device, group string) web.APIChange
}

var selectionChanges = []selectionChange{
	{
		"group", "Add to a group", "Add %s to a group", "The devices also stay in their current groups.", "main",
		access.InventoryWrite, joinGroupRequest,
	},
	{
		"ungroup", "Remove from group", "Remove %s from a group",
		"The devices stay in their other groups. A device that is in a subgroup stays there, and still counts " +
			"towards the group.", "main", access.InventoryWrite, leaveGroupRequest,
	},
	{
		"suspend", "Suspend", "Suspend %s", "The devices are rejected until you resume them. Their data is kept. " +
			"End devices are skipped, because only their gateway can be suspended.", "red", access.DeviceAdmin,
		suspensionRequest(true),
	},
	{
		"resume", "Resume", "Resume %s", "Suspended devices are allowed to connect again. Replaced devices are skipped.",
		"main", access.DeviceAdmin,
		suspensionRequest(false),
	},
	{
		"delete", "Delete", "Delete %s",
		"This deletes the devices with their history and keys. Deleting a gateway also deletes its end devices. " +
			"This cannot be undone.", "red", access.DeviceAdmin,
		func(device, _ string) web.APIChange {
			return web.APIChange{Method: http.MethodDelete, Path: platform.ObjectsPath + "/" + device}
		},
	},
}

func suspensionRequest(on bool) func(device, _ string) web.APIChange {
	return func(device, _ string) web.APIChange {
		return web.APIChange{
			Method: http.MethodPut,
			Path:   platform.DeviceAddress(device, "suspension"),
			Body:   platform.Suspension{Suspended: on},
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
	add("devices/keep", "keep", "Set and keep", campaignview.KeepPermissions)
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
	if view, isDone := showGroupChange(v); isDone {
		return view, nil
	}
	p := &bulkFormPage{Effect: c.effect, Tabs: selectionTabs(v, c.kind), MaxDevices: deviceview.MaxSelectedDevices}
	if err := p.Read(v, deviceview.MaxSelectedDevices); err != nil {
		return web.View{}, err
	}
	if p.Count <= deviceview.MaxSelectedDevices {
		p.Count = int64(len(p.IDs))
	}
	p.Sentence = fmt.Sprintf(c.sentence, words.Count(p.Count, "device"))
	inputs := []web.Input{web.HiddenInput("devices", strings.Join(p.IDs, " "))}
	inputs = append(inputs, groupInputs(v, c.kind)...)
	if p.Count > 0 && p.Count <= deviceview.MaxSelectedDevices && len(p.Missing) == 0 {
		p.Form = web.NewChangeForm(v, "change", p.Sentence, c.style,
			append(inputs, web.ConfirmInputs(p.Count, "")...)...)
	}
	return web.View{Template: "bulk-new", Title: p.Sentence, Section: "devices", Data: p}, nil
}

// changeSelection applies the change to each device of the form. It stops at the first failure, and
// the form can safely be sent again.
func changeSelection(v *web.Visit) (next string, err error) {
	c := chosenChange(v)
	devices := strings.Fields(v.FormText("devices"))
	isInvalidID := func(id string) bool { _, err := ids.ParseObject(id); return err != nil }
	if len(devices) > deviceview.MaxSelectedDevices || slices.ContainsFunc(devices, isInvalidID) {
		return "", web.InvalidInput(
			"The selection is not valid: it must consist of at most %d device IDs.",
			deviceview.MaxSelectedDevices)
	}
	if err := web.CheckTypedCount(v, ""); err != nil {
		return "", err
	}
	if !web.WantsCommand(v) {
		if err := deviceview.ConfirmSelection(v); err != nil {
			return "", err
		}
	}
	group := ""
	next = web.DevicesURL(v.URL.Query().Get("q"))
	if c.kind == "group" || c.kind == "ungroup" {
		if group, next, err = findGroupOfForm(v, c.kind); err != nil {
			return "", err
		}
	}
	if c.kind == "suspend" {
		devices = slices.DeleteFunc(devices, func(id string) bool { return deviceview.IsEndDevice(v, id) })
	}
	if c.kind == "resume" {
		loaded, err := deviceview.LoadDevices(v, devices)
		if err != nil {
			return "", err
		}
		devices = slices.DeleteFunc(devices, func(id string) bool { return loaded[id] != nil && loaded[id].IsReplaced() })
	}
	requests := make([]web.APIChange, len(devices))
	for i, device := range devices {
		requests[i] = c.request(device, group)
	}
	if !web.WantsCommand(v) {
		if group != "" {
			v.Warnings = previewGroupChange(v, c.kind, group, devices)
		}
		return next, sendAll(v, requests)
	}
	for _, r := range requests {
		v.Command += r.Curl(v) + "\n"
	}
	return "", web.ErrShowFormAgain
}

// sendAll sends the requests, 16 at a time, until one fails. Deleting a device that no longer exists, or
// removing a device from a group that it is not in, does not count as a failure.
func sendAll(v *web.Visit, requests []web.APIChange) error {
	var done atomic.Int64
	var harmful harmfulRequests
	running, ctx := errgroup.WithContext(v.Context())
	running.SetLimit(16)
	for _, r := range requests {
		running.Go(func() error {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if _, err := r.Send(v, ""); err != nil && (r.Method != http.MethodDelete || !web.IsNotFound(err)) {
				return harmful.collect(err)
			}
			done.Add(1)
			return nil
		})
	}
	if err := running.Wait(); err != nil {
		const text = "The change stopped after %d of %d devices. %s You can submit the form again."
		return web.NewError(http.StatusConflict, fmt.Sprintf(text, done.Load(), len(requests), web.AsError(err).Message))
	}
	return harmful.asError(len(requests))
}

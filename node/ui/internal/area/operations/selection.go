package ui

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"dormouse/actors/access"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/ui/words"
)

func init() {
	pages["bulk/change"] = page{show: showSelectionChange, actions: map[string]formAction{"change": changeSelection}}
}

// maxSelectedDevices limits the devices that one form changes. The form sends a request for each,
// so that each gets an entry in the audit log.
const maxSelectedDevices = 500

// selectionChange is a change of selected devices that needs no operation, such as a suspension.
type selectionChange struct {
	kind, tab string
	sentence  string // the heading, with %s for the number of devices
	effect    string
	style     string // style of the button
	needs     access.Permissions
	request   func(device, group string) apiChange
}

var selectionChanges = []selectionChange{
	{"group", "Add to a group", "Add %s to a group", "The devices also stay in their current groups.", "main", access.InventoryWrite, joinGroupRequest},
	{"suspend", "Suspend", "Suspend %s", "The devices are rejected until you resume them. Their data is kept. " +
		"End devices are skipped, because only their gateway can be suspended.", "red", access.DeviceAdmin, suspensionRequest(true)},
	{"resume", "Resume", "Resume %s", "Suspended devices are allowed to connect again.", "main", access.DeviceAdmin, suspensionRequest(false)},
	{"delete", "Delete", "Delete %s", "This deletes the devices with their history and keys. Deleting a gateway also deletes its end devices. This cannot be undone.", "red", access.DeviceAdmin,
		func(device, _ string) apiChange {
			return apiChange{method: http.MethodDelete, path: platform.ObjectsPath + "/" + device}
		}},
}

func joinGroupRequest(device, group string) apiChange {
	path := platform.ObjectsPath + "/" + group + "/childAssets"
	return apiChange{method: http.MethodPost, path: path, body: map[string]any{"managedObject": map[string]string{"id": device}}}
}

func suspensionRequest(on bool) func(device, _ string) apiChange {
	return func(device, _ string) apiChange {
		return apiChange{method: http.MethodPut, path: platform.DeviceAddress(device, "suspension"), body: map[string]any{"suspended": on}}
	}
}

// chosenChange returns the change that the URL names, or else the first.
func chosenChange(v *visit) *selectionChange {
	at := slices.IndexFunc(selectionChanges, func(c selectionChange) bool { return c.kind == v.URL.Query().Get("kind") })
	return &selectionChanges[max(at, 0)]
}

// selectionTabs returns a tab for each action that the user may apply to the selected devices.
func selectionTabs(v *visit, here string) (list []tab) {
	params := v.URL.Query()
	add := func(page, kind, name string, needs access.Permissions) {
		params.Set("kind", kind)
		if v.can(needs) {
			list = append(list, tab{Name: name, Address: Root + page + "?" + params.Encode(), Here: kind == here})
		}
	}
	add("bulk/new", "command", "Command", access.OperationCreate)
	add("bulk/new", "firmware", "Firmware", access.OperationCreate)
	add("devices/keep", "keep", "Set and keep", keepPermissions)
	for _, c := range selectionChanges {
		add("bulk/change", c.kind, c.tab, c.needs)
	}
	return list
}

// showSelectionChange shows the form for a change. It puts the IDs into the form, so that exactly
// the counted devices are changed.
func showSelectionChange(v *visit) (view, error) {
	c := chosenChange(v)
	if err := v.user.Must(c.needs); err != nil {
		return view{}, err
	}
	if group := v.URL.Query().Get("added"); group != "" { // no redirect to the group's list, which may not show the devices yet
		return view{template: "added-to-group", title: "Added to a group", section: "devices", data: newGroupLink(group)}, nil
	}
	p := &bulkFormPage{Effect: c.effect, Tabs: selectionTabs(v, c.kind), MaxDevices: maxSelectedDevices}
	if err := p.readSelection(v, maxSelectedDevices); err != nil {
		return view{}, err
	}
	if p.count <= maxSelectedDevices {
		p.count = int64(len(p.ids))
	}
	p.Sentence = fmt.Sprintf(c.sentence, words.Count(p.count, "device"))
	inputs := []input{hiddenInput("devices", strings.Join(p.ids, " "))}
	if c.kind == "group" {
		inputs = append(inputs, input{Name: "group", Label: "Name of the group", Required: true, Hint: "The group is created if it does not exist."})
	}
	if p.count > 0 && p.count <= maxSelectedDevices && len(p.Missing) == 0 {
		p.Form = v.newChangeForm("change", p.Sentence, c.style, append(inputs, confirmInputs(p.count, "")...)...)
	}
	return view{template: "bulk-new", title: p.Sentence, section: "devices", data: p}, nil
}

// changeSelection applies the change to each device of the form. It stops at the first failure, and
// the form can safely be sent again.
func changeSelection(v *visit) (next string, err error) {
	c, devices := chosenChange(v), strings.Fields(v.formText("devices"))
	isNoID := func(id string) bool { _, err := ids.ParseObject(id); return err != nil }
	if len(devices) > maxSelectedDevices || slices.ContainsFunc(devices, isNoID) {
		return "", invalidInput("The selection is not valid: it must consist of at most %d device IDs.", maxSelectedDevices)
	}
	if err := checkTypedCount(v); err != nil {
		return "", err
	}
	group, next := "", devicesAddress(v.URL.Query().Get("q"))
	if c.kind == "group" {
		if group, err = v.findOrCreateGroup(v.formText("group")); err != nil {
			return "", err
		}
		next = Root + "bulk/change?added=" + url.QueryEscape(v.formText("group"))
	}
	if c.kind == "suspend" {
		devices = slices.DeleteFunc(devices, v.isEndDevice)
	}
	requests := make([]apiChange, len(devices))
	for i, device := range devices {
		requests[i] = c.request(device, group)
	}
	if !v.wantsCommand() {
		return next, v.sendAll(requests)
	}
	for _, r := range requests {
		v.command += r.curl(v) + "\n"
	}
	return "", errShowFormAgain
}

// sendAll sends the requests, 16 at a time, until one fails. Deleting a device that is already gone
// is no failure.
func (v *visit) sendAll(requests []apiChange) error {
	var done atomic.Int64
	running, ctx := errgroup.WithContext(v.Context())
	running.SetLimit(16)
	for _, r := range requests {
		running.Go(func() error {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if _, err := r.send(v, ""); err != nil && (r.method != http.MethodDelete || !isNotFound(err)) {
				return err
			}
			done.Add(1)
			return nil
		})
	}
	if err := running.Wait(); err != nil {
		const text = "The change stopped after %d of %d devices. %s You can submit the form again."
		return &pageError{Status: http.StatusConflict, Message: fmt.Sprintf(text, done.Load(), len(requests), asPageError(err).Message)}
	}
	return nil
}

// findOrCreateGroup returns the ID of the group with that name, and creates the group if there is
// none.
func (v *visit) findOrCreateGroup(name string) (id string, err error) {
	if name == "" || strings.Contains(name, "*") {
		return "", invalidInput("Enter a group name. The name must not contain an asterisk (*).")
	}
	switch list, err := v.queryGroups(isGroupQuery + " and name eq '" + strings.ReplaceAll(name, "'", "''") + "'"); {
	case err != nil:
		return "", err
	case len(list) > 1:
		return "", invalidInput("%d groups are named “%s”. Rename one of them first.", len(list), name)
	case len(list) == 1:
		return list[0].ID, nil
	}
	create := apiChange{method: http.MethodPost, path: platform.ObjectsPath, body: map[string]any{"name": name, "type": "c8y_DeviceGroup", "c8y_IsDeviceGroup": struct{}{}}}
	if v.wantsCommand() {
		v.command = create.curl(v) + "\n"
		return "ID_OF_THE_NEW_GROUP", nil
	}
	var made struct{ ID string }
	err = v.do(create.method, create.path, create.body, &made)
	return made.ID, err
}

// confirmInputs returns the fields that checkTypedCount and checkStart read. The user must type the
// number of devices if it is large, or if there is a warning about hazardous commands.
func confirmInputs(count int64, warning string) []input {
	list := []input{hiddenInput("count", strconv.FormatInt(count, 10))}
	if count >= minCountToConfirm || warning != "" {
		hint := strings.TrimSpace(warning + " Type " + words.Number(count) + " to confirm.")
		list = append(list, input{Name: "confirm", Label: "Number of devices", Type: "number", Required: true, Hint: hint})
	}
	return list
}

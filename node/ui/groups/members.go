package groups

import (
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/node/service/groups"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/view/groupedit"
)

// namedDevice is a device that the user has entered in a form.
type namedDevice struct{ id, typed string }

// readDevices finds the devices in the form's field "devices", each once. It returns an error if any line names no
// device, so that a typing error changes nothing.
func readDevices(v *web.Visit) (devices []namedDevice, err error) {
	var lines []string
	for line := range strings.Lines(v.PostFormValue("devices")) {
		line = strings.TrimSpace(line)
		if line != "" {
			lines = append(lines, line)
		}
	}
	if len(lines) == 0 || len(lines) > deviceview.MaxSelectedDevices {
		return nil, web.InvalidInput("Enter 1 to %d devices, one on each line. To assign more devices, import a file "+
			"with the column PATH.", deviceview.MaxSelectedDevices)
	}
	found := groupedit.FindDevices(v.Context(), v.API(), lines)
	for _, line := range lines {
		id := found[line].ID
		if id == "" {
			id, err = findDevice(v, line)
		}
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(devices, func(d namedDevice) bool { return d.id == id }) {
			devices = append(devices, namedDevice{id, line})
		}
	}
	return devices, nil
}

// findDevice returns the ID of the device that has the given endpoint name or ID.
func findDevice(v *web.Visit, text string) (string, error) {
	if id, err := fleetview.IDByEndpoint(v, text); id != "" || err != nil {
		return id, err
	}
	if id, err := ids.ParseObject(text); err == nil {
		if _, err := deviceview.LoadDevice(v, id.String()); !web.IsNotFound(err) {
			return id.String(), err
		}
	}
	return "", web.InvalidInput("Nothing was changed, because no device has the endpoint name or ID “%.100s”. "+
		"Enter one device on each line.", text)
}

func assignDevices(v *web.Visit, _ groupedit.Tree, group groups.Location) (list []groupedit.Request, err error) {
	devices, err := readDevices(v)
	for _, d := range devices {
		list = append(list, groupedit.Assign(group.ID, d.id))
	}
	return list, err
}

// unassignDevices skips a device that is not in the group, so that the form can be sent again after a failure. It
// rejects a device that is only in a subgroup, because that device would stay in the group's lists.
func unassignDevices(v *web.Visit, all groupedit.Tree, group groups.Location) ([]groupedit.Request, error) {
	devices, err := readDevices(v)
	if err != nil {
		return nil, err
	}
	var deviceIDs []string
	for _, d := range devices {
		deviceIDs = append(deviceIDs, d.id)
	}
	memberships, err := all.ReadMemberships(v.Context(), v.API(), group.ID, deviceIDs)
	if err != nil {
		return nil, err
	}
	var list []groupedit.Request
	for _, d := range devices {
		switch m := memberships[d.id]; {
		case m.Direct:
			list = append(list, groupedit.Unassign(group.ID, d.id))
		case m.Subgroup != "":
			return nil, web.InvalidInput("Nothing was changed, because %s is assigned to the subgroup %s. "+
				"Unassign the device on the page of that subgroup.", d.typed, m.Subgroup)
		}
	}
	return list, nil
}

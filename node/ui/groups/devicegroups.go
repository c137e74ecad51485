package groups

import (
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
	"dormouse/node/view/groupedit"
)

// deviceGroupsPage lists the groups to which a device is assigned.
type deviceGroupsPage struct {
	Top    *deviceview.Header
	Groups []assignedGroup
	Join   *web.ChangeForm // nil if the user cannot change groups
}

type assignedGroup struct{ ID, Path, Address string }

func showDeviceGroups(v *web.Visit, top *deviceview.Header) (web.View, error) {
	all, err := web.LoadGroups(v, "")
	if err != nil {
		return web.View{}, err
	}
	p := deviceGroupsPage{Top: top}
	for _, parent := range top.Device.AssetParents.References {
		group, err := all.ByID(parent.Object.ID)
		if err == nil { // other parents are not groups, or are hidden from the user
			p.Groups = append(p.Groups, assignedGroup{group.ID, group.Path, web.GroupURL(group.ID)})
		}
	}
	if canChangeGroups(v) {
		p.Join = web.NewChangeForm(v, "join", "Add to the group", "main", web.Input{
			Name: "group", Label: "Group", Type: "group", Required: true, Hint: "The device stays in its other groups.",
		})
	}
	return web.View{Template: "device-groups", Title: "Groups, " + top.Device.Name, Section: "devices", Data: p}, nil
}

func joinGroup(v *web.Visit) (string, error) {
	chosen, err := web.ChosenGroups(v, "", "group")
	if err != nil {
		return "", err
	}
	if len(chosen) != 1 {
		return "", web.InvalidField("group", "Choose one group.")
	}
	return "", changeMembership(v, chosen[0], groupedit.Assign, "added to")
}

func leaveGroup(v *web.Visit) (string, error) {
	return "", changeMembership(v, v.FormText("groupId"), groupedit.Unassign, "taken out of")
}

// changeMembership sends a request about a group and the device that the page's URL names.
func changeMembership(v *web.Visit, groupID string, request func(group, member string) groupedit.Request, done string) error {
	device, err := deviceview.LoadDevice(v, v.PathValue("id"))
	if err != nil {
		return err
	}
	all, err := web.LoadGroups(v, "")
	if err != nil {
		return err
	}
	group, err := all.ByID(groupID)
	if err != nil {
		return err
	}
	v.Outcome.Message = "The device has been " + done + " the group " + group.Path + "."
	return send(v, request(group.ID, device.ID))
}

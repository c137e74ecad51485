package browser

import (
	"fmt"
	"net/http"
	"path"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
	"dormouse/node/service/groups"
)

// assignToGroup adds devices to the group with a path, which it creates if necessary. It returns the group's ID.
func (n *node) assignToGroup(t *testing.T, groupPath string, devices ...string) string {
	t.Helper()
	group := n.store(t, http.MethodPost, groups.TablePath, fields{"path": groupPath})
	for _, id := range devices {
		n.store(t, http.MethodPost, platform.ObjectsPath+"/"+group+"/childAssets", fields{"managedObject": fields{"id": id}})
	}
	return group
}

// groupVariants puts a device of the town into a group, and returns the pages of the group above that one.
func groupVariants(t *testing.T, n *node, device string) map[string]string {
	n.assignToGroup(t, "North/Harbour/Fish market", path.Base(device))
	group := n.assignToGroup(t, "North/Harbour")
	page := "/ui/groups/" + group
	return map[string]string{
		"group": page, "group-move": page + "/move", "group-remove": page + "/remove",
		"group-alarms": "/ui/alarms?group=" + group, "group-devices": "/ui/devices?q=groupid:" + group,
	}
}

// addDistricts adds the districts North and South with a few meters. Each district has a leak at an address in a
// Mill Lane. It returns the ID of North.
func (n *node) addDistricts(t *testing.T) (north string) {
	for i, m := range []struct{ group, address, alarm string }{
		{"North", "Church Street 1", ""},
		{"North/Harbour", "Harbour Road 12", ""},
		{"North/Harbour", "Mill Lane 3", "Leak of 40 l/h"},
		{"North/Old town", "Market 7", ""},
		{"South", "Mill Lane 30", "Leak in the south"},
	} {
		id := path.Base(n.page(t, n.device(t, fmt.Sprint("water-", i))))
		n.assignToGroup(t, m.group, id)
		n.store(t, http.MethodPut, platform.ObjectsPath+"/"+id, fields{"dormouse_Attributes": fields{"address": m.address}})
		if m.alarm != "" {
			n.store(t, http.MethodPost, platform.AlarmsPath, fields{
				"source": fields{"id": id}, "type": "leak", "severity": "MAJOR", "text": m.alarm, "time": time.Now(),
			})
		}
	}
	n.assignToGroup(t, "North/Old town", n.absentDevice(t, "water-new"))
	north = n.assignToGroup(t, "North")
	n.waitForCount(t, "alarm:major groupid:"+north, 1)
	return north
}

// On a phone, a technician signs in, sees the state of one district, finds a meter by its address, and acknowledges
// its leak alarm.
func TestTechnicianOnAPhone(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	north := n.addDistricts(t)
	n.store(t, http.MethodPost, "/user/management/users", fields{
		"userName": "ann", "password": apptest.AdminPassword, "accessRoles": []string{"operator"},
		"deviceGroups": []string{north},
	})
	w := open(t, n, phone)
	w.signIn("ann", apptest.AdminPassword)
	w.see("Old town")
	w.see("1 Major")
	w.lacks("South")
	w.lacks("Add group")
	w.inspect("technician-groups")
	w.resize(phone)

	w.press("North")
	w.see("5 devices. 1 open alarm.")
	w.lacks("Rename")
	w.inspect("technician-district")
	w.resize(phone)

	w.fill("Find a device", "mill lane")
	w.see("Mill Lane 3")
	w.lacks("Mill Lane 30")
	w.until("the suggested meter",
		`[...document.querySelectorAll("#hits a")].find(a => a.innerText.includes("Mill Lane 3")).click(), true`)
	w.until("the meter's page", `document.querySelector("h1").innerText.includes("water-2")`)
	w.until("its tab of alarms", `document.querySelector('main .tabs a[href$="/alarms"]').click(), true`)
	w.see("Leak of 40 l/h")
	w.press("Acknowledge")
	w.see("Mark as new")
	w.inspect("technician-alarm")

	var acknowledged struct{ Alarms []struct{ Text string } }
	n.readJSON(t, platform.AlarmsPath+"?status=ACKNOWLEDGED", &acknowledged)
	if len(acknowledged.Alarms) != 1 || acknowledged.Alarms[0].Text != "Leak of 40 l/h" {
		t.Errorf("the acknowledged alarms are %+v", acknowledged.Alarms)
	}
}

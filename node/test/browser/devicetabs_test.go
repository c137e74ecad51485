package browser

import (
	"net/http"
	"path"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

func TestTabsOfADeviceFitAndLeadToAllPages(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	page := n.page(t, n.device(t, "meter"))
	n.store(t, http.MethodPut, platform.ObjectsPath+"/"+path.Base(page), fields{
		"c8y_Position": fields{"lat": 54, "lng": 10}, "dormouse_Attributes": fields{"address": "Mill Lane 7"},
	})
	w := open(t, n, laptop)
	w.signIn("admin", apptest.AdminPassword)

	// An optional page appears at least while it is open, so these visits show every page that a device can have.
	var reached []string
	for _, part := range []string{"/end-devices", "/timeline", "/shell", "/location", "/desired"} {
		w.visit(page + part)
		w.until("seven tabs on one line, below a low header", `(tabs => tabs.length === 7 && tabs.every(b => b.top === tabs[0].top && b.top < 150 && b.right < innerWidth))(
			[...document.querySelectorAll(".tabs[aria-label=Device] a")].map(a => a.getBoundingClientRect()))`)
		reached = append(reached, ask[[]string](w, `[...document.querySelectorAll(".tabs[aria-label=Device] a, .pages a")].map(a => a.pathname)`)...)
	}
	w.picture("device-laptop")
	const parts = "end-devices measurements alarms timeline events messages traffic operations shell firmware attributes groups location settings compare desired"
	for part := range strings.FieldsSeq(parts) {
		if !slices.Contains(reached, page+"/"+part) {
			t.Errorf("no tab leads to the page %s", part)
		}
	}

	// The device joins a group, whose page then lists it and offers actions for it.
	group := n.assignToGroup(t, "North/Harbour")
	w.press("Change the groups")
	w.see("The device is in no group.")
	w.fill("Group", "North/Harbour")
	w.press("Add to the group")
	w.see("The device has been added to the group North/Harbour.")
	w.picture("device-groups")
	n.waitForCount(t, "groupid:"+group, 1)
	w.press("North/Harbour")
	w.within("members", "meter")
	w.picture("group-with-devices")
	w.until("four actions for the group", `[...document.querySelectorAll("nav.actions a")].filter(a => new URL(a.href).searchParams.get("q") === "groupid:`+group+`")
		.map(a => a.innerText).join() === "Run a command,Schedule,Update firmware,Keys"`)
	w.visit(page + "/groups")
	w.press("Take out…")
	w.press("Take out of North/Harbour")
	w.see("The device is in no group.")

	n.store(t, http.MethodPost, "/user/management/users", fields{"userName": "rita", "password": goodPassword, "accessRoles": []string{"reader"}})
	r := readerAs(t, n, "rita", goodPassword)
	for address, unwanted := range map[string]string{"/ui/groups/" + group: "Actions for the devices", page + "/groups": "Add to the group"} {
		if strings.Contains(r.text(t, address), unwanted) {
			t.Errorf("%s offers a reader %q", address, unwanted)
		}
	}
}

package browser

import (
	"context"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"dormouse/bench/device"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

// From a gateway to an end device and back, and on to the deletion of both.
func TestGatewayAndItsEndDevices(t *testing.T) {
	t.Parallel()
	axe, err := os.ReadFile("node_modules/axe-core/axe.min.js")
	if err != nil {
		missing(t, "axe-core is not installed (npm ci in node/test/browser): %v", err)
	}
	n := start(t, acceptUnknown)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	shoot := func(name string) {
		if dir := os.Getenv("SHOTS"); dir != "" {
			page := ask[string](w, "location.pathname + location.search")
			w.shoot(page, filepath.Join(dir, "gateway-"+name))
			w.resize(desktop)
			w.visit(page)
		}
	}
	plain := n.page(t, n.device(t, "lamp"))
	w.visit(plain)
	w.lacks("End devices")
	w.visit(plain + "/end-devices")
	w.see("No end devices yet")
	shoot("empty")

	fleet := device.FleetOptions{Address: n.coap.String(), Name: "hall", Grace: time.Millisecond}
	fleet.EndDevices, fleet.Send = 52, device.Report{Paths: []lwm2m.Path{lwm2m.NewPath(3303, 0, 5700)}, Every: 2 * time.Second}
	done := make(chan error)
	running, cancel := context.WithCancel(t.Context())
	go func() { done <- device.RunFleet(running, fleet, io.Discard) }()
	stop := sync.OnceFunc(func() { cancel(); <-done })
	t.Cleanup(stop)
	var found struct{ ManagedObject struct{ ID string } }
	if err := apptest.Eventually(func() error {
		_, err := n.Expect(http.StatusOK, http.MethodGet, platform.ExternalIDAddress(platform.Serial, "hall/urn:dev:hall:51"), "")
		return err
	}); err != nil {
		t.Fatal(err)
	}
	n.readJSON(t, platform.ExternalIDAddress(platform.Serial, "hall"), &found)
	id := found.ManagedObject.ID
	gateway := "/ui/devices/" + id
	n.store(t, http.MethodPost, platform.ObjectsPath+"/"+id+"/childDevices", fields{"managedObject": fields{"id": path.Base(plain)}})

	w.visit(gateway)
	w.press("End devices")
	w.see("52 end devices")
	w.see("/3303/0/5700")
	w.lacks("lamp")
	w.until("a page of rows", `document.querySelectorAll("#end-devices tbody tr").length == 50`)
	n.carryOut(t, gateway, "delete /25/1")
	w.see("Left")
	shoot("list")
	w.look(gateway+"/end-devices", string(axe))
	w.resize(desktop)
	w.press("Next 50")
	w.until("the other rows", `document.querySelectorAll("#end-devices tbody tr").length == 2`)
	w.press("Filter them in the device list")
	w.see("52 devices")
	shoot("devices")

	w.visit(gateway + "/end-devices")
	w.press("urn:dev:hall:1")
	w.see("This end device has left its gateway")
	shoot("left")
	w.press("hall")
	w.press("urn:dev:hall:0")
	w.see("behind the gateway hall")
	w.until("nothing that only a gateway can do", `!/Firmware|Messages|Suspend|Several at once/.test(document.querySelector(".dev-head").textContent + document.querySelector("nav.tabs[aria-label=Device]").textContent + document.querySelector(".obj-head").textContent)`)
	shoot("end-device")
	endDevice := ask[string](w, "location.pathname")
	w.visit(endDevice + "/settings")
	w.see("Changes take effect immediately.")
	w.lacks("Bootstrap")
	w.lacks("Add the device")
	shoot("settings")
	w.visit(endDevice + "/delete")
	w.see("If its gateway still lists it, it will reappear as a new device.")

	w.visit(gateway + "/delete")
	w.see("This also deletes 52 devices")
	shoot("delete")

	w.visit("/ui/bulk/change?kind=suspend&q=hall")
	w.see("That also silences 52 end devices")
	w.see("selects not only the device with that endpoint name")
	w.press("Suspend 1 device")
	w.see("Suspended 1 device.")
	w.visit(endDevice)
	w.see("Its gateway is suspended")
	stop() // it would register again
	w.visit("/ui/bulk/change?kind=remove&q=hall")
	w.see("Deleting a gateway also deletes its end devices.")
	shoot("delete-all")
	w.see("selects not only the device with that endpoint name")
	w.press("Delete 53 devices")
	w.awaitGone("Deleting a gateway also deletes its end devices.")
	if _, err := n.Expect(http.StatusNotFound, http.MethodGet, platform.ObjectsPath+"/"+path.Base(endDevice), ""); err != nil {
		t.Error(err)
	}
}

package browser

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

// TestRegisteringADevice: somebody fills the form in, is told what is wrong while he does, and
// sees the device come without touching anything.
func TestRegisteringADevice(t *testing.T) {
	t.Parallel()
	n := start(t)
	if _, err := n.Expect(http.StatusCreated, http.MethodPost, platform.RegistrationsPath, `{"endpointId":"meter-1","name":"Old meter","securityMode":"NO_SEC"}`); err != nil {
		t.Fatal(err)
	}
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/devices/new")
	w.fill("Endpoint name", "meter-1")
	w.see("Already used by Old meter")
	w.fill("Endpoint name", "meter-2")
	w.see("Available")
	w.fill("Key", "000")
	w.see("3 digits, but the number must be even, because each byte takes two hex digits.")
	w.press("Generate")
	w.see("Copy the key now")
	w.lacks("3 digits")
	w.press("Add device")
	w.see("The device was not added. Correct 1 field and try again.")
	w.expected("422")
	w.until("the field that is wrong", `document.activeElement.id === "lwm2mPskId"`)
	ask[bool](w, `document.querySelector("[value=NO_SEC]").click(), true`)
	w.until("no field for a key", `!document.getElementById("lwm2mPskKey").checkVisibility()`)
	w.see("coap://" + n.coap.String())
	ask[bool](w, `(() => { const b = [...document.querySelectorAll("button[value=register]")].find(b => b.checkVisibility()); b.click(); return true })()`)
	w.see("Waiting for its first check-in")
	n.device(t, "meter-2")
	w.until("the device that came", `/Awake|Always on/.test(document.querySelector("main").innerText)`)
}

// The key that is offered for copying is the one in the form, also if another field is changed
// while the node makes it.
func TestKeyIsMadeWhileAFieldChanges(t *testing.T) {
	t.Parallel()
	w := open(t, start(t), desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/devices/new")
	const field = `document.getElementById("lwm2mPskKey")`
	for i, steps := range []string{"make(); change()", "change(); make()", "make(); make(); change()"} {
		name := fmt.Sprint("meter-", i)
		w.until("the form", field)
		before := ask[string](w, field+".value")
		ask[bool](w, `(() => {
			const button = document.querySelector("#f-lwm2mPskKey button"), name = document.getElementById("endpointId");
			const make = () => button.click();
			const change = () => { name.value = `+quoted(name)+`; name.dispatchEvent(new Event("change", {bubbles: true})) };
			`+steps+`;
			return true;
		})()`)
		w.until("a new key", field+".value !== "+quoted(before))
		key, offered := ask[string](w, field+".value"), ask[string](w, `document.getElementById("slip").innerText`)
		if !strings.Contains(offered, key) || !strings.Contains(offered, name) {
			t.Errorf("the form has %s with the key %s, but the page offers:\n%s", name, key, offered)
		}
	}
}

// TestWhoKnocked: a device that nobody registered is seen on the first page, and let in from there.
func TestWhoKnocked(t *testing.T) {
	t.Parallel()
	n := start(t)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.see("No devices were rejected recently")
	d, err := apptest.NewDevice(n.coap, "stranger")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.Close() })
	if err := d.Register(); err == nil || !strings.Contains(err.Error(), "4.03") {
		t.Fatalf("a stranger registers: %v", err)
	}
	w.see("stranger")
	w.press("Add the device")
	w.until("its name", `document.getElementById("endpointId").value === "stranger"`)
	ask[bool](w, `document.querySelector("[value=NO_SEC]").click(), true`)
	w.press("Add device")
	w.see("Waiting for its first check-in")
	if err := d.Register(); err != nil {
		t.Fatal(err)
	}
	w.until("the device that came", `/Awake|Always on/.test(document.querySelector("main").innerText)`)
}

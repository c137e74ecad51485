package devicecheck

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/trace"
)

// initialRegistration checks the object list that the server has stored for the device. If the message
// log still contains the Register request, it checks that request too.
func initialRegistration(t *test) {
	t.step = "Register"
	for _, object := range []string{"/1", "/3"} {
		t.expect(len(t.instances(object)) > 0, "an instance of "+object+" in the object list", strings.Join(t.registration.Objects, " "))
	}
	log, err := t.server.Messages(trace.Kept)
	t.abort(err)
	i := slices.IndexFunc(log, func(x trace.Explained) bool { return x.What == "Register" && x.Code == coap.Created.String() })
	if i < 0 {
		t.skip("the device's Register request was not recorded")
		return
	}
	t.result.Exchanges = log[i : i+1]
	m := parse(log[i].Messages[0])
	if _, inBlocks := m.Option(coap.OptBlock1); inBlocks || len(m.Payload) == 0 {
		return
	}
	t.expect(m.ContentFormat() == lwm2m.FormatLink, "Content-Format 40", m.ContentFormat().String())
	list, err := link.ParseDiscover(m.Payload, t.content().Root)
	t.expect(err == nil, "a list of links", fmt.Sprint(err))
	for _, l := range list {
		t.expectPublic(l.Path)
	}
}

// expectPublic fails the test if p belongs to object 0, 21 or 23, which hold keys and must not be
// exposed (OMA Core 6.2.1).
func (t *test) expectPublic(p lwm2m.Path) {
	t.expect(p.IsRoot() || !slices.Contains([]uint16{0, 21, 23}, p.Object()), "no path in the objects 0, 21 and 23", p.String())
}

// immediateActionTimeout returns the time that a device is given for an action that it should perform immediately.
func (t *test) immediateActionTimeout() time.Duration { return 10 * t.options.Tolerance }

func updateTrigger(t *test) {
	t.call("POST", t.account+"/8", coap.Changed)
	t.await("Update", "", t.immediateActionTimeout())
}

// newLifetime writes a longer registration lifetime, and expects an Update that announces it. A shorter
// lifetime is not used, because it could end the registration.
func newLifetime(t *test) {
	p := t.account + "/1"
	lifetime := t.read(p).at(p).Int() + 3600
	change := node(p, lwm2m.Integer(lifetime))
	t.restoreOnExit(change)
	t.put(t.format, change)
	t.await("Update", fmt.Sprintf("lt=%d", lifetime), t.immediateActionTimeout())
}

// disable executes the Disable resource, and expects the device to de-register and then register again.
// It first shortens the Disable Timeout, whose default is one day.
func disable(t *test) {
	const away = 5 // seconds
	timeout := node(t.account+"/5", lwm2m.Integer(away))
	t.skipUnless(t.known.has(t.account+"/5") && t.discover(t.account)[t.account+"/4"] != nil, "Disable with a Disable Timeout")
	t.restoreOnExit(timeout)
	t.sendValues("PUT", t.account+"/5", t.format, timeout)
	if t.read(t.account+"/5").at(t.account+"/5").Int() != away {
		t.skip("the Disable Timeout cannot be shortened")
	}
	t.call("POST", t.account+"/4", coap.Changed)
	t.await("De-register", "", t.immediateActionTimeout())
	t.await("Register", "", t.options.Timeout+away*time.Second)
}

func reboot(t *test) {
	t.call("POST", "/3/0/4", coap.Changed)
	t.await("Register", "", t.options.Timeout)
}

func presharedKey(t *test) {
	t.skipUnless(t.registration.SecurityMode == "PSK", "DTLS session")
	t.read("/3/0")
}

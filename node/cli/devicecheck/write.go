package devicecheck

import (
	"fmt"
	"slices"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
)

// settings returns new values to write to the Server object's default periods, Disable Timeout and
// Notification Storing. Resources that the device does not have are omitted.
func (t *test) settings() values {
	return slices.Concat(
		t.differentValue(t.account+"/2", lwm2m.Integer(101), lwm2m.Integer(102)),
		t.differentValue(t.account+"/3", lwm2m.Integer(1010), lwm2m.Integer(1020)),
		t.differentValue(t.account+"/5", lwm2m.Integer(2000), lwm2m.Integer(2001)),
		t.differentValue(t.account+"/6", lwm2m.Boolean(true), lwm2m.Boolean(false)),
	)
}

func (t *test) timeZone() values {
	changes := slices.Concat(
		t.differentValue("/3/0/14", lwm2m.String("+02:00"), lwm2m.String("+03:00")),
		t.differentValue("/3/0/15", lwm2m.String("Europe/Paris"), lwm2m.String("Europe/Rome")),
	)
	t.skipUnless(len(changes) > 0, "/3/0/14 or /3/0/15")
	return changes
}

// differentValue picks a value to write to the resource p that differs from the resource's current value. It uses
// the first candidate (a) unless that is the current value, and otherwise the second (b). It returns nil if
// the device does not have the resource.
func (t *test) differentValue(p string, a, b lwm2m.Value) values {
	switch {
	case !t.known.has(p):
		return nil
	case t.known.at(p).Equal(a):
		return values{node(p, b)}
	}
	return values{node(p, a)}
}

// readCurrentValues reads the object instances that contain the given resources, and returns the instances'
// readCurrentValues values.
func (t *test) readCurrentValues(of values) (found values) {
	for _, n := range of {
		if instance := n.Path.Prefix(2).String(); !found.has(instance) {
			found = append(found, t.read(instance)...)
		}
	}
	return found
}

// restoreOnExit reads the current values of the resources that are about to change, and arranges for
// them to be restored when the test ends.
func (t *test) restoreOnExit(changes ...lwm2m.Node) {
	t.skipUnless(len(changes) > 0, "writable resource for this case")
	before := t.readCurrentValues(changes)
	for _, n := range slices.Backward(changes) {
		p := n.Path.String()
		t.skipUnless(before.has(p), p)
		old := values{node(p, before.at(p))}
		t.onExit(fmt.Sprintf("%s had the value %q", p, before.at(p)), func(t *test) {
			if !t.readCurrentValues(old).at(p).Equal(before.at(p)) {
				t.put(t.format, old...)
				t.expectValues(t.readCurrentValues(old), old)
			}
		})
	}
}

// change calls write to send new values to the device, and checks the values by reading them back. The
// old values are restored when the test ends.
func (t *test) change(changes values, write func()) {
	t.restoreOnExit(changes...)
	write()
	t.expectValues(t.readCurrentValues(changes), changes)
}

func (t *test) put(f lwm2m.Format, changes ...lwm2m.Node) {
	for _, n := range changes {
		t.expectCode(t.sendValues("PUT", n.Path.String(), f, n), coap.Changed)
	}
}

// replace tests writing new values with a separate Write request for each resource.
func (t *test) replace(f lwm2m.Format, changes ...lwm2m.Node) {
	t.change(changes, func() { t.put(f, changes...) })
}

// update tests writing all new values with a single request.
func (t *test) update(method, base string, f lwm2m.Format, changes values) {
	t.change(changes, func() { t.expectCode(t.sendValues(method, base, f, changes...), coap.Changed) })
}

func setResources(f lwm2m.Format) func(*test) {
	return func(t *test) { t.replace(f, t.settings()...) }
}

func setInstance(f lwm2m.Format) func(*test) {
	return func(t *test) { t.update("POST", t.account, f, t.settings()) }
}

func writeResource(t *test) { t.replace(t.format, t.settings().below(t.account+"/6")...) }

func partialUpdate(t *test) {
	t.update("POST", t.account, t.format, t.settings())
	t.expectValues(t.read(t.account), t.known.below(t.account+"/0", t.account+"/1", t.account+"/7"))
}

func writeTimeZone(t *test) { t.update("POST", "/3/0", t.format, t.timeZone()) }

func writeComposite(t *test) {
	t.change(t.settings(), func() {
		a := t.sendValues("iPATCH", "/", t.senml, t.settings()...)
		t.optionalOperation(a, "Write-Composite")
		t.expectCode(a, coap.Changed)
	})
}

func writeCompositeObjects(t *test) {
	t.update("iPATCH", "/", t.senml, slices.Concat(t.settings(), t.timeZone()))
}

// writeResourceInstance tests a Write to one instance of a multiple resource in the Portfolio object,
// and checks that the other instances are unchanged.
func writeResourceInstance(t *test) {
	instance := t.instanceOf("/16")
	identities := t.read(instance).below(instance + "/0")
	t.skipUnless(len(identities) > 0 && identities[0].Path.IsResourceInstance(), "identity in "+instance)
	if !t.running() {
		return
	}
	identities[0].Value = lwm2m.String("test")
	t.replace(t.format, identities[0])
	t.expectValues(t.read(instance), identities)
}

func writeCollectionPeriod(t *test) {
	instance := t.instanceOf("/7")
	t.replace(t.format, node(instance+"/8", lwm2m.Integer(t.read(instance).at(instance+"/8").Int()+60)))
}

// writeReadOnly checks that the device rejects a Write to the read-only Short Server ID. It writes the
// current value, because a different value would disconnect a device that wrongly accepts the Write.
func writeReadOnly(t *test) {
	p := t.account + "/0"
	t.expectCode(t.sendValues("PUT", p, t.format, t.known.below(p)...), coap.MethodNotAllowed)
}

// deleteOnExit arranges for an object instance that the test may create to be deleted when the test
// ends.
func (t *test) deleteOnExit(instance string) {
	t.onExit(instance+" did not exist", func(t *test) {
		if t.send(request{Method: "GET", URI: instance, Accept: &t.format}).is(coap.Content) {
			t.call("DELETE", instance, coap.Deleted)
		}
	})
}

func createDevice(t *test) {
	t.deleteOnExit("/3/1")
	t.expectCode(t.sendValues("POST", "/3", t.format, node("/3/1/14", lwm2m.String("+02:00"))), coap.MethodNotAllowed)
}

func deleteDevice(t *test) { t.call("DELETE", "/3/0", coap.MethodNotAllowed) }

// newPortfolio creates an instance of the Portfolio object (/16) with the first unused ID. It returns
// the instance's path and the values that it wrote.
func (t *test) newPortfolio() (instance string, identities values) {
	t.skipUnless(len(t.instances("/16")) > 0 || slices.Contains(t.registration.Objects, "/16"), "object /16")
	taken := t.discover("/16")
	for id := 0; instance == "" || taken[instance] != nil || taken[instance+"/0"] != nil; id++ {
		instance = fmt.Sprintf("/16/%d", id)
	}
	identities = values{node(instance+"/0/0", lwm2m.String("test device")), node(instance+"/0/1", lwm2m.String("test maker"))}
	t.call("GET", instance, coap.NotFound) // ensures that the undo cannot delete one of the device's own instances
	t.deleteOnExit(instance)
	t.expectCode(t.sendValues("POST", "/16", t.format, identities...), coap.Created)
	return instance, identities
}

func createPortfolio(t *test) {
	instance, identities := t.newPortfolio()
	t.expectValues(t.read(instance), identities)
}

func deletePortfolio(t *test) {
	instance, _ := t.newPortfolio()
	t.call("DELETE", instance, coap.Deleted)
	t.call("GET", instance, coap.NotFound)
}

func installNothing(t *test) {
	before := t.read("/5/0")
	if before.at("/5/0/3").Int() != 0 {
		t.skip("a firmware update is in progress")
	}
	t.call("POST", "/5/0/2", coap.MethodNotAllowed)
	t.expectValues(t.read("/5/0"), before.below("/5/0/3", "/5/0/5"))
}

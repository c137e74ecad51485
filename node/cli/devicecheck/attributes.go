package devicecheck

import (
	"fmt"
	"strings"

	"dormouse/codec/coap"
)

// setAttributesForTest writes notification attributes, such as "pmin=10", to the path p, and restores the previous
// attributes when the test ends. Discover does not show whether a previous value was set on p or inherited
// from a parent. The cleanup therefore first removes the test's attributes, which brings inherited values
// back, and then rewrites only the values that still differ.
func (t *test) setAttributesForTest(p string, attributes ...string) {
	before := t.savedAttributes(p)
	var names, old []string
	for _, a := range attributes {
		name, _, _ := strings.Cut(a, "=")
		names = append(names, name)
		if before[name] != "" {
			old = append(old, name+"="+before[name])
		}
	}
	t.onExit(fmt.Sprintf("%s had the attributes %v instead of %v", p, old, attributes), func(t *test) {
		t.writeAttributes(p, names)
		after := t.discover(p)[p]
		var lost []string
		for _, name := range names {
			if after[name] != before[name] {
				lost = append(lost, name+"="+before[name])
			}
		}
		t.writeAttributes(p, lost)
	})
	t.writeAttributes(p, attributes)
}

// savedAttributes reads the current notification attributes of the path p with a Discover, so that they can
// be restored later. If the Discover fails, the test is skipped rather than failed, because a separate case
// (ETS 260) tests Discover.
func (t *test) savedAttributes(p string) map[string]string {
	if !t.running() {
		return nil
	}
	saving := t.newTest(t.ctx)
	found := saving.discover(p)
	t.abort(saving.err)
	if !saving.running() {
		t.skip("Discover of %s fails (%s), so its attributes cannot be saved", p, saving.result.Got)
	}
	return found[p]
}

func (t *test) writeAttributes(p string, attributes []string) {
	if len(attributes) > 0 {
		t.call("PUT", p+"?"+strings.Join(attributes, "&"), coap.Changed)
	}
}

// discoverAttributes checks that Discover lists the resources of the Device object, the attributes that
// the test has written, and the dimension of a multiple resource.
func discoverAttributes(t *test) {
	t.expectLink(t.discover("/3"), "/3")
	t.setAttributesForTest("/3", "pmin=10", "pmax=200")
	found := t.discover("/3")
	t.expectLink(found, "/3", "pmin=10", "pmax=200")
	for _, n := range t.known.below("/3") {
		t.expectLink(found, n.Path.Prefix(3).String())
	}
	dim := fmt.Sprintf("dim=%d", len(t.read(errorCodes)))
	t.expectLink(t.discover(errorCodes), errorCodes, dim)
}

func inheritedAttributes(t *test) {
	if found := t.discover(errorCodes)[errorCodes]; found["pmin"]+found["pmax"] != "" {
		t.skip("%s already has notification attributes", errorCodes)
	}
	t.setAttributesForTest("/3", "pmin=10", "pmax=200")
	t.setAttributesForTest("/3/0", "pmax=320")
	t.expectLink(t.discover(errorCodes), errorCodes, "pmin=10", "pmax=320")
}

package devicecheck

import (
	"fmt"
	"maps"
	"slices"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
)

// errorCodes is the path of the Error Code resource, the only multiple-instance resource that every
// device has.
const errorCodes = "/3/0/11"

// query returns a test case that reads the given paths in the content format f. Resources whose values never
// change must have the values that were read before the first case ran.
func query(f lwm2m.Format, paths ...string) func(*test) {
	return func(t *test) {
		for _, p := range paths {
			t.expectValues(t.readAs(f, p), t.constants().below(p))
		}
	}
}

func queryResources(f lwm2m.Format) func(*test) {
	return func(t *test) {
		t.skipUnless(len(t.constants()) > 0, "readable resource")
		for _, n := range t.constants() {
			query(f, n.Path.String())(t)
		}
	}
}

// securityObject checks that the device rejects a Read of the Security object. It reads the server URI rather
// than a key, because a faulty device would return the key, and the server would store it in the operation's
// result. It does not test a Write, which a faulty device would likewise accept.
func securityObject(t *test) { t.call("GET", "/0/0/0", coap.Unauthorized) }

func readObjects(t *test) { query(t.format, "/1", "/3")(t) }

func readResources(t *test) { queryResources(t.format)(t) }

func readInstances(t *test) {
	t.readMandatory(t.account)
	t.expect(t.readMandatory("/3/0").at(errorCodes).Kind() != lwm2m.KindNone, "at least one Error Code in "+errorCodes, "none")
}

// readMandatory reads an object instance and returns its values. It fails the test if a required resource is
// missing. A resource is required if it is readable, has a single instance, and is mandatory in all versions
// of the object.
func (t *test) readMandatory(instance string) values {
	found := t.read(instance)
	versions := model.Core().Versions(path(instance).Object())
	if len(versions) == 0 {
		return found
	}
	for _, r := range versions[0].Resources {
		optional := slices.ContainsFunc(versions, func(o *model.Object) bool {
			same := o.Resource(r.ID)
			return same == nil || !same.Mandatory || same.Multiple || same.Operations&model.Read == 0
		})
		p := fmt.Sprintf("%s/%d", instance, r.ID)
		t.expect(optional || found.has(p), fmt.Sprintf("the mandatory resource %s (%s)", p, r.Name), "no such value")
	}
	return found
}

// errorCode returns the path of the first instance of the device's Error Code resource.
func (t *test) errorCode() string {
	if found := t.known.below(errorCodes); len(found) > 0 {
		return found[0].Path.String()
	}
	return errorCodes + "/0"
}

func readResourceInstance(t *test) { t.expectExactly(t.read(t.errorCode()), t.errorCode()) }

// expectExactly checks that found contains values for each of the given paths and for no other path,
// and that constant resources have their known values.
func (t *test) expectExactly(found values, paths ...string) {
	for _, p := range paths {
		t.expect(found.has(p), "a value of "+p, "none")
	}
	for _, n := range found {
		t.expect(len(values{n}.below(paths...)) > 0, fmt.Sprintf("only values of %v", paths), n.Path.String())
	}
	t.expectValues(found, t.constants().below(paths...))
}

func discoverDepth1(t *test) {
	found := t.discover("/3?depth=1")
	t.expectLink(found, "/3/0")
	for _, p := range slices.Sorted(maps.Keys(found)) {
		t.expect(path(p).Len() <= 2, "no link below the instance", "<"+p+">")
	}
}

func discoverDepth3(t *test) { t.expectLink(t.discover("/3?depth=3"), t.errorCode()) }

func readComposite(t *test) {
	paths := []string{"/3/0/16", t.errorCode(), t.account}
	a := t.fetch(paths...)
	t.optionalOperation(a, "Read-Composite")
	t.expectExactly(t.decode(a, t.senml, "/"), paths...)
}

func readCompositeUnreadable(t *test) {
	a := t.fetch(t.account+"/1", t.account+"/7", t.account+"/8")
	t.expectExactly(t.decode(a, t.senml, "/"), t.account+"/1", t.account+"/7")
}

func readCompositeAbsent(t *test) {
	t.expectExactly(t.decode(t.fetch("/3/0/16", "/3/0/65000", "/65000/0/0"), t.senml, "/"), "/3/0/16")
}

func readCompositeRoot(t *test) {
	found := t.decode(t.fetch("/"), t.senml, "/")
	t.expectValues(found, t.constants())
	for _, n := range found {
		t.expectPublic(n.Path)
	}
}

func firmwareVersion(t *test) {
	t.skipUnless(t.known.has("/3/0/3"), "/3/0/3")
	query(t.format, "/3/0/3")(t)
}

// instanceOf returns the path of the device's first instance of an optional object. It skips the test
// if the device has no instance.
func (t *test) instanceOf(object string) string {
	instances := t.instances(object)
	t.skipUnless(len(instances) > 0, "instance of "+object)
	return append(instances, object+"/0")[0]
}

func queryObject(object string) func(*test) {
	return func(t *test) { t.readMandatory(t.instanceOf(object)) }
}

func queryFirmware(t *test) {
	state := t.readMandatory(t.instanceOf("/5")).at("/5/0/3")
	t.expect(state.Int() >= 0 && state.Int() <= 3, "a State from 0 to 3 in /5/0/3", state.String())
}

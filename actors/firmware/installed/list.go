package installed

import (
	"slices"
	"strings"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/firmware"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
)

// Software returns the entries of c8y_SoftwareList, given the fragments of a managed object.
func Software(fragments string) []platform.InstalledSoftware {
	return platform.InstalledSoftwareOf(fragment(fragments, platform.SoftwareListFragment))
}

func (t Tracker) software() []platform.InstalledSoftware {
	return Software(t.host.Device().Fragments)
}

// Runs reports whether the software list has a component or package in the given version.
func (t Tracker) Runs(name, version string) bool {
	return slices.ContainsFunc(t.software(), func(s platform.InstalledSoftware) bool {
		return s.Name == name && s.Version == version
	})
}

// hasPackage reports whether the server has read a package with the given name from the device. Entries that an API
// client wrote into the list have no path, and do not count.
func hasPackage(list []platform.InstalledSoftware, name string) bool {
	return slices.ContainsFunc(list, func(s platform.InstalledSoftware) bool {
		return s.Type == platform.SoftwareOfPackage && s.Name == name && s.Path != ""
	})
}

// Message is a message of the device that concerns its components (object 33629) or packages (object 9).
type Message struct {
	Values    []lwm2m.Node // all values of the message
	News      []lwm2m.Node // the values of those two objects that are not older than the last known values
	Requested []lwm2m.Path // the paths that were read or observed
	// IsComplete is true if the message is the response to a Read of those objects, and all its values are readable.
	IsComplete bool
}

// covers reports whether the message is the complete response to a Read of the whole instance.
func (m *Message) covers(instance lwm2m.Path) bool {
	return m.IsComplete && slices.ContainsFunc(m.Requested, func(p lwm2m.Path) bool { return p.Contains(instance) })
}

// FollowMessage updates the software list from the values of a message. An instance that the response to a Read omits
// is removed from the list, unless the response has no values of that object at all and the device's registration
// contradicts it. A package that is in doubt after a restore needs stronger evidence; see unclearInstances.
func (t Tracker) FollowMessage(now time.Time, m *Message, fx *agenda.Effects) {
	unclear := t.unclearInstances(m)
	usable := m.News
	if len(unclear) > 0 {
		isUnclear := func(n lwm2m.Node) bool { return slices.Contains(unclear, n.Path.Prefix(2)) }
		usable = slices.DeleteFunc(slices.Clone(m.News), isUnclear)
	}
	showsAll := m.IsComplete && t.HasDoubts() && t.showsAllPackages(m)
	isGone := func(instance lwm2m.Path) bool {
		isOfObject := func(n lwm2m.Node) bool { return n.Path.Len() >= 3 && n.Path.Object() == instance.Object() }
		switch {
		case !m.covers(instance) || slices.Contains(unclear, instance):
			return false
		case slices.ContainsFunc(m.Values, isOfObject):
			return slices.ContainsFunc(m.News, isOfObject)
		}
		return t.mayHaveVanished(instance)
	}
	t.updateList(now, usable, isGone, fx)
	if m.IsComplete {
		t.confirmPackages(usable)
	}
	if showsAll {
		t.ReportDoubtedPackages(now, fx)
	}
}

// mayHaveVanished reports whether an empty response to a Read is plausible for an instance of object 9 or 33629. That
// is the case if the registration does not list the instance, or if the firmware job has just uninstalled the device's
// last package from it, which the registration may not reflect yet.
func (t Tracker) mayHaveVanished(instance lwm2m.Path) bool {
	if !t.host.Device().lists(instance) {
		return true
	}
	isOtherPackage := func(s platform.InstalledSoftware) bool {
		return s.Type == platform.SoftwareOfPackage && s.Path != instance.String()
	}
	return t.host.HasJobUninstalled(instance) && !slices.ContainsFunc(t.software(), isOtherPackage)
}

// FollowObjectList removes the entries of the software list whose instances a new object list lacks. isRemoved reports
// whether the previous object list had a path that the new one lacks. Apart from that, an object list that names an
// object without any instance says nothing about the object's instances.
func (t Tracker) FollowObjectList(now time.Time, isRemoved func(lwm2m.Path) bool, fx *agenda.Effects) {
	d := t.host.Device()
	if !strings.Contains(d.Fragments, platform.SoftwareListFragment) {
		return
	}
	isGone := func(instance lwm2m.Path) bool {
		isOfObject := func(o link.Object) bool { return o.Path.Object() == instance.Object() }
		isSibling := func(o link.Object) bool { return o.Path.Len() == 2 && isOfObject(o) }
		namesOnlyObject := slices.ContainsFunc(d.Objects, isOfObject) && !slices.ContainsFunc(d.Objects, isSibling)
		return isRemoved(instance) || !d.lists(instance) && !namesOnlyObject
	}
	t.updateList(now, nil, isGone, fx)
}

// updateList enters values into the software list, and removes the instances for which isGone returns true.
func (t Tracker) updateList(now time.Time, values []lwm2m.Node, isGone func(lwm2m.Path) bool, fx *agenda.Effects) {
	before := fragment(t.host.Device().Fragments, platform.SoftwareListFragment)
	after := firmware.UpdateInventory(before, values, isGone)
	if after != nil {
		t.host.ChangeFragments([]devicetype.MappedChange{{Fragment: platform.SoftwareListFragment, Raw: after}})
		t.followMissingPackages(now, platform.InstalledSoftwareOf(before), fx)
	}
}

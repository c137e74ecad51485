package firmware

import (
	"cmp"
	"fmt"
	"slices"

	"dormouse/actors/campaign"
	"dormouse/codec/lwm2m"
)

// A device may renumber its object instances, for example when it restarts. Each reading therefore
// identifies components and packages by name.

// followInstances keeps track of the package being updated when a device renumbers its LwM2M object instances. It
// reports whether the update can continue with the values just read. If not, it has restarted the search for the
// package or failed the job.
func (m machine) followInstances(all readings) bool {
	i := m.current()
	if i == nil || i.standsIn || m.kind == firmwareKind || m.Stage == Cancelled {
		return true
	}
	for n := range m.list.items {
		if other := &m.list.items[n]; other.kind == componentKind && m.kind == componentKind {
			if r, found := all.named(other.Name); found {
				other.instance = r.instance
			}
		}
	}
	here, exists := all.of(m.instance)
	there, found := all.find(func(r reading) bool { return r.name == i.Name && (m.kind == componentKind || r.version == i.Version) })
	switch {
	case here.name == i.Name:
	case m.Stage >= Install && found && !i.remove:
		// Execute has already been sent, so follow the package to its new instance.
		m.instance = there.instance
	case m.kind == packageKind && (m.Stage >= Install || !here.installed && (exists || i.remove)): // the instance is empty, or its package names itself differently
	case m.kind == componentKind && here.name == "" && !found: // objectRead handles the missing instance
	case m.Stage >= Install || m.list.losses >= maxRetries:
		m.failFor(campaign.NotInstalled, "The device now reports %.60q in the instance that was "+
			"being updated, /%d/%d.", here.name, m.layout().object, m.instance)
		return false
	default:
		// The instance is gone or holds something else, so start over by reading the whole object.
		m.list.losses++
		i.progress = open
		m.beginSurvey(m.kind)
		return false
	}
	return true
}

// mayHaveNoInstances reports whether the LwM2M object used for the update may be empty on the device. If so, a 4.04
// (Not Found) response to a Read of that object can simply mean that it has no instances.
func (m machine) mayHaveNoInstances() bool {
	switch m.kind {
	case firmwareKind:
		return true
	case componentKind:
		return m.device.ListedComponents == 0
	}
	// Packages that this job has removed are not counted, because the registration may not reflect their removal yet.
	return m.expectedPackages() <= 0
}

// expectedPackages returns how many software packages (instances of object 9) the device should still have:
// the number in its registration, minus those that this job may have removed.
func (m machine) expectedPackages() int {
	removed := m.list.losses // packages of the same name in several instances
	for n, i := range m.list.items {
		if i.remove && (i.progress == changed || n == m.list.at && m.Stage >= Install) {
			removed++
		}
	}
	return m.device.ListedPackages - removed
}

// HasUninstalled reports whether the job has told the device to uninstall the software package in the given object
// instance. It returns false again once the job starts sending a replacement to that instance.
func (j *Job) HasUninstalled(instance lwm2m.Path) bool {
	return j.kind == packageKind && instance == lwm2m.NewPath(PackageObject, j.instance) &&
		(j.removes() && !j.isBeforeInstall() || j.MadeWay() && j.attempts == 0)
}

// provesAbsence reports whether the device's response lists its software packages completely enough to trust that an
// unlisted package is absent. If not, it fails the job, so that a requested removal is never skipped by mistake.
func (m machine) provesAbsence(a Answer, all readings) bool {
	if m.kind != packageKind {
		return true
	}
	shown := byInstance(PackageObject, a.Nodes)
	var incomplete string
	// A response with fewer instances than the registration lists is still trusted if it came in one piece and is not
	// empty, because it is newer than the registration.
	if len(shown) < m.expectedPackages() && (a.InParts || len(shown) == 0) {
		incomplete = fmt.Sprintf("The device's registration lists more instances of /%d (%d) than "+
			"a Read returns (%d).", PackageObject, m.device.ListedPackages, len(shown))
	}
	if m.Stage >= Install {
		// An empty response does not confirm a removal if other packages should be left. A removal that makes
		// way for an installation is not failed, because the device would be left without the package.
		if incomplete != "" && len(shown) == 0 && m.Stage == Install && m.removes() && !m.MadeWay() {
			m.failItem(m.current().Name, campaign.Unverified, incomplete)
			return false
		}
		return true
	}
	if m.list.only {
		// A complete list removes the packages that it does not name, so every installed package needs a name.
		if why := cmp.Or(incomplete, namelessIn(shown)); why != "" {
			m.failList(campaign.NotReady, why)
			return false
		}
	}
	for _, i := range m.list.items {
		if !i.remove || i.kind != packageKind || i.progress != open || !i.isMetBy(all) {
			continue
		}
		if why := cmp.Or(incomplete, namelessIn(shown), i.versionlessIn(shown)); why != "" {
			m.failItem(i.Name, campaign.NotReady, why)
			return false
		}
	}
	return true
}

// namelessIn returns an error message if the device reports an installed software package without a name, and ""
// otherwise. Each element of the slice holds the resource values of one package.
func namelessIn(instances [][]lwm2m.Node) string {
	name := layouts[packageKind].name
	for _, values := range instances {
		if r, _ := parseReading(packageKind, values); r.installed && !hasResource(values, name) {
			return fmt.Sprintf("The device reports an installed package without a name (%s).", target{packageKind, r.instance}.path(name))
		}
	}
	return ""
}

// versionlessIn returns an error message if the device reports the item's software package as installed but omits its
// version. Otherwise it returns "".
func (i *item) versionlessIn(instances [][]lwm2m.Node) string {
	version := layouts[packageKind].version
	for _, values := range instances {
		if r, _ := parseReading(packageKind, values); r.installed && r.name == i.Name && !hasResource(values, version) {
			return fmt.Sprintf("The device reports the package without a version (%s).", target{packageKind, r.instance}.path(version))
		}
	}
	return ""
}

func hasResource(values []lwm2m.Node, resource uint16) bool {
	return slices.ContainsFunc(values, func(n lwm2m.Node) bool { return n.Path.Resource() == resource })
}

// showsStates reports whether the device's response includes an update state for each listed package that the job has
// yet to process. If a state is missing, it fails the job, because the package would be mistaken for absent.
func (m machine) showsStates(nodes []lwm2m.Node) bool {
	for _, values := range byInstance(m.layout().object, nodes) {
		r, hasState := parseReading(m.kind, values)
		if !hasState && slices.ContainsFunc(m.list.items, func(i item) bool { return i.Name == r.name && i.progress == open }) {
			state := target{m.kind, r.instance}.path(m.layout().state)
			m.failItem(r.name, campaign.NotReady, fmt.Sprintf("The device reports this item without an update state (%s).", state))
			return false
		}
	}
	return true
}

package installed

import (
	"slices"

	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
)

// Doubts are the names of installed packages whose update a restore has ended. The update may have uninstalled them
// after the backup, so they are in doubt until the server has read the device's packages again.
type Doubts []string

// Append appends the stored form of d to dst.
func (d Doubts) Append(dst []byte) []byte {
	for _, name := range d {
		dst = wire.AppendText(dst, name)
	}
	return dst
}

// ParseDoubts reads what Append has written. It consumes all of f.
func ParseDoubts(f *wire.Fields) (d Doubts) {
	for f.Len() > 0 {
		d = append(d, f.Text())
	}
	return d
}

// With adds the installed packages that the given update commands would have replaced. fragments are those of the
// device's managed object.
func (d Doubts) With(fragments string, updates []string) Doubts {
	list := Software(fragments)
	for _, text := range updates {
		lines, _ := command.ParseBlanked(text) // an error gives no lines
		for _, l := range lines {
			if l.Software == nil {
				continue
			}
			for _, i := range l.Software.Items {
				if !i.Deletes() && hasPackage(list, i.Name) && !slices.Contains(d, i.Name) {
					d = append(d, i.Name)
				}
			}
		}
	}
	return d
}

// HasDoubts reports whether any package is in doubt.
func (t Tracker) HasDoubts() bool { return len(t.host.Device().Doubts) > 0 }

// unclearInstances returns the instances of doubted packages for which a message shows neither that the package is
// there nor that it is gone. Such a package stays in the software list, and stays in doubt.
func (t Tracker) unclearInstances(m *Message) (unclear []lwm2m.Path) {
	if !t.HasDoubts() {
		return nil
	}
	for _, s := range t.software() {
		instance, err := lwm2m.ParsePath(s.Path)
		if err != nil || s.Type != platform.SoftwareOfPackage || !slices.Contains(t.host.Device().Doubts, s.Name) {
			continue
		}
		if t.isUnclear(instance, m) {
			unclear = append(unclear, instance)
		}
	}
	return unclear
}

// isUnclear reports whether a message refers to an instance of object 9, but does not show which package is installed
// there.
func (t Tracker) isUnclear(instance lwm2m.Path, m *Message) bool {
	own := slices.DeleteFunc(slices.Clone(m.News), func(n lwm2m.Node) bool { return !instance.Contains(n.Path) })
	if len(own) == 0 { // if the instance was requested by itself, its part of a split Read got 4.04
		return slices.Contains(m.Requested, instance) && !t.confirmsAbsence(instance)
	}
	return firmware.HidesPackage(own, m.covers(instance))
}

// showsAllPackages reports whether the response to a Read shows the contents of every instance of object 9 that the
// device lists.
func (t Tracker) showsAllPackages(m *Message) bool {
	packages := lwm2m.NewPath(firmware.PackageObject)
	isEmpty := !slices.ContainsFunc(m.News, func(n lwm2m.Node) bool { return packages.Contains(n.Path) })
	if isEmpty && slices.Contains(m.Requested, packages) {
		return false
	}
	isUnknown := func(o link.Object) bool {
		return o.Path.IsInstance() && packages.Contains(o.Path) && (!m.covers(o.Path) || t.isUnclear(o.Path, m))
	}
	return !slices.ContainsFunc(t.host.Device().Objects, isUnknown)
}

// confirmsAbsence reports whether a 4.04 response for an instance proves that the instance is gone. That is the case if
// the object list does not have the instance. If the list is as old as the backup, a second 4.04 is proof too. The
// first one has removed the instance's last known values.
func (t Tracker) confirmsAbsence(instance lwm2m.Path) bool {
	return !t.host.Device().lists(instance) || t.host.IsListFromBackup() && !t.host.MayHaveValues(instance)
}

// confirmPackages ends the doubt about each package that is still in the software list after the response to a Read, if
// that response has values of the package's instance.
func (t Tracker) confirmPackages(values []lwm2m.Node) {
	t.endDoubts(func(name string) bool {
		return slices.ContainsFunc(t.software(), func(s platform.InstalledSoftware) bool {
			isOfInstance := func(n lwm2m.Node) bool { return n.Path.Prefix(2).String() == s.Path }
			return s.Name == name && slices.ContainsFunc(values, isOfInstance)
		})
	})
}

// endDoubts forgets the doubted packages for which isSettled returns true.
func (t Tracker) endDoubts(isSettled func(name string) bool) {
	if doubts := t.host.Device().Doubts; len(doubts) > 0 {
		t.host.SetDoubts(slices.DeleteFunc(slices.Clone(doubts), isSettled))
	}
}

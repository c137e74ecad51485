package firmware

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"dormouse/actors/campaign"
	"dormouse/internal/util/msgcode"
)

// The components (object 33629) in a list are downloaded one after another. A single Execute on the
// last one installs all of them, and each must then report its new version.

// surveyComponents matches the requested firmware components to those on the device by name, and starts the first
// download. A name that matches no component may be treated as a software package instead, if the request leaves its
// type open.
func (m machine) surveyComponents(all readings) {
	l := m.list
	l.recheck = false
	l.strangers = l.strangers[:0]
	for n := range l.items {
		i := &l.items[n]
		if r, _ := all.named(i.Name); i.kind == componentKind && i.progress == changed && !i.standsIn && r.version != i.Version {
			i.progress = open
			m.failItem(i.Name, campaign.Rollback, "The device installed the component, but later reported "+cmp.Or(r.version, "no version")+".")
			return
		}
		if i.progress != open || i.kind != componentKind && i.kind != anyKind {
			continue
		}
		r, found := all.named(i.Name)
		if i.standsIn && len(all) == 1 {
			r = all[0]
			found = true
		}
		switch {
		case !found && i.kind == anyKind && (m.device.HasPackages || i.remove):
			i.kind = packageKind
		case !found:
			m.failItem(i.Name, campaign.Unfit, "The device has no component with this name. "+all.inventory())
			return
		case i.remove:
			m.failItem(i.Name, campaign.Unfit, "This is a firmware component. Only software packages can be removed.")
			return
		case slices.ContainsFunc(all, func(other reading) bool { return other.name == r.name && other.instance != r.instance }):
			m.failItem(i.Name, campaign.Unfit, "The device has more than one component with this name.")
			return
		default:
			i.kind = componentKind
			i.instance = r.instance
			if r.version == i.Version && r.version != "" && !i.force {
				i.progress = unchanged
			}
		}
	}
	for _, r := range all {
		isOurs := func(i item) bool { return i.progress == held && i.instance == r.instance }
		if r.state == stateDownloaded && len(l.strangers) < maxLinks && !slices.ContainsFunc(l.items, isOurs) {
			l.strangers = append(l.strangers, r.instance)
		}
	}
	if !m.beginComponent(all) {
		m.proceed()
	}
}

// inventory returns a sentence that lists the device's firmware components by name, for use in an error message. It
// names at most maxLinks components.
func (all readings) inventory() string {
	var names []string
	for _, r := range all[:min(len(all), maxLinks)] {
		names = append(names, all.nameOf(r.instance))
	}
	return "The device's components: " + cmp.Or(strings.Join(names, ", "), "none") + "."
}

func (all readings) nameOf(instance uint16) string {
	r, _ := all.of(instance)
	return cmp.Or(fmt.Sprintf("%.60s", r.name), fmt.Sprintf("/%d/%d", ComponentObject, instance))
}

// beginComponent starts work on the next component that must be downloaded, and reports whether there
// is such a component.
func (m machine) beginComponent(all readings) bool {
	n := m.list.next(componentKind)
	if n >= 0 {
		r, _ := all.of(m.list.items[n].instance)
		r.instance = m.list.items[n].instance
		m.beginAt(n, componentKind, r)
	}
	return n >= 0
}

// otherDownloadedComponents returns the state and the expected version of each firmware component that this job has
// downloaded to the device, except the current one. The two slices are parallel.
func (j *Job) otherDownloadedComponents(r reading) (others readings, wanted []string) {
	for n := 0; j.kind == componentKind && n < len(j.list.items); n++ {
		if i := &j.list.items[n]; i.progress == held && n != j.list.at {
			// The state comes from the same Read as r, but is given the name of its item in the job's list.
			other, _ := r.all.of(i.instance)
			other.instance = i.instance
			other.name = i.Name
			other.all = r.all
			others = append(others, other)
			wanted = append(wanted, i.Version)
		}
	}
	return others, wanted
}

// gatherComponents reports whether all requested firmware components are on the device and ready to install. It first
// marks the current component as downloaded. If it returns false, it has started the next download or failed the job.
func (m machine) gatherComponents(r reading) bool {
	l := m.list
	m.current().progress = held
	m.pinFile(m.current()) // later items compare their files with it
	for n := range l.items {
		i := &l.items[n]
		if other, _ := r.all.of(i.instance); i.progress == held && other.state != stateDownloaded {
			i.progress = open
			l.losses++
			if l.losses > maxRetries {
				m.failItem(i.Name, campaign.NotDelivered, msgcode.PackageLost.Text()+" This happened repeatedly.")
				return false
			}
		}
	}
	return !m.beginComponent(r.all) && m.linkComponents(r)
}

// linkComponents builds the arguments of the Execute request that installs all downloaded firmware components together.
// It fails the job and returns false if a dependency is unmet, or if the device would also install an unrequested
// package.
func (m machine) linkComponents(r reading) bool {
	others, _ := m.otherDownloadedComponents(r)
	group := append(others, r)
	isOutside := func(instance uint16) bool { _, in := group.of(instance); return !in }
	var links []string
	link := func(instance uint16) {
		if text := fmt.Sprintf("</%d/%d>", ComponentObject, instance); instance != r.instance && !slices.Contains(links, text) {
			links = append(links, text)
		}
	}
	for _, c := range group {
		// A device may check dependencies only for the component that receives the Execute, so check the others here.
		if c.instance != r.instance && slices.ContainsFunc(c.conflicts, isOutside) {
			c.conflicts = slices.DeleteFunc(c.conflicts, func(instance uint16) bool { return !isOutside(instance) })
			m.failItem(c.name, campaign.Dependency, "The package depends on another component that is missing or incompatible."+c.conflictRemark())
			return false
		}
		link(c.instance)
		for _, instance := range c.links {
			switch linked, _ := r.all.of(instance); {
			case !isOutside(instance) || linked.state != stateDownloaded:
			case slices.Contains(m.list.strangers, instance):
				m.failItem(c.name, campaign.Conflict, fmt.Sprintf("The installation was not started, because it would also install a package "+
					"for %s, which is already on the device but is not part of this update.", r.all.nameOf(instance)))
				return false
			default:
				link(instance) // this component came in the same file
			}
		}
	}
	m.list.arguments = ""
	if len(links) > 0 {
		m.list.arguments = "0='" + strings.Join(links, ",") + "'"
	}
	return true
}

// conflictRemark returns a sentence that names the firmware components with which the device reports a conflict. It
// returns "" if there are none.
func (r reading) conflictRemark() string {
	var names []string
	for _, instance := range r.conflicts {
		names = append(names, r.all.nameOf(instance))
	}
	if len(names) == 0 {
		return ""
	}
	return " The device reports a conflict with " + strings.Join(names, ", ") + "."
}

// failedComponent looks for a failure among the firmware components that are installed together with the current one.
// It returns the state of the first failed component, or false if none has failed.
func (j *Job) failedComponent(r reading) (reading, bool) {
	others, _ := j.otherDownloadedComponents(r)
	return others.find(func(o reading) bool { return o.result > resultInstalled && o.result != resultDeferred })
}

// componentWithWrongVersion checks the versions of the firmware components that are installed together with the current
// one. It returns the state of the first component with an unexpected version, or false if there is none.
func (j *Job) componentWithWrongVersion(r reading) (reading, bool) {
	others, wanted := j.otherDownloadedComponents(r)
	for n, other := range others {
		if other.version != wanted[n] {
			return other, true
		}
	}
	return reading{}, false
}

// componentsRun reports whether all firmware components that were installed together have their expected versions. If
// not, it schedules another check or fails the job. Call it once the current component has finished installing.
func (m machine) componentsRun(r reading) bool {
	other, strays := m.componentWithWrongVersion(r)
	switch {
	case !m.showsVersion():
	case !strays:
		return true
	case !m.overdue && (other.state == stateUpdating || m.mayReboot(rebootWithin)):
		m.awaitInstallation()
	default:
		m.failItem(other.name, campaign.WrongVersion, wrongVersionText(other.version)+" "+m.label()+"Installed.")
	}
	return false
}

// showsVersion reports whether a newly installed component or package reports the expected version. If
// it reports another version, showsVersion fails the job.
func (m machine) showsVersion() bool {
	shows := m.showsPackage() || m.Package.Version == ""
	if !shows {
		m.failFor(campaign.WrongVersion, "%s", wrongVersionText(m.versionNow))
	}
	return shows
}

func wrongVersionText(version string) string {
	return "After the installation, the device reports " + cmp.Or(version, "no version") + "."
}

// clearNext cleans up after a cancelled update: it starts discarding the next firmware component that the
// device has downloaded but not installed. If no such component is left, the job sends no further requests.
func (m machine) clearNext() {
	m.plan(None, 0)
	for n := 0; m.kind == componentKind && n < len(m.list.items); n++ {
		if i := &m.list.items[n]; i.progress == held {
			i.progress = open
			m.instance = i.instance
			m.transfer = transfer{}
			m.resets = 0
			m.errors = 0
			m.read(0)
			return
		}
	}
}

package endpoint

import (
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/actors/internal/participation"
	"dormouse/actors/operations"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/platform"
	"dormouse/internal/domain/changelog"
	"dormouse/internal/reading"
)

// c8y_SoftwareList is the device's newest word about its components and packages, whoever has asked for it.

// noteSoftware updates the software list from the values of a message. An instance that the response to a
// Read omits is removed from the list, unless the response has no values of that object at all and the
// device's registration contradicts it. A package that is in doubt after a restore needs stronger evidence; see
// unclearInstances.
func (e firmwareWork) noteSoftware(now time.Time, nodes []lwm2m.Node, from *origin, fx *Effects) {
	var news []lwm2m.Node
	for i := range nodes {
		if n := &nodes[i]; firmware.IsSoftware(n.Path) && n.Path.Len() >= 3 && e.judge(now, n.Path, n.At, from).Kind != reading.Old {
			news = append(news, *n)
		}
	}
	complete := from.source == changelog.ReadResponse && len(from.unreadable) == 0 && slices.ContainsFunc(from.paths, firmware.IsSoftware)
	if len(news) == 0 && !complete || from.overtaken {
		return
	}
	isRead := func(instance lwm2m.Path) bool {
		return complete && slices.ContainsFunc(from.paths, func(p lwm2m.Path) bool { return p.Contains(instance) })
	}
	unclear, usable := e.unclearInstances(news, from.paths, isRead), news
	if len(unclear) > 0 {
		isUnclear := func(n lwm2m.Node) bool { return slices.Contains(unclear, n.Path.Prefix(2)) }
		usable = slices.DeleteFunc(slices.Clone(news), isUnclear)
	}
	showsAll := complete && e.hasDoubts() && e.showsAllPackages(news, from.paths, isRead)
	e.updateInventory(now, usable, fx, func(instance lwm2m.Path) bool {
		isOfObject := func(n lwm2m.Node) bool { return n.Path.Len() >= 3 && n.Path.Object() == instance.Object() }
		switch {
		case !isRead(instance) || slices.Contains(unclear, instance):
			return false
		case slices.ContainsFunc(nodes, isOfObject):
			return slices.ContainsFunc(news, isOfObject)
		}
		return e.mayHaveVanished(instance)
	})
	if complete {
		e.confirmPackages(usable)
	}
	if showsAll {
		e.reportDoubtedPackages(now, fx)
	}
}

// mayHaveVanished reports whether an empty response to a Read is plausible for an instance of object 9 or
// 33629. That is the case if the registration does not list the instance, or if the job has just uninstalled
// the device's last package from it, which the registration may not reflect yet.
func (e firmwareWork) mayHaveVanished(instance lwm2m.Path) bool {
	if !listed(&e.reg().Objects, instance) {
		return true
	}
	isOtherPackage := func(s platform.InstalledSoftware) bool {
		return s.Type == platform.SoftwareOfPackage && s.Path != instance.String()
	}
	j := e.job()
	return j != nil && j.HasUninstalled(instance) && !slices.ContainsFunc(e.installedSoftware(), isOtherPackage)
}

// dropUnlistedSoftware follows a new object list. isRemoved reports what the list before had, and this
// one lacks. Otherwise, a list that names only an object says nothing of its instances.
func (e firmwareWork) dropUnlistedSoftware(now time.Time, isRemoved func(lwm2m.Path) bool, fx *Effects) {
	if r := e.reg(); strings.Contains(r.Settings.Fragments, platform.SoftwareListFragment) {
		e.updateInventory(now, nil, fx, func(instance lwm2m.Path) bool {
			return isRemoved(instance) || !listed(&r.Objects, instance) && (!e.lists(instance.Object()) || listsInstanceOf(&r.Objects, instance.Prefix(1)))
		})
	}
}

func (e firmwareWork) updateInventory(now time.Time, nodes []lwm2m.Node, fx *Effects, isGone func(lwm2m.Path) bool) {
	if e.shard.Env.level() < format.Fourth {
		return
	}
	stored := storedFragments(e.reg().Settings.Fragments).Get(platform.SoftwareListFragment)
	if raw := firmware.UpdateInventory(stored, nodes, isGone); raw != nil {
		e.changeFragments([]mapping.Change{{Fragment: platform.SoftwareListFragment, Raw: raw}})
		e.followMissingPackages(now, platform.InstalledSoftwareOf(stored), fx)
	}
}

// installedSoftware returns the entries of the device's c8y_SoftwareList.
func (e firmwareWork) installedSoftware() []platform.InstalledSoftware {
	return platform.InstalledSoftwareOf(storedFragments(e.reg().Settings.Fragments).Get(platform.SoftwareListFragment))
}

// runsSoftware is firmware.Device.Runs.
func (e firmwareWork) runsSoftware(name, version string) bool {
	list := e.installedSoftware()
	return slices.ContainsFunc(list, func(s platform.InstalledSoftware) bool { return s.Name == name && s.Version == version })
}

// recentOperations is how many of the device's operations wasInterrupted looks at.
const recentOperations = 256

// wasInterrupted is firmware.Device.WasInterrupted. It goes by the device's operations, because these outlast
// a move and a restore. If they cannot be read it returns true, which costs no more than an Activate.
func (e firmwareWork) wasInterrupted(name, version string) bool {
	all, err := e.allOperations()
	if err != nil {
		return true
	}
	installs := func(l command.Line) bool {
		return l.Software != nil && slices.ContainsFunc(l.Software.Items, func(i platform.SoftwareItem) bool {
			return !i.Deletes() && i.Name == name && platform.PlainVersion(i.Version) == version
		})
	}
	for _, id := range slices.Backward(all[max(len(all)-recentOperations, 0):]) {
		switch op, err := e.stored(id); {
		case errors.Is(err, ErrNotFound):
		case err != nil:
			return true
		case op.Status.Ended() && command.UpdatesFirmware(op.Text):
			if lines, _ := command.ParseBlanked(op.Text); slices.ContainsFunc(lines, installs) {
				return op.Status == operations.Failed
			}
		}
	}
	return false
}

// dropJobOnMove drops the job, and leaves what the next tenant needs in its place: a note of a push that
// broke off, or a Read of the packages. It returns the job's operation, and its Job.Aftermath.
func (e firmwareWork) dropJobOnMove(now time.Time, fx *Effects) (op ids.Operation, aftermath string) {
	j := e.job()
	if j == nil {
		return 0, ""
	}
	e.dropJob(fx)
	if next := j.NewFollowUp(now); next != nil && e.shard.Env.level() >= format.Fifth {
		e.setJob(next)
	} else if j.HasLeftover() {
		e.noteBrokenPush(now, fx)
	}
	return j.Operation, j.Aftermath()
}

// countListed counts the instances of an object in the registration.
func (e firmwareWork) countListed(object uint16) (n int) {
	for _, o := range e.reg().Objects.Objects {
		if o.Path.IsInstance() && o.Path.Object() == object {
			n++
		}
	}
	return n
}

// softwareObjects are those that the watch of a list reads, in turn. Of object 3 it reads the firmware's version.
var softwareObjects = []uint16{deviceObject, firmware.ComponentObject, firmware.PackageObject}

const deviceObject = 3

// nextSoftwareObject is the first from an index on that the device lists, or the zero path.
func (e firmwareWork) nextSoftwareObject(from int) (p lwm2m.Path) {
	if i := slices.IndexFunc(softwareObjects[from:], e.lists); i >= 0 {
		p = lwm2m.NewPath(softwareObjects[from+i])
	}
	return p
}

// softwareWatch returns the first object to read for a part, and what must stay as it is.
func (e firmwareWork) softwareWatch(p *participation.Part) (first lwm2m.Path, versions string) {
	if first = e.nextSoftwareObject(1); p.Subjects.HasFirmware() && e.firmwareVersion() != "" {
		first = lwm2m.NewPath(deviceObject)
	}
	return first, e.versionsOf(p, first)
}

func (e firmwareWork) versionsOf(p *participation.Part, first lwm2m.Path) string {
	list := e.installedSoftware()
	if first == lwm2m.NewPath(deviceObject) {
		return "the firmware " + e.firmwareVersion() + " with " + p.Subjects.Among(list)
	}
	return p.Subjects.Among(list)
}

func (e firmwareWork) firmwareVersion() string {
	var runs struct{ Version string }
	_ = json.Unmarshal(storedFragments(e.reg().Settings.Fragments).Get(platform.FirmwareFragment), &runs) // it may have none
	return runs.Version
}

// noteDeviceProfile sets c8y_Profile if the fragments are those of an operation that applies one. As in
// Cumulocity IoT, it names the profile from the start, and executed becomes true only after a success.
func (e firmwareWork) noteDeviceProfile(now time.Time, of platform.Fragments, executed bool) {
	if of.Get(platform.DeviceProfileFragment) == nil {
		return
	}
	profile := platform.Fragments{}
	for _, name := range []string{"profileName", "profileId"} {
		if raw := of.Get(name); raw != nil {
			profile = profile.With(name, raw)
		}
	}
	e.changeFragments([]mapping.Change{{Fragment: "c8y_Profile", Raw: profile.With("profileExecuted", strconv.AppendBool(nil, executed)).Append(nil)}})
	e.reg().Settings.Changed, e.saveRegistration = now.Truncate(time.Millisecond), true
}

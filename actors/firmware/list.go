package firmware

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
)

// A job with a list passes through the stages once for each item: first the firmware, then the
// components, then the packages to remove, and then the packages to install. The first failure ends the
// job. Between items, the job "surveys" the device: it reads a whole object to find out what is
// installed.

// list holds the firmware, components and software packages of an update job that changes several of them,
// and the state that persists from one item to the next.
type list struct {
	items []item
	at    int  // index of the current item, or -1 during a survey
	only  bool // the next survey of packages adds removals for all packages not in the list

	madeWay bool // the device was told to uninstall the current item's old version
	cut     bool // no further item may begin
	recheck bool // a package was installed after the components and may have restarted the device
	// clearsOther is true if resets go to the component whose instance ID is in free, rather than to
	// the current item.
	clearsOther bool

	arguments string   // arguments of the Execute that installs the components
	strangers []uint16 // components that held a downloaded package before the job began
	losses    int      // how often a downloaded component was lost or an instance was renumbered
	free      uint16   // the instance to create, or the instance to reset if clearsOther is set

	// These fields describe the last item that changed a version, for a campaign's monitoring period.
	watched    lwm2m.Path
	newVersion string
	usualGap   time.Duration

	// firmware is a snapshot of the job from when its firmware item succeeded, kept until
	// InstalledFirmware returns it. It is not stored.
	firmware *Job
}

// item is an entry in a job's list: firmware, a component or a software package to install or remove.
type item struct {
	Package
	kind            kind
	remove, force   bool
	standsIn        bool // a component that substitutes for the firmware on a device without object 5
	versionResource lwm2m.Path

	instance uint16 // a component's instance once it is found, or the instance of a removed package
	progress progress
	note     string // remark to add to the job's outcome if the item succeeds

	toCheck, checked bool // whether the file's availability must be, and has been, checked (source.go)
}

// progress is the processing state of a list item. The values are stored, so they must not change.
type progress uint8

const (
	open      progress = iota
	held               // a component that the device has downloaded
	changed            // installed or removed
	unchanged          // the device needed no change
)

var kindsByType = map[string]kind{
	platform.SoftwareOfFirmware: firmwareKind, platform.SoftwareOfComponent: componentKind, platform.SoftwareOfPackage: packageKind,
}

// SetList makes a new job install or remove all packages listed in u, instead of a single package. The update must have
// been validated.
//
// The caller should set j.Package to the first item that has a URL, so that its file can be prepared before the job
// starts.
func (j *Job) SetList(u *platform.SoftwareUpdate) {
	j.list = &list{only: u.Only, at: -1}
	j.resolved = j.Package.URL == ""
	for _, i := range u.Items {
		k, named := kindsByType[i.Type]
		if !named {
			k = anyKind
		}
		path, _ := lwm2m.ParsePath(i.VersionResource) // an empty string yields the zero path
		if k != firmwareKind {
			i.Version = platform.PlainVersion(i.Version)
		}
		j.list.items = append(j.list.items, item{Package: Package{i.Name, i.Version, i.URL}, kind: k, remove: i.Deletes(), force: i.Force, versionResource: path})
	}
}

// InstalledFirmware returns the job's state at the moment its main firmware update succeeded, or nil if none has
// succeeded. A job that updates several packages returns this snapshot only once.
func (j *Job) InstalledFirmware() (done *Job) {
	if j.list != nil {
		done = j.list.firmware
		j.list.firmware = nil
	} else if j.Succeeded() {
		done = j
	}
	return done
}

// next returns the index of the next unfinished item of kind k, or -1 if there is none. Removals generally come first,
// because they free space on the device.
func (l *list) next(k kind) int {
	// A removal whose package the list installs again comes last among the removals, and is followed immediately by
	// that installation. This keeps the time without the package as short as possible.
	for _, hasTurn := range [...]func(*item) bool{
		func(i *item) bool { return l.predecessor(i) != nil },
		func(i *item) bool { return i.remove && !l.hasSuccessor(i) },
		func(i *item) bool { return i.remove },
		func(*item) bool { return true },
	} {
		for n := range l.items {
			if i := &l.items[n]; i.progress == open && i.kind == k && hasTurn(i) {
				return n
			}
		}
	}
	return -1
}

// hasSuccessor reports whether the given item removes a software package that the same update will install again.
func (l *list) hasSuccessor(removal *item) bool {
	return removal.remove && slices.ContainsFunc(l.items, func(i item) bool {
		return i.kind == packageKind && i.progress == open && !i.remove && i.Name == removal.Name
	})
}

// predecessor returns the list item that has already removed a package with the same name as the given item,
// or nil if there is no such item.
func (l *list) predecessor(of *item) *item {
	for n := range l.items {
		if i := &l.items[n]; i.remove && i.progress == changed && i.Name == of.Name && of.kind == packageKind {
			return i
		}
	}
	return nil
}

// hasMoreWork reports whether the list has more work to do after the current item.
func (l *list) hasMoreWork() bool {
	for n, i := range l.items {
		if i.progress == open && n != l.at {
			return true
		}
	}
	return l.only
}

// current returns the list item that the job is processing, or nil if the job has no list or is between
// items.
func (j *Job) current() *item {
	if j.list == nil || j.list.at < 0 {
		return nil
	}
	return &j.list.items[j.list.at]
}

// MadeWay reports whether the device has been told to uninstall a package so that a new version can be
// installed. The device may be without that package until its update completes.
func (j *Job) MadeWay() bool { return j.list != nil && j.list.madeWay }

// MakesWay reports whether request s uninstalls the old version of a software package to make room for a new version.
func (j *Job) MakesWay(s Step) bool {
	return s == MakeWay || s == Execute && j.removes() && j.list.hasSuccessor(j.current())
}

// Surveyed reports whether the job has started and reads the whole of the given LwM2M object from the device. If so,
// the caller need not read it too. The path must name the object for firmware components or for software packages.
func (j *Job) Surveyed(object lwm2m.Path) bool { return j.Stage != Planned && j.readPath() == object }

func (j *Job) removes() bool { i := j.current(); return i != nil && i.remove }

func (i *item) String() string { return strings.TrimSpace(i.Name + " " + i.Version) }

// label returns a prefix such as "app 1.2: " for messages about the package that a multi-package update is working on.
// It returns "" if there is no such package.
func (j *Job) label() string {
	if i := j.current(); i != nil {
		return i.String() + ": "
	}
	if j.checksSource() {
		return (&item{Package: j.Package}).String() + ": "
	}
	return ""
}

// proceed advances a multi-item update: it starts the next item, or a Read that finds out what the device has
// installed. If nothing is left to do, it ends the job successfully.
func (m machine) proceed() {
	switch l := m.list; {
	case m.checkNextSource():
	case l.next(firmwareKind) >= 0:
		if m.begin(l.next(firmwareKind), target{}) {
			m.read(0)
		}
	case l.next(componentKind) >= 0 || l.next(anyKind) >= 0:
		m.beginSurvey(componentKind)
	case l.next(packageKind) >= 0 || l.only:
		m.beginSurvey(packageKind)
	case l.recheck:
		m.beginSurvey(componentKind)
	case l.hasChanged():
		if m.surveys() && m.delivery != noDelivery {
			m.bytes = m.Image.Size // see beginSurvey
		}
		m.conclude(Done, l.summary())
	default:
		m.conclude(Already, l.summary())
	}
}

func (l *list) hasChanged() bool {
	return slices.ContainsFunc(l.items, func(i item) bool { return i.progress == changed })
}

// switchToItem makes the item with the given index the current one in a multi-package update. t is the object instance
// through which it is installed. All per-item state is reset, except Job.Package and Job.Image.
func (m machine) switchToItem(at int, t target) {
	old := *m.Job
	*m.Job = Job{
		Holder: old.Holder, Package: old.Package, Token: old.Token, Image: old.Image, Stage: Check, target: t, list: old.list,
		resolved: true, leftover: old.HasLeftover(), rebooted: old.rebooted, blockSize: old.blockSize,
		touched: old.touched && old.target == t && old.attempts == 0, // inherited from the previous job
	}
	m.began[preparePhase] = old.began[preparePhase]
	m.list.at = at
	m.list.clearsOther = false
	if old.attempts > 0 {
		m.Token = m.device.NewToken() // the old URL must not serve another image
	}
}

// beginSurvey schedules a Read to find out what the device has installed. k selects firmware components or software
// packages.
func (m machine) beginSurvey(k kind) {
	began := m.began
	delivery := m.delivery
	uri := m.uri
	m.switchToItem(-1, target{k, absent})
	// Keep the phase times and the delivery method of the last updated item. The job's final status shows them if
	// nothing more needs to be done.
	if m.list.hasChanged() {
		m.began = began
		m.delivery = delivery
		m.uri = uri
	}
	m.read(0)
}

// begin makes the list item with the given index the current item, and reports whether it can be processed.
// It fails the job if the device's settings forbid updates, or if an item to install has no URL.
func (m machine) begin(at int, t target) bool {
	m.switchToItem(at, t)
	i := m.current()
	if i.Package != m.Package {
		m.Package = i.Package
		m.Image = Image{}
	}
	m.Force, m.VersionResource, m.resolved = i.force, i.versionResource, i.remove || !m.Image.IsZero()
	if m.kind == firmwareKind && i.URL == "" {
		m.Package.URL = m.device.url
	}
	if m.allowed() && !i.remove && m.Package.URL == "" {
		m.failFor(campaign.NoImage, "The package has no URL.")
	}
	return !m.Ended()
}

// beginAt starts installing or removing the list item with the given index, and schedules its first request. r is the
// status just read from the object instance that the item will use.
func (m machine) beginAt(at int, k kind, r reading) {
	if !m.begin(at, target{k, r.instance}) {
		return
	}
	m.versionBefore = r.version
	m.versionNow = r.version
	if m.removes() {
		m.current().instance = r.instance
	}
	if needsBattery := m.device.minBattery > 0 && m.list.hasSuccessor(m.current()); m.removes() && !needsBattery {
		m.lastRead = m.now
		m.execute(r)
	} else {
		m.read(0)
	}
}

// survey decides the next step of a multi-item update, given the states of all firmware components or all
// software packages on the device.
func (m machine) survey(all readings) {
	m.errors = 0
	m.cutOffs = 0
	if m.kind == componentKind {
		m.surveyComponents(all)
	} else {
		m.surveyPackages(all)
	}
}

// convertToComponentUpdate makes the job install its firmware through the LwM2M object for firmware components (33629).
// It is used for devices that lack the standard Firmware Update object (5).
func (m machine) convertToComponentUpdate() {
	if m.list == nil {
		m.list = &list{items: []item{{Package: m.Package, force: m.Force}}}
	}
	i := m.current()
	i.kind = componentKind
	i.standsIn = true
	m.beginSurvey(componentKind)
}

// endItem records the outcome s of the current list item, and of the components that were installed
// with it. After a success it continues with the rest of the list; a failure ends the job.
func (m machine) endItem(s Stage, text string) {
	l := m.list
	if s == Failed {
		if m.cause != campaign.Silence { // msgcode.OfFailure recognizes silence by the beginning of the text
			text = m.label() + text
		}
		m.failList(m.cause, text)
		return
	}
	i := m.current()
	l.madeWay = l.hasSuccessor(i)
	i.progress = changed
	if s == Already {
		i.progress = unchanged
	}
	if m.kind == firmwareKind {
		i.note = text
		l.firmware = new(*m.Job)
	}
	for n := range l.items {
		if l.items[n].progress == held {
			l.items[n].progress = changed
		}
	}
	if m.kind == packageKind && !i.remove {
		l.recheck = slices.ContainsFunc(l.items, func(i item) bool { return i.kind == componentKind && i.progress == changed })
	}
	if m.versionNow != m.versionBefore || m.kind != firmwareKind {
		l.watched = m.VersionPath()
		l.newVersion = m.versionNow
		l.usualGap = m.usualGap
	}
	switch {
	case l.hasMoreWork() && m.overdue:
		m.failList(campaign.NotInstalled, "The device came back online too late for the remaining items of the update.")
	case l.madeWay: // install the new version even after a cancellation
		l.cut = l.cut || m.stopped
		m.proceed()
	case l.hasMoreWork() && (m.stopped || l.cut):
		m.failList(campaign.Withdrawn, "Cancelled.")
	default:
		m.proceed()
	}
}

// failItem fails the job with a message that is attributed to the list item with the given name.
func (m machine) failItem(name string, cause campaign.Cause, text string) {
	n := slices.IndexFunc(m.list.items, func(i item) bool { return i.Name == name && i.progress <= held })
	if n >= 0 {
		name = m.list.items[n].String()
	}
	m.failList(cause, name+": "+text)
}

// failList fails a multi-package update. It extends the given message with what the update has already changed on the
// device.
func (m machine) failList(cause campaign.Cause, text string) {
	m.cause = cause
	// Unfit is reported only if no earlier item has changed the device.
	if cause == campaign.Unfit && m.list.hasChanged() {
		m.cause = campaign.NotReady
	}
	m.conclude(Failed, text+m.listRemark())
}

// listRemark returns sentences that describe what a failed or cancelled multi-item update has nevertheless
// changed on the device. They are appended to the job's final message.
func (j *Job) listRemark() (remark string) {
	if j.mayLackOldVersion() {
		remark = fmt.Sprintf(" The device was told to uninstall the previous version, "+
			"and may no longer run %s.", cmp.Or(j.versionBefore, "the old version"))
	}
	if j.list != nil && j.list.hasChanged() {
		remark += " Completed before that: " + j.list.summary()
	}
	return remark
}

// mayLackOldVersion reports whether the device may be left without a software package: it was told to
// uninstall the old version, and has not reported the new version yet.
func (j *Job) mayLackOldVersion() bool {
	return j.MadeWay() && !j.removes() && !j.surveys() && j.versionNow != j.Package.Version
}

// summary returns a message for users that says which packages the update has installed, removed or left unchanged. An
// example is "Installed app 1.2. Removed logger."
func (l *list) summary() string {
	var notes, installed, removed, had, lacked []string
	for _, i := range l.items {
		switch {
		case i.progress < changed:
		case i.note != "":
			notes = append(notes, i.String()+": "+i.note)
		case i.progress == changed && i.remove:
			removed = append(removed, i.String())
		case i.progress == changed:
			installed = append(installed, i.String())
		case i.remove:
			lacked = append(lacked, i.String())
		default:
			had = append(had, i.String())
		}
	}
	say := func(format string, names []string) {
		if len(names) > 0 {
			notes = append(notes, fmt.Sprintf(format, strings.Join(names, ", ")))
		}
	}
	say("Installed %s.", installed)
	say("Removed %s.", removed)
	say("The device already runs %s.", had)
	say("The device does not have %s.", lacked)
	if len(notes) == 0 {
		return "The device has no software packages."
	}
	return strings.Join(notes, " ")
}

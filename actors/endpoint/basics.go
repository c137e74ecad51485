package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/firmware"
	"dormouse/codec/coap"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
)

// basics lists the LwM2M paths that the server reads automatically after a device registers. They cover the device's
// identity, connectivity, location, software packages and firmware components. A path is read only if the device
// supports it, and only when no other request is waiting.
var basics = [...]lwm2m.Path{
	lwm2m.NewPath(3, 0), lwm2m.NewPath(4, 0), lwm2m.NewPath(6, 0),
	lwm2m.NewPath(firmware.PackageObject), lwm2m.NewPath(firmware.ComponentObject),
}

// deviceIndex is the index of the Device object's instance in the array basics.
const deviceIndex = 0

// packagesIndex is the index of the software packages path (LwM2M object 9) in the array basics.
var packagesIndex = slices.Index(basics[:], lwm2m.NewPath(firmware.PackageObject))

// basicRead returns the Read request for the path basics[i], including the list of resources that the server needs from
// it.
func basicRead(i int) agenda.Read {
	r := agenda.Read{Path: basics[i], Idle: true, Stores: true}
	if firmware.IsSoftware(r.Path) {
		r.Resources = firmware.StatusResources(r.Path)
	} else {
		r.Resources = basicResources[r.Path.Object()]
		r.Partial = true
	}
	return r
}

var basicResources = map[uint16][]uint16{3: {0, 1, 2, 3, 9, 18}, 4: {2, 8, 9, 10}, 6: {0, 1, 2, 5}}

// basicsFor is how long automatically read device information, such as the model, counts as fresh. A device
// that registers again with the same objects within this time is normally asked only for its firmware version.
const basicsFor = time.Hour

// basicsWork reads a device's basic information, such as its model and firmware version, after the device registers. A
// Read that fails temporarily is retried a few times, and a Read that the device rejects is not.
type basicsWork struct{ adapter }

func (e *Endpoint) basics() basicsWork { return basicsWork{adapter{Endpoint: e}} }

func (e basicsWork) Due(time.Time) agenda.Due { return agenda.WhenAwake.If(e.at.Unread) }

// unread tracks which of the automatic Read requests after a registration are still pending. Bit i of each mask stands
// for the path basics[i].
type unread struct {
	set     uint8 // the Reads that still have to be sent
	yielded uint8 // the Reads that have already been abandoned once in favour of an operation
	known   bool  // set is valid; otherwise it must be rebuilt if Contact.Unread is true

	doubtsVersion bool // the device has registered again, and set does not yet say whether to read its firmware version
}

// planAll schedules the Read requests that fetch a device's basic information after it registers. If they were
// scheduled recently, it starts over only if the device may have been updated or its object list has changed (relisted
// is true).
func (e basicsWork) planAll(now time.Time, relisted bool, fx *Effects) {
	r := e.reg()
	if !e.readsBasics() {
		e.own.basics = unread{known: true}
		e.at.Unread = false
		return
	}
	defer e.planDisturbed()
	if age := now.Sub(r.Looked); age >= 0 && age < basicsFor && !relisted &&
		!e.installed().MayBeUpdatedWithin(now, basicsFor) {
		if packages := lwm2m.NewPath(firmware.PackageObject); e.hasBasic(packages) && e.installed().MayMissPackage(fx) {
			e.unreadBasics()
			e.plan(packagesIndex, true) // someone may have repaired the device on site
		}
		e.doubtVersion()
		return // the remaining Reads of the previous plan continue
	}
	// The pending Reads need no record of their own. The registration, which a Register writes anyway, stores when they
	// were planned, and a path counts as read once values have arrived after that time.
	r.Looked = now
	e.own.basics = unread{known: true}
	for i, p := range basics {
		if e.hasBasic(p) {
			e.own.basics.set |= 1 << i
		}
	}
	e.at.Unread = e.own.basics.set != 0
}

// doubtVersion arranges a check of the firmware version, because a Register may be the only sign of an update. It reads
// nothing from the store, which can wait until the node has time for idle requests.
func (e basicsWork) doubtVersion() {
	if !e.hasBasic(basics[deviceIndex]) {
		return
	}
	e.own.basics.known = e.own.basics.known || !e.at.Unread
	e.own.basics.doubtsVersion = true
	e.at.Unread = true
}

// isVersionStale reports whether the device has reported a firmware version, but not since its latest Register.
func (e basicsWork) isVersionStale() bool {
	if !e.readValues() {
		return false
	}
	version, isKnown := e.values[firmwareVersionPath]
	return isKnown && e.isBeforeRegister(version.Arrival)
}

// readsBasics reports whether the automatic reading of device information after a registration is enabled. It can be
// turned off for the server or for the device.
func (e basicsWork) readsBasics() bool {
	return e.shard.Env.Settings().ReadAfterRegister && !e.flag(builtInOffSetting)
}

// hasBasic reports whether the device announced the path p in its registration. If p names a whole object, the device
// must have announced an instance of it.
func (e basicsWork) hasBasic(p lwm2m.Path) bool {
	if p.Len() == 1 {
		return listsInstanceOf(&e.reg().Objects, p)
	}
	return listed(&e.reg().Objects, p)
}

func listsInstanceOf(list *link.ObjectList, object lwm2m.Path) bool {
	return slices.ContainsFunc(list.Objects, func(o link.Object) bool {
		return o.Path.Len() == 2 && object.Contains(o.Path)
	})
}

func listed(list *link.ObjectList, p lwm2m.Path) bool {
	return slices.ContainsFunc(list.Objects, func(o link.Object) bool { return o.Path == p })
}

// unreadBasics returns a bit mask in which bit i is set if the path basics[i] still has to be read from the device.
// After a server restart, it rebuilds the mask by checking which values have not arrived yet.
func (e basicsWork) unreadBasics() uint8 {
	if e.own.basics.doubtsVersion && e.isVersionStale() {
		e.own.basics.set |= 1 << deviceIndex
	}
	e.own.basics.doubtsVersion = false
	if e.own.basics.known || !e.at.Unread {
		return e.own.basics.set
	}
	if !e.readValues() {
		return 0
	}
	e.own.basics.known = true
	if !e.readsBasics() {
		return e.own.basics.set
	}
	for i, p := range basics {
		refused := !e.refusalsOf(e.reg().Looked, readText(p)).Last.Before(e.reg().Looked.Truncate(time.Millisecond))
		// After a restore, the object list is as old as the backup, so the device may have gained instances.
		mayHaveGained := e.isPlannedByRestore() && firmware.IsSoftware(p) && e.lists(p.Object())
		isWanted := e.isRetryLeft(i) || e.nextAttempt(i) == 0 && !e.isAlreadyRead(p) && !refused || e.needsOnlyVersion(i)
		if isWanted && (e.hasBasic(p) || mayHaveGained) {
			e.own.basics.set |= 1 << i
		}
	}
	return e.own.basics.set
}

// isAlreadyRead reports whether the scheduled Read of the path p can be skipped, because its values have arrived in the
// meantime. Any known firmware or software version under p must be among those new values.
func (e basicsWork) isAlreadyRead(p lwm2m.Path) (came bool) {
	since := e.reg().Looked.UnixNano()
	// After a restore from a backup, only versions must be read again. For other paths, a value of any age suffices.
	anyValueWillDo := e.isPlannedByRestore() && !firmware.IsSoftware(p) && !p.Contains(firmwareVersionPath)
	for value, at := range e.values {
		switch {
		case !p.Contains(value):
		case anyValueWillDo:
			came = true
		case at.Order() >= since:
			came = came || provesRead(value)
		case value == firmwareVersionPath || firmware.IsSoftwareVersion(value):
			return false
		}
	}
	return came
}

// needsOnlyVersion reports whether a Read of the firmware version can replace that of basics[i], whose other values are fresh.
func (e basicsWork) needsOnlyVersion(i int) bool {
	return i == deviceIndex && e.nextAttempt(i) == 0 && e.reg().Since.After(e.reg().Looked) && e.isVersionStale() && e.isAlreadyRead(basics[i])
}

// provesRead reports whether the arrival of a value shows that the Read of its basic path has taken place. Devices also
// report their battery level or their signal in notifications and Sends, which bring neither the model nor the cell.
func provesRead(value lwm2m.Path) bool {
	witnesses, isRestricted := readWitnesses[value.Object()]
	return !isRestricted || slices.Contains(witnesses, value.Resource())
}

// readWitnesses lists by object the resources that normally arrive only in the response to a Read: manufacturer, model and
// serial number, and the bearers, addresses, cell and network.
var readWitnesses = map[uint16][]uint16{3: {0, 1, 2}, 4: {0, 1, 4, 8, 9, 10}}

// basicTask is an in-flight Read request for one part of a device's basic information, such as its location.
type basicTask struct {
	ownRead
	index int
}

// Next sends the next pending Read of basic information, and reports whether it has sent one.
func (e basicsWork) Next(now time.Time, fx *Effects) bool {
	// This check comes before any read of the store, because every device in a registration storm reaches it.
	if !e.at.Unread || e.silent || !e.campaigns().NeedsBasics() && !e.admitIdleRequest(now, fx) {
		return false
	}
	set := e.unreadBasics()
	for _, retries := range [...]bool{false, true} { // a Read that keeps failing must not delay the others
		for i, p := range basics {
			if set&(1<<i) == 0 || e.isRetryLeft(i) != retries || retries && !e.isRetryDue(now, i) {
				continue
			}
			e.plan(i, false)
			if !e.isRequestPaused(now, readText(p)) && e.readBasic(now, i, fx) {
				e.at.Unread = true // until the response arrives, so that a crash does not lose the last Read
				return true
			}
			e.endWaitForPackages(now, i, fx)
		}
	}
	if e.own.basics.known && e.own.basics.set == 0 {
		e.at.Unread = false
		e.saveContact = true
	}
	return false
}

// readText returns the command that reads p, such as "read /3/0". The text is the key for counting how often a device
// has rejected that command.
func readText(p lwm2m.Path) string { return "read " + p.String() }

// readBasic sends a Read request for the path basics[i]. It sends nothing and returns false if the device has already
// rejected every content format.
func (e basicsWork) readBasic(now time.Time, i int, fx *Effects) (sent bool) {
	t := &basicTask{index: i}
	read := basicRead(i)
	if e.needsOnlyVersion(i) {
		read = agenda.Read{Path: firmwareVersionPath, Idle: true, Stores: true}
	}
	if !t.prepare(e.Endpoint, now, read) {
		e.countRefusals(now, readText(basics[i]), agenda.MaxRefusals)
		return false
	}
	e.ask(now, t, fx)
	return true
}

// plan adds basics[i] to the pending Reads if wanted is true, and removes it otherwise.
func (e basicsWork) plan(i int, wanted bool) {
	e.own.basics.set &^= 1 << i
	if wanted {
		e.own.basics.set |= 1 << i
	}
	e.at.Unread = e.own.basics.set != 0
	e.saveContact = true
}

// haveRead cancels the pending automatic Read of the path p. It is called when another request has just fetched the
// same values.
func (e basicsWork) haveRead(p lwm2m.Path) {
	if i := slices.Index(basics[:], p); i >= 0 && e.unreadBasics() != 0 {
		e.plan(i, false)
		e.setNextAttempt(i, 0)
	}
}

func (t *basicTask) stopped(e *Endpoint, now time.Time, end agenda.End) {
	if end.Stop != agenda.Yielded || !e.basics().planAgain(t.index) {
		e.basics().planRetry(now, t.index)
	}
}

// planAgain reschedules the Read of the path basics[i] after it was cancelled in favour of a user's operation. This is
// allowed once per Read, and further calls return false.
func (e basicsWork) planAgain(i int) (planned bool) {
	planned = e.own.basics.yielded&(1<<i) == 0
	if planned {
		e.own.basics.yielded |= 1 << i
		e.plan(i, true)
	}
	return planned
}

func (t *basicTask) answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	e.basics().basicAnswered(now, t, end, fx)
	e.basics().endWaitForPackages(now, t.index, fx)
}

// basicAnswered handles the outcome of an automatic Read of device information, and stores the returned values. A
// temporary failure or an unsupported content format leads to a retry. Other failures are counted, so that the server
// pauses a Read that keeps failing.
func (e basicsWork) basicAnswered(now time.Time, t *basicTask, end agenda.End, fx *Effects) {
	if end.Lost() || end.Busy() || t.split != nil && t.split.WasDisturbed() {
		e.planRetry(now, t.index)
		if end.Succeeded() { // the earlier parts of a split Read have brought values
			t.take(e.Endpoint, now, end, fx)
		}
		return
	}
	attempt := e.nextAttempt(t.index)
	_, otherFormat := t.take(e.Endpoint, now, end, fx)
	e.setNextAttempt(t.index, 0)
	e.own.basics.set &^= 1 << t.index // the response may have planned the Read that it answers
	switch {
	case otherFormat:
		e.plan(t.index, true)
	case end.Succeeded() && t.Path == lwm2m.NewPath(firmware.PackageObject) && e.installed().HasDoubts():
		e.setNextAttempt(t.index, attempt) // the response has left a package in doubt, so it counts as disturbed
		e.planRetry(now, t.index)
	case end.Succeeded() && t.split == nil:
	case end.Succeeded():
		e.countRefusals(now, readText(basics[t.index]), 1) // the device did reject the Read of the whole path
	case t.split != nil && !end.Lost():
		e.countRefusals(now, readText(basics[t.index]), agenda.MaxRefusals)
		e.refusedValue([]lwm2m.Path{t.Path}, coap.InternalServerError, fx)
	default:
		e.countRefusals(now, readText(basics[t.index]), 1)
		e.refusedValue([]lwm2m.Path{t.Path}, end.Response.Code, fx)
	}
	if e.own.basics.set == 0 {
		e.at.Unread = false
		e.saveContact = true
	}
}

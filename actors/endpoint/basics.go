package endpoint

import (
	"math/bits"
	"slices"
	"time"

	"dormouse/actors/firmware"
	"dormouse/actors/internal/agenda"
	"dormouse/actors/internal/backoff"
	"dormouse/actors/overload"
	"dormouse/codec/coap"
	"dormouse/codec/format"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
)

// basics lists the paths of a device's basic information: manufacturer, serial number, firmware and battery; signal
// and cell; position; software packages; and components. After a Register, the server reads those paths that the
// device lists, as soon as no other work is waiting for the device.
//
// The pending Reads need no record of their own. The registration, which a Register writes anyway, stores when they
// were planned, and a path counts as read once values have arrived after that time. A Read that the device rejects is
// not repeated. basics_retry.go repeats a disturbed Read a few times.
var basics = [...]lwm2m.Path{
	lwm2m.NewPath(3, 0), lwm2m.NewPath(4, 0), lwm2m.NewPath(6, 0),
	lwm2m.NewPath(firmware.PackageObject), lwm2m.NewPath(firmware.ComponentObject),
}

// packagesIndex is the position of object 9 in basics.
var packagesIndex = slices.Index(basics[:], lwm2m.NewPath(firmware.PackageObject))

// basicRead returns the Read of basics[i]. Its Resources are the resources that the server uses.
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

// basicsFor is how long the basic information stays valid for a device that registers repeatedly with the same
// objects.
const basicsFor = time.Hour

// basicsWork reads a device's basic information.
type basicsWork struct{ adapter }

func (e *Endpoint) basics() basicsWork { return basicsWork{adapter{Endpoint: e}} }

func (e basicsWork) Due(time.Time) agenda.Due { return agenda.WhenAwake.If(e.at.Unread) }

// unread tracks the pending Reads of basic information. Bit i of each mask stands for basics[i].
type unread struct {
	set     uint8 // the Reads that still have to be sent
	yielded uint8 // the Reads that have already been abandoned once in favour of an operation
	known   bool  // set is valid; otherwise it must be rebuilt if Contact.Unread is true
}

// planAll schedules the Reads of the device's basic information (see basics) after a Register. It keeps the previous
// schedule if that is younger than basicsFor, unless the device's object list has changed (relisted is true) or the
// device may just have been updated.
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
		return // the remaining Reads of the previous plan continue
	}
	r.Looked = now
	e.own.basics = unread{known: true}
	for i, p := range basics {
		if e.hasBasic(p) {
			e.own.basics.set |= 1 << i
		}
	}
	e.at.Unread = e.own.basics.set != 0
}

// readsBasics reports whether the server should read the device's basic information after a Register. The node's
// settings and the device's settings can each turn that off, and it requires format level 2.
func (e basicsWork) readsBasics() bool {
	return e.shard.Env.Settings().ReadAfterRegister && e.shard.Env.level() >= format.Second && !e.flag(builtInOffSetting)
}

// hasBasic reports whether the device lists p, which is an element of basics. A path to a whole object counts only if
// the device lists an instance of the object, and only from format level 4 on.
func (e basicsWork) hasBasic(p lwm2m.Path) bool {
	if p.Len() == 1 {
		return e.shard.Env.level() >= format.Fourth && listsInstanceOf(&e.reg().Objects, p)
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

// unreadBasics returns the mask of the Reads that still have to be sent. After a restart, it rebuilds the mask from
// the paths for which no value has arrived.
func (e basicsWork) unreadBasics() uint8 {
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
		isWanted := e.isRetryLeft(i) || e.nextAttempt(i) == 0 && !e.isAlreadyRead(p) && !refused
		if isWanted && (e.hasBasic(p) || mayHaveGained) {
			e.own.basics.set |= 1 << i
		}
	}
	return e.own.basics.set
}

// isAlreadyRead reports whether the scheduled Read of p, an element of basics, can be skipped because its values have
// already arrived. That is the case if a value below p has arrived since the Read was scheduled, and no firmware or
// software version below p is older than that. After a restore from a backup, only versions must be read again, so a
// value of any age suffices for the paths that contain no version.
func (e basicsWork) isAlreadyRead(p lwm2m.Path) (came bool) {
	since := e.reg().Looked.UnixNano()
	anyValueWillDo := e.isPlannedByRestore() && !firmware.IsSoftware(p) && !p.Contains(firmwareVersionPath)
	for value, at := range e.values {
		switch {
		case !p.Contains(value):
		case at.Order() >= since || anyValueWillDo:
			came = true
		case value == firmwareVersionPath || firmware.IsSoftwareVersion(value):
			return false
		}
	}
	return came
}

// Background requests, for which no user is waiting, are rate-limited so that they add little load when a whole fleet
// registers at once. A shard allows a burst of spareBurst devices, and then one device every spareEvery. The other
// devices get their requests when they next send a message.
const (
	spareBurst = 3
	spareEvery = time.Second
)

// spare reports whether the shard may start a background request now, and if so, counts the request against the shard's
// rate limit. It returns false if the limit is reached or the node is overloaded.
func (s *Shard) spare(now time.Time) bool {
	if s.Env.behind(overload.PostponeReads) {
		return false
	}
	if full := now.Add(-spareBurst * spareEvery); s.spared.Before(full) {
		s.spared = full
	}
	if s.spared.Add(spareEvery).After(now) {
		return false
	}
	s.spared = s.spared.Add(spareEvery)
	return true
}

// basicTask is the Read of basics[index].
type basicTask struct {
	ownRead
	index int
}

// Next sends the next pending Read of basic information, and reports whether it has sent one.
func (e basicsWork) Next(now time.Time, fx *Effects) bool {
	// This check comes before any read of the store, because every device in a registration storm reaches it.
	if !e.at.Unread || e.silent || !e.campaigns().NeedsBasics() && !e.onlySoftwareIsLeft() && !e.shard.spare(now) {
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

// onlySoftwareIsLeft reports whether only the Reads of packages and components remain, and overload does not postpone
// them. These Reads are exempt from the rate limit, because the device's earlier Reads have used up the burst.
func (e basicsWork) onlySoftwareIsLeft() bool {
	set := e.own.basics.set
	return set != 0 && firmware.IsSoftware(basics[bits.TrailingZeros8(set)]) &&
		!e.shard.Env.behind(overload.PostponeReads)
}

// readText returns the key under which rejections of a Read of p are counted.
func readText(p lwm2m.Path) string { return "read " + p.String() }

// readBasic sends the Read of basics[i], unless the device has rejected all content formats.
func (e basicsWork) readBasic(now time.Time, i int, fx *Effects) (sent bool) {
	t := &basicTask{index: i}
	if !t.prepare(e.Endpoint, now, basicRead(i)) {
		e.countRefusals(now, readText(t.Path), backoff.MaxRefusals)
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

// haveRead removes p from the pending Reads, because other work has just read it.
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

// planAgain reschedules the Read of basics[i] after it was cancelled to let an operation go first, and reports whether
// it has done so. Each Read is rescheduled in this way only once.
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

// basicAnswered handles the outcome of a Read of basic information, and stores the values that it has returned. It
// reschedules the Read after a temporary failure or a rejected content format. Other failures count as rejections, so
// that the server pauses a Read that keeps failing.
func (e basicsWork) basicAnswered(now time.Time, t *basicTask, end agenda.End, fx *Effects) {
	if (end.Lost() || end.Busy() || t.split != nil && t.split.WasDisturbed()) && e.planRetry(now, t.index) {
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
		e.countRefusals(now, readText(t.Path), 1) // the device did reject the Read of the whole path
	case t.split != nil && !end.Lost():
		e.countRefusals(now, readText(t.Path), backoff.MaxRefusals)
		e.refusedValue([]lwm2m.Path{t.Path}, coap.InternalServerError, fx)
	default:
		e.countRefusals(now, readText(t.Path), 1)
		e.refusedValue([]lwm2m.Path{t.Path}, end.Response.Code, fx)
	}
	if e.own.basics.set == 0 {
		e.at.Unread = false
		e.saveContact = true
	}
}

package firmware

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
)

// Event is an input to a job's state machine, such as a response from the device or a timer tick. Only
// types in this package implement it.
type Event interface{ apply(m machine) }

// Handle applies an event to the update job's state machine. It ignores the event if the job is completely
// finished (see [Job.Over]).
func (j *Job) Handle(now time.Time, d *Device, ev Event) {
	if !j.Over() {
		ev.apply(machine{j, now, d})
	}
}

// Created is the first event of a job. It fails the job immediately if the device's settings forbid the
// update or there is no URL for the package.
type Created struct{}

func (Created) apply(m machine) {
	if m.list != nil {
		m.allowed()
		return
	}
	if m.Package.URL == "" {
		m.Package.URL = m.device.url
	}
	if m.allowed() && m.Package.URL == "" {
		m.failFor(campaign.NoImage, "The package has no URL, and the device has no fwUpdateURL.")
	}
}

// Start is the event that starts a planned update job. It is sent once the device's earlier queued operations
// have been served.
type Start struct{}

func (Start) apply(m machine) {
	m.Stage = Check
	if m.list != nil {
		m.planFirstChecks()
		m.proceed()
		return
	}
	m.read(0)
}

// Cancel is the event that cancels an update job. Its effect depends on how far the update has come.
//
// Before the device is told to install, the job ends at once. Its record is kept until the package has been cleared
// from the device. Later, the job waits for the outcome, but does not repeat the request to install.
//
// If the device was told to uninstall a package's old version, the job still installs the new version. Only the
// remaining packages are skipped.
type Cancel struct{}

func (Cancel) apply(m machine) {
	if m.MadeWay() {
		m.list.cut = true
		return
	}
	if !m.Cancellable() {
		m.stopped = true
		return
	}
	m.cause = campaign.Withdrawn
	if m.list != nil {
		m.list.clearsOther = false
	}
	m.conclude(Cancelled, "Cancelled.")
	if m.touched {
		m.resets = 0
		m.errors = 0
		m.read(0)
	} else {
		m.clearNext()
	}
	if m.step != None {
		m.Verdict += " The package will be cleared from the device when the device next connects."
	}
	m.Verdict += m.listRemark()
}

// Withdrawn is the event with which a campaign cancels a job. It has the same effect as [Cancel].
type Withdrawn struct{}

func (Withdrawn) apply(m machine) { Cancel{}.apply(m) }

// PushBrokeOff is the event that warns an update job that the device may hold a partial firmware image. It is sent when
// an image write that the job did not make may have been interrupted.
type PushBrokeOff struct{}

func (PushBrokeOff) apply(m machine) { m.leftover = true }

// PushCompleted is the event that tells an update job that the device no longer holds a partial firmware image. It is
// sent when an image write that the job did not make has completed.
type PushCompleted struct{}

func (PushCompleted) apply(m machine) {
	m.leftover = false
	if m.kind == firmwareKind {
		m.noteCleared()
	}
}

// Resolved is the event that gives an update job the result of looking up its firmware image. The job asks for the
// lookup through [Job.WantsImage].
type Resolved struct {
	Fetch bool   // copied from the request
	Probe bool   // copied from the request
	URL   string // copied from the request; needed only for a job with a list
	Image Image
	Err   error
}

func (ev Resolved) apply(m machine) {
	switch {
	case m.resolved || m.Ended() || ev.Fetch != m.fetch || ev.Probe != m.checksSource():
	case m.list != nil && ev.URL != m.Package.URL: // the result is for an earlier package
	case ev.Err != nil:
		ImageFailed{ev.Err}.apply(m)
	case ev.Image.Size == 0 && (ev.Fetch || !ev.Image.IsZero()):
		m.failFor(campaign.NoImage, "The package is empty.")
	default:
		m.Image = ev.Image
		m.resolved = true
		m.imageFailing = time.Time{}
		m.waiting = ""
		m.due = time.Time{}
		if ev.Probe {
			m.sourceChecked()
		}
	}
}

// ImageFailed is the event that reports that the node could not read the firmware image.
type ImageFailed struct{ Err error }

// While the node cannot provide an image, the job retries every imagePause and fails after
// imagePatience.
const (
	imagePause    = 15 * time.Second
	imagePatience = time.Hour
)

func (ev ImageFailed) apply(m machine) {
	if m.imageFailing.IsZero() {
		m.imageFailing = m.now
	}
	reason := strings.TrimSuffix(ev.Err.Error(), ".")
	var permanent *ImageError
	switch {
	case !m.isBeforeInstall():
	case errors.As(ev.Err, &permanent):
		m.failFor(campaign.NoImage, "%s %.1000s.", m.lastFailure.text, reason)
	case m.now.Sub(m.imageFailing) >= imagePatience:
		m.failFor(campaign.NoImage, "The server tried for an hour, but could not fetch the package: %.1000s.", reason)
	default:
		m.due = m.now.Add(imagePause)
		m.waitFor("The server could not fetch the package and will try again: %.1000s.", reason)
	}
}

// Sent is the event that tells the job that the request from [Job.Next] is being sent. The datagram leaves
// once the job's new state has been committed to the store.
type Sent struct {
	MessageID uint16
	Token     string

	at time.Time
}

func (ev Sent) apply(m machine) {
	m.waiting = ""
	m.imageFailing = time.Time{}
	switch {
	case !m.step.writes():
		return
	case m.step == WriteBlock:
		m.blockSent(ev.Token)
	case m.step == Execute && m.Stage == Ready:
		m.becomeInstall()
	case m.step == MakeWay:
		m.list.madeWay = true
	}
	if m.sent.Token == "" {
		m.sent = ev
		m.sent.at = m.now
	}
}

// Answer is the event that delivers the device's response to the request returned by Job.Next.
type Answer struct {
	Code     coap.Code
	Nodes    []lwm2m.Node // the values, if the request was a Read
	Fault    string       // why the response is unusable, or "" if it is usable
	InParts  bool         // the read was made one listed instance at a time
	Repeated bool         // the request was sent more than once
	Block    *coap.Block  // the response's Block1 option, if any
	Size1    int          // the response's Size1 option, or 0
}

func (a Answer) apply(m machine) {
	m.enter(preparePhase)
	if m.step.writes() {
		a.Repeated = a.Repeated || m.unanswered > 0 && m.step != WriteBlock
		m.unanswered = 0
	}
	switch m.step {
	case ReadVersion:
		m.versionRead(a)
	case ReadBattery:
		m.batteryRead(a)
	case ReadObject:
		m.objectRead(a)
	case ResetByURI, ResetByPackage, ResetByCancel, MakeWay, Activate, Create:
		m.resetAnswered(a)
	case Reboot:
		m.rebootAnswered(a)
	case WriteURI:
		m.uriAnswered(a)
	case WriteBlock:
		m.blockAnswered(a)
	case Execute:
		m.executeAnswered(a)
	}
}

// NoAnswer is the event that reports that the device will not answer the job's request. The device either sent a CoAP
// Reset, or acknowledged the request and never responded. Complete silence causes no event, and the job keeps waiting.
type NoAnswer struct{}

func (NoAnswer) apply(m machine) {
	if m.step.writes() {
		m.giveUpWrite()
		return
	}
	m.readFailed("the device did not respond")
}

// Registered is the event that reports that the device sent a full Register, which may mean that it has
// rebooted.
type Registered struct {
	Slept    time.Duration // time since the last check-in; 0 for a device that does not sleep
	Lifetime time.Duration // the registration lifetime; 0 means unlimited
	// CutOffRead is true if the Register arrived instead of the response to a Read. The Read may have
	// caused the device to restart.
	CutOffRead bool
}

// unknownGap is the check-in interval that is assumed for a device that has neither a known check-in
// pattern nor a registration lifetime.
const unknownGap = 5 * time.Minute

// IsCheckIn reports whether the device registered because of a routine wake-up rather than a restart. Some sleeping
// devices register every time they wake.
//
// usualGap is the device's normal interval between wake-ups. It must be measured before the update, because a device in
// a boot loop also registers at regular intervals.
func (ev Registered) IsCheckIn(usualGap time.Duration) bool {
	gap := cmp.Or(usualGap, ev.Lifetime, unknownGap)
	return ev.Slept >= min(gap, cmp.Or(ev.Lifetime, gap))/3
}

func (ev Registered) apply(m machine) {
	if m.Stage == Planned {
		return
	}
	m.registers++
	if m.Stage == Probation && ev.IsCheckIn(m.usualGap) {
		m.registers = 0
	}
	if m.sent.Token != "" {
		m.giveUpWrite()
	} else if ev.CutOffRead && m.step != None {
		m.readCutOff()
	}
	if refuses := m.errors > 0 && m.registers > 1 && !m.silenceLimit().IsZero(); m.step != None && !refuses {
		m.read(0)
	}
}

// NewSession is the event that reports that the device has performed a new DTLS handshake, and so has
// forgotten the server's message IDs.
type NewSession struct{}

func (NewSession) apply(m machine) {
	if m.sent.Token != "" {
		m.giveUpWrite()
	}
}

// Updated is the event that reports that the device has sent a registration Update.
type Updated struct{}

func (Updated) apply(m machine) {
	if m.Stage == Probation {
		m.idle = m.device.Probation // the Update shows that the new firmware works
	}
	m.readNow()
}

// Reported is the event that gives an update job resource values that it did not request, such as those in a
// notification from the device.
type Reported struct{ Nodes []lwm2m.Node }

func (ev Reported) apply(m machine) {
	if m.surveys() {
		return
	}
	pathState := m.path(m.layout().state)
	pathResult := m.path(m.layout().result)
	for _, n := range ev.Nodes {
		if n.Path != pathState && n.Path != pathResult {
			continue
		}
		v, _ := number(n.Value)
		if _, stamped := n.At.Resolve(m.now); n.Path == pathState && v == stateDownloading && (m.uriTaken || m.Exclusive() && !stamped) {
			m.started = true // the download may finish before the next Read
		}
		if n.Path == pathState && m.kind.stateOf(v) != m.last.state || n.Path == pathResult && m.kind.resultOf(v) != m.last.result {
			m.readNow()
		}
	}
}

// Downloaded is the event that reports up to which byte offset a node has served the image to the
// device.
type Downloaded struct{ Bytes int64 }

func (ev Downloaded) apply(m machine) { m.recordServedBytes(ev.Bytes) }

// Tick is the timer event of an update job. The caller delivers it when the time returned by [Job.Wake] may
// have been reached.
type Tick struct{}

func (Tick) apply(m machine) {
	if limit := m.silenceLimit(); !limit.IsZero() && !m.now.Before(limit) {
		m.endAfterSilence()
	}
}

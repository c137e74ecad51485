package virtual

import (
	"time"

	"dormouse/bench/crowd"
	"dormouse/bench/device/secure"
	"dormouse/bench/scenario"
	"dormouse/bench/scenario/results"
)

const (
	maxQueue    = 8  // jobs of one device
	maxAttempts = 10 // of one job
	retryPause  = 5 * time.Second
)

// Why an action fails, beside the codes of CoAP and the alerts of DTLS.
const (
	succeeded     = ""
	noAnswer      = "no answer"
	reset         = "Reset"
	noLocation    = "2.01 without a location"
	sessionEnded  = "the server ended the session"
	notRegistered = "not registered"
	mute          = "mute since an update"
	notObserved   = "not observed"
	overrun       = "too many actions wait at the device"
	notBegun      = "not begun when the phase ended"
	unfinished    = "unfinished"
)

// job is one action of one device, with all its attempts.
type job struct {
	action   scenario.Action
	due      time.Duration
	counter  *results.Counter // of the phase in which it was due
	stream   *stream          // nil: the device does it by itself
	next     *job
	attempts int
	repeated bool // a datagram was sent again

	state       jobState
	deadline    time.Duration
	timeout     time.Duration // doubles with each retransmission
	retransmits int           // that are left

	handshake *secure.Initiator
	shakeFrom time.Duration

	request []byte
	block   uint16 // of a gateway's object list
	id      uint16
	token   [8]byte
}

type jobState uint8

const (
	pausing      jobState = iota // before an attempt
	shaking                      // a flight of the handshake is out
	connecting                   // the TCP connection is being made
	asking                       // the request is out
	acknowledged                 // the response comes separately
)

func (f *Fleet) newJob(d *device, a scenario.Action) *job {
	f.pending++
	return &job{action: a, due: f.now, counter: f.recorder.Counter(d.group.Name, a)}
}

func (d *device) has(a scenario.Action) bool {
	for j := d.job; j != nil; j = j.next {
		if j.action == a {
			return true
		}
	}
	return false
}

// submit starts a job, or queues it behind those that the device has.
func (f *Fleet) submit(d *device, j *job) {
	if j.action.ByServer() {
		f.await(d, j)
		return
	}
	last := &d.job
	queued := 0
	for ; *last != nil; last = &(*last).next {
		queued++
	}
	if queued >= maxQueue+d.group.EndDevices {
		f.record(j, overrun)
		return
	}
	*last = j
	if queued == 0 {
		f.attempt(d)
	}
}

// attempt begins the device's first job, or begins it again.
func (f *Fleet) attempt(d *device) {
	j := d.job
	f.rebind(d)
	j.block = 0
	j.attempts++
	if j.attempts == 1 && j.action == scenario.Register {
		d.powerOff()
		f.forgetResumable(d)
	}
	if j.attempts == 1 && (j.action == scenario.Register || j.action == scenario.Connect) {
		f.hangUp(d)
	}
	if j.attempts == 1 {
		j.counter.Offer(f.now)
	}
	switch {
	case f.isMute(d):
		f.finish(d, mute)
	case j.action != scenario.Register && d.location == "":
		f.finish(d, notRegistered)
	case d.group.TCP && !d.isConnected:
		f.connect(d)
	case !d.group.TCP && d.group.Security != scenario.Plain && d.session == nil:
		f.beginHandshake(d)
	default:
		f.ask(d)
	}
}

// powerOff forgets what a device keeps in RAM. It keeps its answers: it is back at
// once, and must not reboot again for a repeated Execute.
func (d *device) powerOff() {
	d.location = ""
	d.session = nil
	if d.managed != nil {
		d.managed.observations = nil
		if d.group.DriftAtRegister {
			d.managed.zone = ""
		}
	}
}

// retry makes another attempt after a pause, or fails after the last one.
func (f *Fleet) retry(d *device, pause time.Duration, failure string) {
	if d.job.attempts == maxAttempts {
		f.finish(d, failure)
		return
	}
	d.job.state = pausing
	f.arm(d, pause)
}

// finish ends the device's first job and starts the next.
func (f *Fleet) finish(d *device, failure string) {
	f.record(d.job, failure)
	d.job = d.job.next
	if d.job != nil {
		f.attempt(d)
	}
	f.rest(d)
}

// failAndRegister ends a job that showed the registration to be gone.
func (f *Fleet) failAndRegister(d *device, failure string) {
	if d.job.action != scenario.Deregister && !d.has(scenario.Register) {
		f.recorder.Reregister()
		again := f.newJob(d, scenario.Register)
		again.next, d.job.next = d.job.next, again
	}
	d.location = ""
	f.finish(d, failure)
}

func (f *Fleet) record(j *job, failure string) {
	f.pending--
	if j.stream != nil {
		j.stream.ended++
	}
	switch {
	case failure != succeeded:
		j.counter.Fail(failure)
	case j.action == scenario.Notify && j.stream.group.NonConfirm:
		j.counter.Sent()
	default:
		j.counter.Succeed(f.now, f.now-j.due)
		if j.repeated || j.attempts > 1 {
			j.counter.Repeat()
		}
	}
}

// arm sets the device's one alarm.
func (f *Fleet) arm(d *device, wait time.Duration) {
	d.alarm++
	d.job.deadline = f.now + wait
	f.wheel.Add(f.clock(), wait, crowd.Alarm{Slot: d.index, Number: d.alarm})
}

func (f *Fleet) ring(d *device) {
	switch j := d.job; {
	case f.now < j.deadline: // a wait longer than one turn of the wheel
		f.arm(d, j.deadline-f.now)
	case j.state == pausing:
		f.attempt(d)
	case j.retransmits > 0:
		j.retransmits--
		j.timeout = 2 * j.timeout
		j.repeated = true
		j.counter.Retransmit()
		f.transmit(d)
	default:
		f.giveUp(d)
	}
}

func (f *Fleet) transmit(d *device) {
	if j := d.job; j.state == shaking {
		f.emit(d, j.handshake.Flight(f.arena))
	} else {
		f.send(d, j.request)
	}
	f.arm(d, d.job.timeout)
}

// giveUp follows the last retransmission. The device no longer trusts its session.
func (f *Fleet) giveUp(d *device) {
	if d.job.state == shaking {
		f.recorder.Counter(d.group.Name, scenario.Handshake).Fail(noAnswer)
	}
	f.hangUp(d)
	if d.job.action == scenario.Register {
		f.retry(d, f.spread(retryPause), noAnswer)
	} else {
		f.failAndRegister(d, noAnswer)
	}
}

// spread is 1 to 1.5 times a wait (ACK_RANDOM_FACTOR).
func (f *Fleet) spread(wait time.Duration) time.Duration {
	return wait + time.Duration(f.random.Int64N(int64(wait/2)))
}

package fota

import (
	"cmp"
	"crypto/sha256"
	"hash"
	"strings"
	"time"

	"dormouse/codec/coap"
)

// Values of /5/0/3.
const (
	stateIdle = iota
	stateDownloading
	stateDownloaded
	stateUpdating
)

// Values of /5/0/5.
const (
	resultNone = iota
	resultInstalled
	resultNoRoom
	resultNoMemory
	resultConnectionLost
	resultDamaged
	resultBadType
	resultBadURI
	resultNotInstalled
	resultBadProtocol
	resultCancelled
	resultDeferred
)

const (
	rebootDelay = time.Second      // after Execute, so that its answer is out first
	crashAfter  = 20 * time.Second // of a firmware that does not stay up
	forever     = 100 * 365 * 24 * time.Hour
)

// Object is /5/0 of one device. It reads no clock.
type Object struct {
	State, Result int
	Version       string     // of the firmware that runs
	Executed      [][32]byte // SHA-256 of each image that it was told to install
	Transfers     int        // pushes and pulls that it has begun

	options *Options
	strikes int

	image hash.Hash
	size  int
	head  string // the beginning of the image

	nextBlock int       // the offset that an open push expects (Anjay Lite: the number), 0: none is open
	appending bool      // Anjay Lite: the next bytes go behind those that it has
	lastBlock time.Time // of that push
	download  *Download
	body      []byte // Wakaama: the blocks of a push so far, nil for none
	bodyBlock uint32 // the number of the last of them

	rebootAt   time.Time
	rollBackTo string
	loops      bool
	fallsMute  bool // at the next reboot
	muteUntil  time.Time
}

// New is the object of a device that runs a version.
func New(o *Options, version string) *Object {
	return &Object{options: o, Version: version, image: sha256.New()}
}

// strikesNow counts a failure that the options ask for, until it has had its Times.
func (o *Object) strikesNow(asked bool) bool {
	if !asked || o.options.Times > 0 && o.strikes >= o.options.Times {
		return false
	}
	o.strikes++
	return true
}

func (o *Object) has(f Fault) bool { return o.strikesNow(o.options.Fault == f) }

func (o *Object) zephyr() bool { return o.options.Dialect == Zephyr || o.options.Dialect == OldZephyr }

// idle drops the package.
func (o *Object) idle(result int) {
	o.State = stateIdle
	o.Result = result
	o.download = nil
	o.appending = false
	if o.options.Dialect != OldZephyr || result != resultNone {
		o.nextBlock = 0
	}
}

// Execute is /5/0/2.
func (o *Object) Execute(now time.Time) coap.Code {
	if o.State != stateDownloaded || o.has(RefusesExecute) {
		return coap.MethodNotAllowed
	}
	o.Executed = append(o.Executed, [32]byte(o.image.Sum(nil)))
	switch {
	case o.has(IgnoresExecute):
	case o.strikesNow(o.options.Fail == resultDeferred):
		o.Result = resultDeferred
	case o.has(Hangs):
		o.State = stateUpdating
	case o.strikesNow(o.options.Fail == resultNotInstalled):
		o.Result = resultNotInstalled
		if o.zephyr() {
			o.State = stateIdle
		}
	default:
		o.State = stateUpdating
		o.Result = resultNone
		o.rebootAt = now.Add(rebootDelay)
	}
	return coap.Changed
}

// Cancel is /5/0/10.
func (o *Object) Cancel() coap.Code {
	if o.State == stateIdle || o.State == stateUpdating || o.has(IgnoresReset) {
		return coap.MethodNotAllowed
	}
	o.idle(resultCancelled)
	return coap.Changed
}

// Installing reports that the next reboot installs the package.
func (o *Object) Installing() bool { return o.State == stateUpdating }

// Receiving reports a push or a pull that is under way.
func (o *Object) Receiving() bool { return o.State == stateDownloading || o.Busy() }

// MuteFor is how much longer the device says and hears nothing. Ask after each Reboot.
func (o *Object) MuteFor(now time.Time) time.Duration { return max(o.muteUntil.Sub(now), 0) }

// Reboot loses a download under way, and installs what was executed.
func (o *Object) Reboot(now time.Time) {
	o.rebootAt = time.Time{}
	o.nextBlock = 0
	o.appending = false
	o.body = nil
	switch {
	case o.Installing():
		o.install()
		now = now.Add(o.options.InstallTime)
		if o.has(Mute) {
			o.muteUntil = now.Add(cmp.Or(o.options.MuteFor, forever))
		}
	case o.fallsMute:
		o.fallsMute = false
		o.muteUntil = now.Add(cmp.Or(o.options.MuteFor, forever))
	case o.rollBackTo != "":
		o.Version = o.rollBackTo
		o.rollBackTo = ""
	case o.State == stateDownloading:
		o.idle(resultNone)
	}
	if o.zephyr() {
		o.idle(resultNone)
	}
	if o.loops || o.fallsMute || o.rollBackTo != "" {
		o.rebootAt = now.Add(cmp.Or(o.options.FaultAfter, crashAfter))
	}
}

func (o *Object) install() {
	o.idle(resultInstalled)
	switch {
	case o.has(BootsOld):
		o.Result = resultNone
		return
	case o.has(KeepsVersion):
		return
	case o.has(RollsBack):
		o.rollBackTo = o.Version
	}
	o.loops = o.has(BootLoop)
	o.fallsMute = o.has(MuteLater)
	line, _, _ := strings.Cut(o.head, "\n")
	if version, named := strings.CutPrefix(line, "version="); named {
		o.Version = strings.TrimSpace(version)
	}
}

// Header is the value of a line such as "name=agent" at the beginning of the last image, "" for none.
func (o *Object) Header(key string) string {
	for line := range strings.Lines(o.head) {
		if value, found := strings.CutPrefix(line, key+"="); found {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

// Deadline is when Tick must be called, the zero time for never.
func (o *Object) Deadline() time.Time {
	switch {
	case o.Busy() && o.lite():
		return o.lastBlock.Add(cmp.Or(o.options.ForgetAfter, litePatience))
	case o.Busy():
		return o.lastBlock.Add(pushPatience)
	}
	return o.rebootAt
}

// Tick does what is due, and reports that the device is to reboot.
func (o *Object) Tick(now time.Time) (reboot bool) {
	switch at := o.Deadline(); {
	case at.IsZero() || now.Before(at):
		return false
	case o.Busy() && o.lite():
		o.nextBlock = 0
		return false
	case o.Busy():
		o.idle(resultConnectionLost)
		return false
	}
	return true
}

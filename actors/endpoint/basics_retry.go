package endpoint

import (
	"time"

	"dormouse/codec/format"
)

// A Read of basics is disturbed if the device does not respond, is busy, or sends a Register or a De-register
// instead of the response. From format level 5 on, the server repeats such a Read when the device sends a later
// message. Each disturbed Read also counts as a refusal, which protects a device that restarts whenever it is read.
// A Read of the packages is also repeated if its response leaves a package in doubt after a restore.

const (
	// maxBasicAttempts limits the attempts of one Read between two Registers.
	maxBasicAttempts = 3
	// basicRetryPause is the time after a disturbed Read during which only a Register leads to a repetition.
	// It keeps the responses to the other Reads from using up the attempts.
	basicRetryPause = 5 * time.Second
)

// basicAttempts holds a number for each element of basics. The number is 0 unless the last Read was disturbed, in
// which case it is the number of the next attempt.
type basicAttempts [len(basics)]uint8

func (a *basicAttempts) append(dst []byte) []byte {
	if *a == (basicAttempts{}) {
		return dst
	}
	return append(dst, a[:]...)
}

// nextAttempt returns the entry of basicAttempts for basics[i].
func (e basicsWork) nextAttempt(i int) uint8 {
	if e.reg().learned == nil {
		return 0
	}
	return e.reg().learned.attempts[i]
}

func (e basicsWork) setNextAttempt(i int, n uint8) {
	if e.nextAttempt(i) != n {
		e.reg().learn().attempts[i] = n
		e.saveRegistration = true
	}
}

// isRetryLeft reports whether the Read of basics[i] was disturbed, and may be repeated before the next Register.
func (e basicsWork) isRetryLeft(i int) bool {
	return e.nextAttempt(i) > 0 && e.nextAttempt(i) <= maxBasicAttempts
}

// isRetryDue reports whether the device has sent a message that justifies repeating a disturbed Read.
func (e basicsWork) isRetryDue(now time.Time, i int) bool {
	disturbed := e.refusalsOf(now, readText(basics[i])).Last
	return e.nextAttempt(i) == 1 || e.at.LastContact.Sub(disturbed) >= basicRetryPause
}

// planRetry takes note of a disturbed Read, and plans its repetition if an attempt is left. It returns false
// below format level 5, where it does nothing.
func (e basicsWork) planRetry(now time.Time, i int) (noted bool) {
	if e.shard.Env.level() < format.Fifth {
		return false
	}
	e.countRefusals(now, readText(basics[i]), 1)
	e.setNextAttempt(i, max(e.nextAttempt(i), 1)+1)
	e.plan(i, e.isRetryLeft(i))
	return true
}

// planDisturbed plans the disturbed Reads again after a Register, each with the full number of attempts.
func (e basicsWork) planDisturbed() {
	for i, p := range basics {
		switch {
		case e.nextAttempt(i) == 0:
		case !e.hasBasic(p):
			e.setNextAttempt(i, 0)
			e.own.basics.set &^= 1 << i
		default:
			e.setNextAttempt(i, 1)
			e.own.basics.set |= 1 << i // unreadBasics adds the others if the plan is no longer in memory
			e.at.Unread = true
		}
	}
}

// planPackages plans a Read of the packages, because the alarm for a doubted package waits for that Read. The number
// of the attempt is stored, so the plan outlasts a restart.
func (e basicsWork) planPackages() {
	e.unreadBasics()
	if !e.isRetryLeft(packagesIndex) {
		e.setNextAttempt(packagesIndex, 1)
	}
	e.plan(packagesIndex, true)
}

// endWaitForPackages is called when the Read of basics[i] has ended or was skipped. If that was the last attempt
// to read the packages, the alarms that have waited for it are raised.
func (e basicsWork) endWaitForPackages(now time.Time, i int, fx *Effects) {
	if i == packagesIndex && e.own.basics.set&(1<<i) == 0 {
		e.installed().ReportDoubtedPackages(now, fx)
	}
}

package endpoint

import "time"

// A Read of basics is disturbed if the device does not respond, is busy, or sends a Register or a De-register
// instead of the response. The server repeats such a Read when the device sends a later
// message. A device that always listens may send nothing for a day, so its first repetition does not wait for that.
// Each disturbed Read also counts as a refusal, which protects a device that restarts whenever it is read.
// A Read of the packages is also repeated if its response leaves a package in doubt after a restore.

const (
	// maxBasicAttempts limits the attempts of one Read between two Registers.
	maxBasicAttempts = 3
	// basicRetryPause is the time after a disturbed Read during which only a Register leads to a repetition.
	// It keeps the responses to the other Reads from using up the attempts.
	basicRetryPause = 5 * time.Second
	// unpromptedRetryPause is the time after which a disturbed Read is repeated although the device has sent nothing.
	// Only the second attempt is made in this way, which saves the last one for a device that sleeps without saying so.
	unpromptedRetryPause = time.Minute
)

// basicAttempts tracks the retries of the Reads of basic information. Element i is the number of the next attempt to
// read basics[i], or 0 if that Read needs no retry.
type basicAttempts [len(basics)]uint8

func (a *basicAttempts) append(dst []byte) []byte {
	if *a == (basicAttempts{}) {
		return dst
	}
	return append(dst, a[:]...)
}

// nextAttempt returns the number of the next attempt to read basics[i], or 0 if that Read needs no retry.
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

// isRetryLeft reports whether the Read of the path basics[i] needs a retry and still has attempts left.
func (e basicsWork) isRetryLeft(i int) bool {
	return e.nextAttempt(i) > 0 && e.nextAttempt(i) <= maxBasicAttempts
}

// isRetryDue reports whether the failed Read of basics[i] may be retried now. The first attempt after a Register is due
// at once. Later attempts wait until the device sends a message at least basicRetryPause after the failure, or until
// the time that unpromptedRetryAt returns.
func (e basicsWork) isRetryDue(now time.Time, i int) bool {
	disturbed := e.refusalsOf(now, readText(basics[i])).Last
	at, isPlanned := e.unpromptedRetryAt(now, i)
	return e.nextAttempt(i) == 1 || e.at.LastContact.Sub(disturbed) >= basicRetryPause || isPlanned && !now.Before(at)
}

// unpromptedRetryAt returns when the Read of basics[i] is repeated even if the device sends nothing.
func (e basicsWork) unpromptedRetryAt(now time.Time, i int) (at time.Time, isPlanned bool) {
	if e.nextAttempt(i) != 2 || !e.isAlwaysOn() {
		return at, false
	}
	return e.refusalsOf(now, readText(basics[i])).Last.Add(unpromptedRetryPause).Truncate(time.Millisecond), true
}

// Commit sets the timer for the Reads that are repeated without a message from the device.
func (e basicsWork) Commit(now time.Time, fx *Effects) {
	// An attempt to send a Read loads the registration. Without it, the Reads are postponed and have their timer.
	if !e.at.Unread || e.task != nil || e.whole == nil {
		return
	}
	for i := range basics {
		at, isPlanned := e.unpromptedRetryAt(now, i)
		if isPlanned && at.After(now) {
			e.armFor(now, at, fx)
		}
	}
}

// TimerFired ends the pause that follows an unanswered Read, so that a repetition can be sent.
func (e basicsWork) TimerFired(time.Time, *Effects) {
	if e.at.Unread {
		e.silent = false
	}
}

// planRetry records a temporary failure to read the path basics[i], and schedules a retry if attempts remain.
func (e basicsWork) planRetry(now time.Time, i int) {
	e.countRefusals(now, readText(basics[i]), 1)
	e.setNextAttempt(i, max(e.nextAttempt(i), 1)+1)
	e.plan(i, e.isRetryLeft(i))
}

// planDisturbed gives the automatic Reads that failed temporarily a new set of attempts. It is called when the device
// registers again. Reads of paths that the device no longer supports are dropped.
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

// planPackages schedules a Read of the device's software packages. The server uses it to confirm that a package is
// missing before raising an alarm. The scheduled Read survives a server restart.
func (e basicsWork) planPackages() {
	e.unreadBasics()
	if !e.isRetryLeft(packagesIndex) {
		e.setNextAttempt(packagesIndex, 1)
	}
	e.plan(packagesIndex, true)
}

// endWaitForPackages raises the postponed alarms about missing software packages, once no attempt to read the packages
// remains. It must be called whenever the Read of a path basics[i] ends or is skipped. It ignores all paths except that
// of the packages.
func (e basicsWork) endWaitForPackages(now time.Time, i int, fx *Effects) {
	if i == packagesIndex && e.own.basics.set&(1<<i) == 0 {
		e.installed().ReportDoubtedPackages(now, fx)
	}
}

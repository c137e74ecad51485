package desired

import (
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
)

// MaxStrikes is the number of failed repair attempts (strikes) after which the server stops repairing a
// device.
const MaxStrikes = 3

// Pace is the minimum time between two writes that repair a device's drifted settings, normally a day. The
// period without drift after which failed repairs are forgotten is seven times as long, normally a week.
// Comments in this package use "day" and "week" for these two periods.
type Pace time.Duration

// DefaultPace allows one repair write per day.
const DefaultPace = Pace(24 * time.Hour)

func (p Pace) week() time.Duration { return 7 * time.Duration(p) }

// Ask records that a user wants the profile applied to the device immediately. The server will read all
// settings, and then write those that are not known to match the profile.
func (k *Kept) Ask() {
	k.asked = true
	k.Recheck(lwm2m.NewPath())
}

// Asked reports whether a user's request to apply the profile immediately (see [Kept.Ask]) is still pending.
// If so, the caller should not postpone the Reads and writes.
func (k *Kept) Asked() bool { return k.asked }

// Wrote records that the profile's values have been written to the device, to repair drift or for a campaign.
// If a value drifts again within a week, the write counts as a failed repair attempt (a strike).
func (k *Kept) Wrote(now time.Time) {
	k.Written = now
	k.peace = now
	k.onTrial = true
	k.restarts = 0
}

// Judge compares the values that the device has reported with its profile, and updates the status of each
// setting. If a value has started to differ, the last write counts as a failed repair attempt (a strike).
// Judge does nothing while a repair operation is in progress.
func (k *Kept) Judge(now time.Time, pace Pace) {
	if k.Repair != 0 {
		return
	}
	for s := range k.all() {
		s.judge(now)
	}
	switch {
	case k.has(Differs):
		if k.strikesExpired(now, pace) {
			k.strikes = 0
			k.onTrial = false
		}
		if k.onTrial {
			k.strikes++
		}
		k.peace = time.Time{}
		k.onTrial = false
	case k.peace.IsZero():
		k.peace = now
	}
	k.asked = k.asked && k.HasWork()
}

// strikesExpired reports whether the device's earlier failed repair attempts (strikes) have expired. They expire
// after a week without drift, unless they had already reached MaxStrikes, at which the server gives up.
func (k *Kept) strikesExpired(now time.Time, pace Pace) bool {
	return k.strikes < MaxStrikes && !k.peace.IsZero() && now.Sub(k.peace) >= pace.week()
}

// Strikes returns the number of failed repair attempts that currently count against the device. It
// returns 0 if they have expired after a week without drift.
func (k *Kept) Strikes(now time.Time, pace Pace) int {
	if k.strikesExpired(now, pace) {
		return 0
	}
	return int(k.strikes)
}

// NeedsRepair reports whether an operation must be created to write drifted settings back to the device,
// either now or at [Kept.RepairAt].
func (k *Kept) NeedsRepair() bool {
	return !k.ReportOnly && k.Repair == 0 && k.State() != GivenUp && (k.has(Differs) || k.asked && k.has(Unseen))
}

// RepairAt returns the earliest time at which drifted settings may be written to the device again. A time in
// the past, however distant, means that there is no need to wait.
func (k *Kept) RepairAt(pace Pace) time.Time {
	if k.Written.IsZero() || k.wasOnlyApplied() {
		return k.Since
	}
	return k.Written.Add(time.Duration(pace))
}

// wasOnlyApplied reports whether the last write was the one that applied the profile, and has succeeded. Such a write is
// not a repair, so it does not delay the first one. It is recognized by having ended at the time Since.
func (k *Kept) wasOnlyApplied() bool {
	for s := range k.all() {
		if s.Status == Differs && !s.Since.After(k.Written) {
			return false
		}
	}
	return k.Written.Equal(k.Since)
}

func (k *Kept) isToBeWritten(s *Setting) bool {
	return s.Status == Differs || k.asked && s.Status == Unseen
}

// RepairCommand returns the command text of the next repair operation.
func (k *Kept) RepairCommand() string { return k.command(k.isToBeWritten) }

// FullCommand returns the command text that writes every setting that is not known to be equal to the
// profile. It returns "" if all settings are equal.
func (k *Kept) FullCommand() string {
	return k.command(func(s *Setting) bool { return s.Status != Equal })
}

// command returns the command text that writes the chosen settings and reads each of them back.
func (k *Kept) command(chosen func(*Setting) bool) string {
	var lines []string
	for s := range k.all() {
		if chosen(s) {
			lines = append(lines, s.Wanted.Command(true))
		}
	}
	return strings.Join(lines, "\n")
}

// BeginRepair records that the operation op has been created to execute RepairCommand.
func (k *Kept) BeginRepair(op ids.Operation) {
	for s := range k.all() {
		s.writing = k.isToBeWritten(s)
	}
	k.Repair = op
	k.misses = 0
}

// LineMissed records that the device has woken up without responding to the current command of the operation
// that repairs its settings. It reports whether this has happened so often that the operation must fail, so
// that it stops blocking the operations queued behind it.
func (k *Kept) LineMissed() (fails bool) {
	k.misses = min(k.misses+1, maxSilences)
	return k.misses == maxSilences
}

// LineEnded records that one command of the operation that repairs the device's settings has finished. It
// resets the count of missed responses (see [Kept.LineMissed]).
func (k *Kept) LineEnded() { k.misses = 0 }

// EndRepair records that the operation that writes drifted settings back to the device has ended, with any
// outcome. A written setting counts as repaired only if its value was read back. The other settings are
// scheduled to be read again.
func (k *Kept) EndRepair(now time.Time) {
	for s := range k.all() {
		if s.writing && s.isEnforced() && !s.Seen.Equal(s.Wanted) {
			s.become(now, Differs)
		}
	}
	k.recheckAfterWrites(now)
	k.endWrites()
	k.Repair = 0
	k.Wrote(now)
	if k.asked {
		k.Since = now // see wasOnlyApplied
		k.asked = false
	}
}

func (k *Kept) endWrites() {
	for s := range k.all() {
		s.writing = false
	}
}

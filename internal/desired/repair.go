package desired

import (
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
)

// MaxStrikes is how many strikes give up.
const MaxStrikes = 3

// Pace is the least time between two writes to a device: the day of the rules. Their week is seven
// times as long.
type Pace time.Duration

// DefaultPace is a day.
const DefaultPace = Pace(24 * time.Hour)

func (p Pace) week() time.Duration { return 7 * time.Duration(p) }

// Ask notes that a person wants the values now. They are read, and then all that are not equal are
// written.
func (k *Kept) Ask() {
	k.asked = true
	k.Recheck(lwm2m.NewPath())
}

// Asked reports that what Ask has begun is not done yet. Nothing should postpone it.
func (k *Kept) Asked() bool { return k.asked }

// Wrote notes that the values were written, by a repair or by a campaign.
func (k *Kept) Wrote(now time.Time) {
	k.Written, k.peace, k.onTrial, k.restarts = now, now, true, 0
}

// Judge gives each setting its status, and the last write a strike if a value has begun to differ.
// While a repair is open, it waits for its end.
func (k *Kept) Judge(now time.Time, pace Pace) {
	if k.Repair != 0 {
		return
	}
	for s := range k.all() {
		s.judge(now)
	}
	switch {
	case k.has(Differs):
		if k.isForgiven(now, pace) {
			k.strikes, k.onTrial = 0, false
		}
		if k.onTrial {
			k.strikes++
		}
		k.peace, k.onTrial = time.Time{}, false
	case k.peace.IsZero():
		k.peace = now
	}
	k.asked = k.asked && k.HasWork()
}

// isForgiven reports that the device has had a week of peace, and was not given up before.
func (k *Kept) isForgiven(now time.Time, pace Pace) bool {
	return k.strikes < MaxStrikes && !k.peace.IsZero() && now.Sub(k.peace) >= pace.week()
}

// Strikes returns those that count now.
func (k *Kept) Strikes(now time.Time, pace Pace) int {
	if k.isForgiven(now, pace) {
		return 0
	}
	return int(k.strikes)
}

// NeedsRepair reports that a repair is to be made, now or later.
func (k *Kept) NeedsRepair() bool {
	return !k.ReportOnly && k.Repair == 0 && k.State() != GivenUp && (k.has(Differs) || k.asked && k.has(Unseen))
}

// RepairAt is the earliest time for the next repair. It may be long past.
func (k *Kept) RepairAt(pace Pace) time.Time {
	if k.Written.IsZero() {
		return k.Since
	}
	return k.Written.Add(time.Duration(pace))
}

func (k *Kept) isToBeWritten(s *Setting) bool {
	return s.Status == Differs || k.asked && s.Status == Unseen
}

// RepairCommand returns the text of the next repair.
func (k *Kept) RepairCommand() string { return k.command(k.isToBeWritten) }

// FullCommand returns the text that writes all values that are not known to be equal, "" for none.
func (k *Kept) FullCommand() string {
	return k.command(func(s *Setting) bool { return s.Status != Equal })
}

// command writes some settings, and reads each one back.
func (k *Kept) command(chosen func(*Setting) bool) string {
	var lines []string
	for s := range k.all() {
		if chosen(s) {
			lines = append(lines, s.Wanted.Command(true))
		}
	}
	return strings.Join(lines, "\n")
}

// BeginRepair notes the operation that carries out RepairCommand.
func (k *Kept) BeginRepair(op ids.Operation) {
	for s := range k.all() {
		s.writing = k.isToBeWritten(s)
	}
	k.Repair, k.asked, k.misses = op, false, 0
}

// LineMissed notes that the device checks in, and has not answered a line of the repair. It reports that
// the repair is to fail, for other operations wait behind it.
func (k *Kept) LineMissed() (fails bool) {
	k.misses = min(k.misses+1, maxSilences)
	return k.misses == maxSilences
}

// LineEnded notes that a line of the repair has its result.
func (k *Kept) LineEnded() { k.misses = 0 }

// EndRepair notes that the operation has ended, however. Only what was read back counts, and the
// other values are read again.
func (k *Kept) EndRepair(now time.Time) {
	for s := range k.all() {
		if s.writing && s.isKept() && !s.Seen.Equal(s.Wanted) {
			s.become(now, Differs)
		}
	}
	k.recheckAfterWrites(now)
	k.endWrites()
	k.Repair = 0
	k.Wrote(now)
}

func (k *Kept) endWrites() {
	for s := range k.all() {
		s.writing = false
	}
}

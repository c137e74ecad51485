package diary

import (
	"slices"
	"time"

	"dormouse/internal/util/timing"
)

// PeriodKind says what happened to a shard during a Period. The numbers are stored.
type PeriodKind byte

// The kinds of periods.
const (
	// Outage is a period in which no node served the shard.
	Outage PeriodKind = iota + 1
	// UnknownOutages is a period that contains outages whose times are not known.
	UnknownOutages
	// Restored is the period between a backup and its restore.
	Restored
	// UncountedRejections is a period in which there were too many rejections to count them all.
	UncountedRejections
	periodKindsEnd
)

// Period is a span of time that concerns all devices of a shard.
type Period struct {
	Kind  PeriodKind `json:"kind"`
	Begin time.Time  `json:"begin"`
	End   time.Time  `json:"end"`
}

const (
	// MaxPeriods is the number of periods of each kind that a shard's diary holds.
	MaxPeriods = 256
	// uncountedPause is the longest pause within one period of UncountedRejections. It keeps the number of these
	// periods, which strangers can cause, below MaxPeriods.
	uncountedPause = 4 * time.Hour
)

// Shard is the diary of what concerns all devices of a shard.
type Shard struct {
	// Since is the time from which the diaries of the shard and of its devices are complete.
	Since time.Time
	// HoursCopied is the time before which all hours in the devices' contact records have been copied to their diaries.
	HoursCopied time.Time
	Periods     []Period // ordered by their beginnings
}

// Add records a period, and joins it with those of its kind that it touches.
func (s *Shard) Add(p Period) {
	var pause time.Duration
	if p.Kind == UncountedRejections {
		pause = uncountedPause
	}
	var sameKind []Period
	s.Periods = slices.DeleteFunc(s.Periods, func(old Period) bool {
		if old.Kind != p.Kind {
			return false
		}
		if old.Begin.Sub(p.End) > pause || p.Begin.Sub(old.End) > pause {
			sameKind = append(sameKind, old)
			return false
		}
		p.Begin = timing.Min(p.Begin, old.Begin)
		p.End = timing.Max(p.End, old.End)
		return true
	})
	if len(sameKind) >= MaxPeriods {
		oldest := sameKind[0]
		s.Periods = slices.DeleteFunc(s.Periods, func(old Period) bool { return old == oldest })
		s.Since = timing.Max(s.Since, oldest.End)
	}
	s.Periods = append(s.Periods, p)
	slices.SortFunc(s.Periods, func(a, b Period) int {
		if a.Begin.Equal(b.Begin) {
			return int(a.Kind) - int(b.Kind)
		}
		return a.Begin.Compare(b.Begin)
	})
}

// AddMergedOutages records an outage into which older ones may have been merged, so that only its end is right. It does
// nothing if the diary has recorded that outage before the merge.
func (s *Shard) AddMergedOutages(end time.Time) {
	begin := s.Since
	for _, p := range s.Periods {
		isAboutOutages := p.Kind == Outage || p.Kind == UnknownOutages
		if isAboutOutages && !p.End.After(end) {
			begin = timing.Max(begin, p.End)
		}
	}
	if begin.Before(end) {
		s.Add(Period{UnknownOutages, begin, end})
	}
}

// Expire removes the periods that ended before oldest. It also corrects times that a wrong clock has put more than a
// day into the future.
func (s *Shard) Expire(oldest, now time.Time) {
	future := now.Add(day)
	if s.Since.After(future) {
		s.Since = now
	}
	if s.HoursCopied.After(future) {
		s.HoursCopied = time.Time{}
	}
	s.Periods = slices.DeleteFunc(s.Periods, func(p Period) bool { return p.End.Before(oldest) || p.End.After(future) })
}

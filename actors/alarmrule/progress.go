package alarmrule

import (
	"cmp"
	"math"
	"time"

	"dormouse/codec/series"
	"dormouse/internal/domain/metering"
)

// progress records, after a sequence of readings from one resource instance, which severity levels of an
// alarm rule are active or on their way to becoming active. Times are Unix nanoseconds.
type progress struct {
	at       int64   // the time of the last reading; 0 if there was none
	reading  float64 // the numeric value of the last reading
	value    float64 // the value that the rule's measure derives from the reading
	hasValue bool    // false after the first reading of a change rule, which has nothing to compare with
	runs     [MaxLevels]run
	memory   metering.CounterMemory // zero unless the rule is for a counter
}

// isSuspect reports whether the last reading of a running total, such as a water meter's, was a jump that
// later readings must confirm. The alarm rule has not evaluated such a reading.
func (p *progress) isSuspect() bool { return p.memory.IsSuspect() }

// run is a streak of consecutive readings that exceed the thresholds of one severity level of an alarm rule.
// The field holds becomes true once the streak is long enough to activate the level. The zero value means
// that there is no streak.
type run struct {
	since int64
	count int
	holds bool
	back  int64 // when the readings returned to within the limits; 0 if they have not
}

// clockJump is the longest plausible time between two readings, in nanoseconds. A longer gap is taken to mean
// that the device's clock was set, and does not count toward the time for which an alarm threshold must be
// exceeded.
const clockJump = int64(366 * 24 * time.Hour)

// isGap reports whether readings that are the given number of nanoseconds apart do not count as consecutive.
func (d *Definition) isGap(pause int64) bool { return d.MaxGap != 0 && pause > int64(d.MaxGap) }

// step processes the next reading, which has the given time and numeric value. For each severity level of the
// alarm rule, it updates the streak of readings that exceed the level's thresholds.
func (p *progress) step(r *Rule, l *limits, at int64, number float64) {
	before := *p
	if at-before.at > clockJump || r.isGap(at-before.at) {
		p.breakRuns()
	}
	switch {
	case r.Measure != OfChange:
		p.at = at
		p.reading = number
		p.value = number
		p.hasValue = true
		p.extendRuns(r, l, at)
	case at == before.at: // no time has passed, so the difference is evaluated with the next reading
	case at < before.at || at-before.at > clockJump:
		p.at = at
		p.reading = number
		p.memory = metering.CounterMemory{}
		if before.reading > 0 {
			p.doubtReading(r)
		}
	case r.Counter:
		p.stepCounter(r, l, metering.CounterReading{At: at, Total: number})
	default:
		p.at = at
		p.reading = number
		p.memory = metering.CounterMemory{}
		p.evaluateChange(r, l, before.at, difference(number, before.reading))
	}
}

// doubtReading is called when a rule starts from a reading of a meter whose earlier readings are unknown. That
// reading may be a glitch, and the rule cannot tell the return to the earlier total from consumption.
func (p *progress) doubtReading(r *Rule) {
	if r.Counter {
		total := metering.CounterState{Last: metering.CounterReading{At: p.at, Total: p.reading}}
		total.DoubtLast()
		p.memory = total.CounterMemory
	}
}

// stepCounter processes the next reading of a running total.
func (p *progress) stepCounter(r *Rule, l *limits, next metering.CounterReading) {
	total := metering.CounterState{Last: metering.CounterReading{At: p.at, Total: p.reading}, CounterMemory: p.memory}
	var step metering.CounterStep
	if !p.hasValue && p.reading == 0 && next.Total > 0 && !p.isSuspect() { // a first rise from 0 needs confirmation
		total.AddSuspect(next)
	} else {
		step = total.Add(next, r.Rollover)
	}
	p.at = next.At
	p.reading = next.Total
	p.memory = total.CounterMemory
	if !step.Counts {
		return
	}
	if step.Burst.At == 0 {
		p.evaluateChange(r, l, step.From.At, difference(step.To, step.From.Total))
		return
	}
	p.evaluateBurst(r, l, &step)
	afterBurst := *p
	p.evaluateChange(r, l, step.From.At, difference(step.To, step.From.Total))
	// The reading that confirms a burst must not also end the burst's alarm, or nobody would learn of the burst.
	_, byBurst := afterBurst.mostSevere(r)
	if _, after := p.mostSevere(r); isMoreSevere(byBurst, after) {
		*p = afterBurst
	}
}

// evaluateBurst evaluates the rise that the counter's last reading has confirmed.
func (p *progress) evaluateBurst(r *Rule, l *limits, step *metering.CounterStep) {
	begin := step.Burst.At
	end := step.From.At
	now := p.at
	rate := ratePer(r, difference(step.BurstTo, step.Burst.Total), end-begin)
	if step.IsBurstMinimum {
		// The true rate may be higher, so a low rate must not end an alarm. The duration is unknown too.
		if rate <= ratePer(r, difference(step.To, step.From.Total), now-end) {
			return
		}
		begin = end
	}
	p.at = end
	p.value = rate
	p.hasValue = true
	p.extendRuns(r, l, begin)
	p.at = now
}

// evaluateChange evaluates an alarm rule on a rate of change. The value has changed by the given amount in
// the period from the argument begin to p.at. The change is converted to a rate per r.Per, and compared with
// the rule's thresholds.
func (p *progress) evaluateChange(r *Rule, l *limits, begin int64, change float64) {
	p.value = ratePer(r, change, p.at-begin)
	p.hasValue = true
	p.extendRuns(r, l, begin)
}

// ratePer converts a change within the given number of nanoseconds to a rate per r.Per.
func ratePer(r *Rule, change float64, duration int64) float64 {
	rate := change * (float64(r.Per) / float64(duration))
	rate = min(max(rate, -math.MaxFloat64), math.MaxFloat64)
	return roundLike(rate, math.Abs(rate))
}

// breakRuns discards each streak of readings beyond a threshold that is still too short to activate its
// severity level. It is called after a gap in the readings, during which the value may have been normal.
func (p *progress) breakRuns() {
	for i := range p.runs {
		if x := &p.runs[i]; !x.holds {
			*x = run{}
		}
	}
}

// extendRuns compares p.value with the thresholds of each severity level, and extends or ends that level's
// streak of readings beyond the thresholds. A streak that is long enough activates the level. The value
// represents the period from the argument begin to p.at.
func (p *progress) extendRuns(r *Rule, l *limits, begin int64) {
	for i, level := range r.Levels {
		switch x := &p.runs[i]; {
		case !x.holds && r.isGap(p.at-begin): // an average over a gap does not show that the change was continuous
			*x = run{}
		case l[i].isExceededBy(p.value):
			x.since = min(cmp.Or(x.since, begin), begin)
			x.count = min(x.count+1, MaxTimes)
			x.back = 0
			x.holds = x.holds || x.count >= level.Times && p.at-x.since >= int64(level.For)
		case l[i].mayBeExceededBy(p.value): // the reading is too uncertain to decide the level
		case !x.holds:
			*x = run{}
		case !l[i].hasInside(p.value, r.Hysteresis):
			x.back = 0
		default:
			x.back = min(cmp.Or(x.back, begin), begin)
			if p.at-x.back >= int64(r.ClearAfter) {
				*x = run{}
			}
		}
	}
}

// deadline returns the time at which a severity level of the alarm rule becomes active or inactive through
// the passing of time alone, without a further reading. It returns 0 if there is no such time. Only rules
// with the setting Hold have deadlines, and none while the last reading of a counter is suspect.
func (p *progress) deadline(r *Rule, level int) int64 {
	switch x := &p.runs[level]; {
	case !r.Hold, p.isSuspect():
	case x.back != 0:
		return x.back + int64(r.ClearAfter)
	case !x.holds && x.count >= max(1, r.Levels[level].Times):
		return x.since + int64(r.Levels[level].For)
	}
	return 0
}

func (p *progress) nextDeadline(r *Rule) (next int64) {
	for i := range r.Levels {
		next = earlier(next, p.deadline(r, i))
	}
	return next
}

// earlier returns the earlier of two times, where 0 means never.
func earlier(a, b int64) int64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// passTime advances the evaluation of an alarm rule to the given time without a new reading. It activates or
// deactivates, in chronological order, the severity levels whose deadlines have passed. It invokes the
// callback reached after each deadline.
func (p *progress) passTime(r *Rule, until int64, reached func(at int64)) {
	for at := p.nextDeadline(r); at != 0 && at <= until; at = p.nextDeadline(r) {
		for i := range r.Levels {
			if x := &p.runs[i]; p.deadline(r, i) == at {
				x.holds = !x.holds
				if !x.holds {
					*x = run{}
				}
			}
		}
		reached(at)
	}
}

// mostSevere returns the index and the severity of the most severe active level. The severity is 0 if no
// level is active.
func (p *progress) mostSevere(r *Rule) (level int, s series.Severity) {
	for i := range r.Levels {
		if p.runs[i].holds && isMoreSevere(r.Levels[i].severity(), s) {
			level = i
			s = r.Levels[i].severity()
		}
	}
	return level, s
}

// restart forgets the earlier readings of an alarm rule, and evaluates the current value as if it were the
// first. The argument open is the severity of the open alarm, or 0 if there is none. Levels up to that
// severity become active at once if the value exceeds their thresholds, so that the open alarm need not wait
// out their minimum durations again.
func (p *progress) restart(r *Rule, l *limits, open series.Severity) {
	p.runs = ([MaxLevels]run{})
	if p.hasValue {
		p.extendRuns(r, l, p.at)
	}
	for i := range r.Levels {
		if p.hasValue && l[i].mayBeExceededBy(p.value) && !isMoreSevere(r.Levels[i].severity(), open) {
			p.runs[i] = run{since: p.at, count: 1, holds: true}
		}
	}
}

// isCalm reports whether the alarm rule is idle: no severity level is active, and none has a streak of
// readings beyond its thresholds that could activate it.
func (p *progress) isCalm() bool { return p.runs == [MaxLevels]run{} }

// keepExceededLevels resets each severity level whose thresholds the current value does not exceed. Such a level
// could otherwise stay active because of the alarm rule's hysteresis or clearAfter setting.
func (p *progress) keepExceededLevels(l *limits) {
	for i := range p.runs {
		if !l[i].isExceededBy(p.value) {
			p.runs[i] = run{}
		}
	}
}

// dropRefuted corrects the evaluation of an alarm rule for a reading that arrived out of order. It ends each
// streak of readings beyond a threshold that this reading would have interrupted if it had arrived in order.
// The argument late is the evaluation state just after that reading.
func (p *progress) dropRefuted(r *Rule, l *limits, late *progress) {
	for i := range r.Levels {
		x := &p.runs[i]
		breaks := !l[i].mayBeExceededBy(late.value) && (!x.holds || l[i].hasInside(late.value, r.Hysteresis))
		if late.hasValue && !late.isSuspect() && late.at >= x.since && breaks {
			*x = run{}
		}
	}
}

// adoptRuns merges another evaluation state of the same alarm rule into p. For each severity level that is
// not active in p, it copies the other state's streak of readings beyond the threshold, if that streak has
// activated the level or began earlier.
func (p *progress) adoptRuns(other *progress) {
	for i, x := range other.runs {
		if own := p.runs[i]; !own.holds && (x.holds || x.count > 0 && (own.count == 0 || x.since < own.since)) {
			p.runs[i] = x
		}
	}
}

package rollout

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"dormouse/actors/campaign"
	"dormouse/internal/util/human"
	"dormouse/internal/util/timing"
)

// Outlook is the input of a forecast: the current state of a campaign and a sample of its devices.
type Outlook struct {
	Now    time.Time
	Bytes  int64         // the size of the image; 0 if unknown
	Opened []time.Time   // the time at which each open wave was opened
	Waves  []WaveOutlook // the canary first
	Passed int64         // the number of devices that have passed their monitoring period
}

// WaveOutlook describes the devices of one wave as input for a forecast.
type WaveOutlook struct {
	ToChange  int64   // the number of devices that still need the change
	Sample    []Facts // a sample of those devices; if empty, the samples of the other waves are used
	Succeeded int64
	Watched   int64 // the part of Succeeded that is still in its monitoring period
}

// A forecast assumes these values, because the device records do not contain them.
const (
	assumedListening      = 90 * time.Second // how long a device listens after a check-in
	assumedAnswer         = time.Second      // how long a device takes to respond to a command
	assumedTransfer       = time.Minute      // the transfer time of an image of unknown size
	assumedBytesPerSecond = 20_000           // the speed of one transfer
	assumedInstallation   = 30 * time.Second // the time until a device is back after installing
)

const (
	// maxSimulatedDevices is the maximum number of devices that a forecast simulates in each wave. The cost of
	// a forecast grows with the square of this number.
	maxSimulatedDevices = 500
	// maxPoints is the maximum number of points in a forecast, not counting the first point.
	maxPoints = 50
	// MostPercent is the percentage of a campaign's devices that a forecast treats as "most devices".
	// Forecast.Most is the time by which that percentage will have received the campaign's change.
	MostPercent = 95
)

// Forecast estimates when the devices will have the change, by simulating a sample of them through the
// waves in order. It returns nil if no device that needs the change is expected to check in.
func (p *Plan) Forecast(o *Outlook) *Forecast {
	f := newForecaster(p, o)
	waves := make([][]*standIn, len(o.Waves))
	have := 0.0
	expected := 0.0
	for i, w := range o.Waves {
		waves[i] = f.simulatedDevicesOf(&w)
		have += float64(w.Succeeded)
		expected += weightOf(waves[i])
	}
	if expected == 0 {
		return nil
	}
	opens := timing.Max(o.Now, p.Start)
	before := delays{}
	before[forStart] = opens.Sub(o.Now)
	for i, standIns := range waves {
		f.runWave(standIns, opens, before)
		if i+1 >= len(o.Opened) && i+1 < len(waves) {
			opens, before = f.passGate(i, standIns, opens, before)
		}
	}
	all := slices.Concat(waves...)
	forecast := f.describe(all, have)
	if absent := f.toChange() - int64(math.Round(expected)); absent > 0 {
		forecast.Text += fmt.Sprintf(" This forecast does not include %s not expected to check in.", thatAre(absent))
	}
	return forecast
}

// Forecast estimates the remaining progress of a campaign that has already started. The argument samples
// holds, for each wave, some of the devices that may still be told to install. The argument bytes is the size
// of the firmware image, or 0 if the size is unknown.
func (c *Course) Forecast(now time.Time, samples [][]Facts, bytes int64) *Forecast {
	o := Outlook{Now: now, Bytes: bytes, Opened: c.Opened, Passed: c.Tally.All().Passed}
	for wave, sample := range samples {
		w := c.Tally.Wave(wave)
		needsChange := c.Plan.NeedsChange()
		needing := slices.DeleteFunc(slices.Clone(sample), func(f Facts) bool { return !needsChange(&f) })
		already := apportion(w.Open(), []int{len(sample) - len(needing), len(needing)})[0]
		o.Waves = append(o.Waves, WaveOutlook{ToChange: w.Open() - already, Sample: needing, Succeeded: w.Of[campaign.Succeeded] + already, Watched: w.Watched})
	}
	return c.Plan.Forecast(&o)
}

func thatAre(n int64) string {
	return human.Count(n, "device") + human.OneOrMany(n, " that is", " that are")
}

// forecaster holds the state of the simulation that computes one forecast.
type forecaster struct {
	*Outlook
	plan       *Plan
	end        time.Time // the campaign's end; the simulation of a device stops there
	isFirmware bool
	pooled     []Facts // the samples of all waves

	transfer, installation time.Duration
	installed              []*standIn
}

func newForecaster(p *Plan, o *Outlook) *forecaster {
	f := &forecaster{Outlook: o, plan: p, end: p.End, isFirmware: p.Kind() == campaign.Firmware, installation: assumedAnswer}
	if f.end.IsZero() {
		f.end = timing.Max(o.Now, p.Start).Add(DefaultLifetime)
	}
	if f.isFirmware {
		f.transfer = cmp.Or(time.Duration(o.Bytes)*(time.Second/assumedBytesPerSecond), assumedTransfer)
		f.installation = assumedInstallation
	}
	for _, w := range o.Waves {
		f.pooled = append(f.pooled, w.Sample...)
	}
	return f
}

func (f *forecaster) toChange() (n int64) {
	for _, w := range f.Waves {
		n += w.ToChange
	}
	return n
}

// simulatedDevicesOf builds the simulated devices that represent one wave of a campaign in a forecast. It leaves out
// devices that are late, lost, suspended or never seen.
func (f *forecaster) simulatedDevicesOf(w *WaveOutlook) (standIns []*standIn) {
	sample := w.Sample
	if len(sample) == 0 {
		sample = f.pooled
	}
	n := int(min(int64(len(sample)), maxSimulatedDevices, w.ToChange))
	for i := range n {
		if facts := &sample[i*len(sample)/n]; !facts.Absent {
			standIns = append(standIns, newSimulatedDevice(facts, float64(w.ToChange)/float64(n), f.plan.Window, f.Now))
		}
	}
	return standIns
}

// runWave simulates one wave of a campaign, from the time at which the wave opens until its devices have
// finished their monitoring periods. The argument before holds the delays that had already accumulated when
// the wave opened.
func (f *forecaster) runWave(standIns []*standIn, opens time.Time, before delays) {
	for _, s := range standIns {
		s.at = opens
		s.delays = before
	}
	limit, distance := f.startInterval(standIns)
	starts := queue{limit: limit, end: f.end, distance: func(time.Time) time.Duration { return distance }}
	starts.inWindow = !f.isFirmware || f.plan.Window != nil && f.plan.Window.Covers == CoversAll
	starts.admit(standIns, func(s *standIn) { s.stayAwake(f.transfer) })

	installs := queue{limit: forUnheard, end: f.end, distance: f.installInterval, inWindow: true}
	installs.admit(standIns, func(s *standIn) {
		s.stayAwake(f.installation)
		s.changed = s.at
		s.watchedUntil = s.nextListening(s.at.Add(time.Duration(f.plan.Watch)))
		f.installed = append(f.installed, s)
	})
}

// startInterval determines how often the simulated campaign may start updating another device. It returns the
// most restrictive of the campaign's limits, and the interval that this limit enforces between two device
// starts.
func (f *forecaster) startInterval(standIns []*standIn) (limit delay, distance time.Duration) {
	l := f.plan.Limits
	slot := cmp.Or(f.transfer, assumedAnswer)
	distances := delays{
		forStarts:  startDistance(l),
		forRunning: slot / time.Duration(l.Running),
		forBytes:   transferTime(l, f.Bytes),
	}
	if l.PerCell > 0 {
		distances[forCell] = time.Duration(float64(slot) / float64(l.PerCell) * shareOfFullestCell(standIns))
	}
	limit = distances.longest()
	return limit, distances[limit]
}

// shareOfFullestCell estimates from a sample which fraction of a campaign's devices are in the most populated
// radio cell. It leaves one device of that cell out of the count. Otherwise, a small sample in which every
// device has its own cell would suggest a large fraction.
func shareOfFullestCell(standIns []*standIn) float64 {
	cells := map[string]int{}
	most := 1
	for _, s := range standIns {
		if s.Cell != "" {
			cells[s.Cell]++
			most = max(most, cells[s.Cell])
		}
	}
	return float64(most-1) / float64(max(len(standIns)-1, 1))
}

// installInterval returns the interval between two installations in the simulated campaign at the given time.
// A campaign limits how many devices may be installing without having reported back. That limit grows as
// devices pass their monitoring period (see Tally.Places), so the interval shrinks over time.
func (f *forecaster) installInterval(at time.Time) time.Duration {
	passed := float64(f.Passed)
	for _, s := range f.installed {
		if !s.watchedUntil.After(at) {
			passed += s.weight
		}
	}
	return f.installation / time.Duration(max(f.plan.Limits.Unheard, int64(passed/10)))
}

// passGate simulates the wait between two waves of a campaign, until the given wave meets the condition for
// opening the next wave. It returns the time at which the next wave opens, and the delays that have
// accumulated until then.
func (f *forecaster) passGate(wave int, standIns []*standIn, opens time.Time, waited delays) (time.Time, delays) {
	w := &f.Waves[wave]
	watch := time.Duration(f.plan.Watch)
	if len(standIns) == 0 && w.Watched == 0 && (wave >= len(f.Opened) || w.Succeeded == 0) {
		return opens, waited
	}
	if w.Watched > 0 {
		watched := &standIn{weight: float64(w.Watched), changed: opens, watchedUntil: opens.Add(watch), delays: waited}
		standIns = append(slices.Clone(standIns), watched)
	}
	next := opens
	watchEnd := func(s *standIn) time.Time { return cmp.Or(s.watchedUntil, f.end) }
	if last := deviceReachingMostPercent(standIns, float64(w.Succeeded-w.Watched), watchEnd); last != nil {
		next = watchEnd(last)
		waited = last.delays
		if !last.changed.IsZero() {
			waited[forWatch] += watch
			waited[forCheckIn] += next.Sub(last.changed) - watch
		}
	}
	if wave < len(f.Opened) {
		opens = f.Opened[wave]
	}
	soaked := timing.Max(next, opens.Add(time.Duration(f.plan.Soak)))
	waited[forSoak] += soaked.Sub(next)
	return soaked, waited
}

// deviceReachingMostPercent returns the simulated device whose completion brings a campaign to MostPercent percent of its
// devices. It sorts standIns by timeOf to get the order of completion. The argument done is the number of
// devices that have already finished. If those devices are enough to reach MostPercent, the result is nil.
func deviceReachingMostPercent(standIns []*standIn, done float64, timeOf func(*standIn) time.Time) (last *standIn) {
	slices.SortStableFunc(standIns, func(a, b *standIn) int { return timeOf(a).Compare(timeOf(b)) })
	const rounding = 1e-6
	most := (done+weightOf(standIns))*MostPercent/100 - rounding
	for i := 0; i < len(standIns) && done < most; i++ {
		last = standIns[i]
		done += standIns[i].weight
	}
	return last
}

// describe summarizes the simulated devices as a Forecast. The argument have is the number of devices that
// already have the campaign's change, such as its firmware version.
func (f *forecaster) describe(standIns []*standIn, have float64) *Forecast {
	last := deviceReachingMostPercent(standIns, have, func(s *standIn) time.Time { return cmp.Or(s.changed, f.end) })
	forecast := &Forecast{Points: []ForecastPoint{{f.Now.UTC(), int64(have)}}}
	all := have + weightOf(standIns)
	changed := slices.DeleteFunc(slices.Clone(standIns), func(s *standIn) bool { return s.changed.IsZero() })
	for i, s := range changed {
		have += s.weight
		if (i+1)*maxPoints/len(changed) > i*maxPoints/len(changed) {
			forecast.Points = append(forecast.Points, ForecastPoint{ceilSecond(s.changed), int64(math.Round(have))})
		}
	}
	switch {
	case last == nil:
		forecast.Most = f.Now.UTC()
		forecast.Text = fmt.Sprintf("%d %% of the devices already have the change.", MostPercent)
	case last.changed.IsZero():
		forecast.LimitedBy = f.describeLongestDelay(last)
		forecast.Text = fmt.Sprintf("Only %.0f %% of the devices are expected to have the change when the campaign ends on %s, limited by %s.", math.Floor(100*have/all), f.dateOf(f.end), forecast.LimitedBy)
	default:
		forecast.Most = ceilSecond(last.changed)
		forecast.LimitedBy = f.describeLongestDelay(last)
		forecast.Text = fmt.Sprintf("%d %% of the devices are expected to have the change by %s, limited by %s.", MostPercent, f.dateOf(forecast.Most), forecast.LimitedBy)
	}
	return forecast
}

func ceilSecond(t time.Time) time.Time { return t.Add(time.Second - 1).Truncate(time.Second).UTC() }

// dateOf formats t for the text of a forecast. It includes the time of day if t is less than 2 days
// ahead, and the year if t is at least 180 days ahead.
func (f *forecaster) dateOf(t time.Time) string {
	switch ahead := t.Sub(f.Now); {
	case ahead < 2*day:
		return t.Add(time.Minute - 1).UTC().Format("2 January 15:04 UTC")
	case ahead < 180*day:
		return t.UTC().Format("2 January")
	}
	return t.UTC().Format("2 January 2006")
}

// describeLongestDelay returns a phrase for a campaign's forecast that names what delayed a simulated device the most.
// It considers both the delays within the device's own wave and the waits for earlier waves.
func (f *forecaster) describeLongestDelay(s *standIn) string {
	p := f.plan
	switch s.delays.longest() {
	case forStart:
		return "the campaign's start time"
	case forCheckIn:
		return "the check-ins of devices that sleep" + formatSleepInterval(s.Interval)
	case forWindow:
		return fmt.Sprintf("the maintenance window from %s to %s", p.Window.From, p.Window.To)
	case forWatch:
		return fmt.Sprintf("the monitoring period of %s in each wave", p.Watch)
	case forSoak:
		return fmt.Sprintf("the soak time of %s in each wave", p.Soak)
	case forStarts:
		return fmt.Sprintf("the maximum number of starts per minute (%d)", p.Limits.StartsPerMinute)
	case forRunning:
		return fmt.Sprintf("the maximum number of concurrent transfers (%d)", p.Limits.Running)
	case forCell:
		return fmt.Sprintf("the maximum number of concurrent transfers per radio cell (%d)", p.Limits.PerCell)
	case forBytes:
		return fmt.Sprintf("the maximum number of bytes per second (%d)", p.Limits.BytesPerSecond)
	case forUnheard:
		return fmt.Sprintf("the maximum number of unconfirmed installations (%d)", p.Limits.Unheard)
	}
	return "the time that each device needs to apply the change"
}

// formatSleepInterval formats a device's sleep interval as a rounded phrase with a leading space, such as " for
// 2h". It returns "" for an interval of clearly less than a minute.
func formatSleepInterval(interval time.Duration) string {
	for _, unit := range []time.Duration{day, time.Hour, time.Minute} {
		if interval >= unit*9/10 {
			return " for " + Duration(interval.Round(unit)).String()
		}
	}
	return ""
}

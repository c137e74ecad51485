package results

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"dormouse/bench/scenario"
)

// Usage is what the server and the generator have used at some time. Zero stands
// for what is not known.
type Usage struct {
	At                time.Duration // since the start of the run
	CPU, OwnCPU       time.Duration
	Memory, OwnMemory int64
	Disk              int64
}

// Recorder collects the figures of one run. One goroutine uses it at a time.
type Recorder struct {
	scenario *scenario.Scenario
	phases   []*phaseRecord
	current  *phaseRecord
	series   map[key]*series
	timeline []Sample
	sampled  Usage
}

type key struct {
	group  string
	action scenario.Action
}

type phaseRecord struct {
	name              string
	start, end        Usage
	timedOut          bool
	peakMemory        int64 // of the samples
	counters          map[key]*Counter
	lag               histogram
	rebinds, requests int
	connections       connectionCounts
	campaignCounts    map[string]float64
	campaignText      string

	before, after totals
	datagrams     int
	others        Figures
}

// totals count the actions of the run so far, without handshakes.
type totals struct{ ok, offered int }

func (r *Recorder) totals() (t totals) {
	for k, s := range r.series {
		if k.action != scenario.Handshake {
			t.ok += s.allOK
			t.offered += s.allOffered
		}
	}
	return t
}

// NewRecorder prepares for a run. BeginPhase must be its first call.
func NewRecorder(s *scenario.Scenario) *Recorder {
	return &Recorder{scenario: s, series: map[key]*series{}}
}

// BeginPhase makes a phase the one that new actions count in.
func (r *Recorder) BeginPhase(name string, u Usage) {
	if r.current == nil {
		r.sampled = u
	}
	r.current = &phaseRecord{name: name, start: u, counters: map[key]*Counter{}, lag: newHistogram(2), before: r.totals(), others: Figures{}}
	r.phases = append(r.phases, r.current)
}

// EndPhase ends the current phase. Its actions may still end later.
func (r *Recorder) EndPhase(u Usage, timedOut bool) {
	r.current.end = u
	r.current.timedOut = timedOut
	r.current.after = r.totals()
	for _, c := range r.current.counters {
		c.inTime = c.ok
	}
}

// Counter is that of an action in the current phase.
func (r *Recorder) Counter(group string, a scenario.Action) *Counter {
	k := key{group, a}
	if c := r.current.counters[k]; c != nil {
		return c
	}
	if r.series[k] == nil {
		r.series[k] = &series{latency: newHistogram(2)}
	}
	c := &Counter{series: r.series[k], start: r.current.start.At, failures: map[string]int{}, latency: newHistogram(3)}
	r.current.counters[k] = c
	return c
}

// Lag records how late the generator began an action.
func (r *Recorder) Lag(d time.Duration) { r.current.lag.add(d) }

// Rebind counts a device that got a new address.
func (r *Recorder) Rebind() { r.current.rebinds++ }

// Request counts a request of the server.
func (r *Recorder) Request() { r.current.requests++ }

// Datagrams counts datagrams that the devices sent.
func (r *Recorder) Datagrams(n int) {
	if r.current.end.At == 0 {
		r.current.datagrams += n
	}
}

// Add gives figures that were measured elsewhere to a phase that has begun.
func (r *Recorder) Add(phase string, f Figures) { maps.Copy(r.phase(phase).others, f) }

// Succeeded counts the successful actions of the run so far, without handshakes.
func (r *Recorder) Succeeded() int { return r.totals().ok }

// Rate is the successes per second during a phase that has ended, whenever they were due.
func (r *Recorder) Rate(phase string) float64 {
	p := r.phase(phase)
	return p.perSecond(p.after.ok - p.before.ok)
}

func (r *Recorder) phase(name string) *phaseRecord {
	return r.phases[slices.IndexFunc(r.phases, func(p *phaseRecord) bool { return p.name == name })]
}

func (p *phaseRecord) perSecond(n int) float64 {
	return float64(n) / max(p.end.At-p.start.At, 1).Seconds()
}

// Campaign records where a campaign stands at the end of the phase. counts is nil for none.
func (r *Recorder) Campaign(counts map[string]float64, text string) {
	r.current.campaignCounts = counts
	r.current.campaignText = text
}

// Sample adds what happened since the last sample to the timeline.
func (r *Recorder) Sample(u Usage, pending int) Sample {
	seconds := max(u.At-r.sampled.At, 1).Seconds()
	s := Sample{
		At: u.At.Seconds(), Pending: pending, Actions: map[string]Point{},
		CPU: (u.CPU - r.sampled.CPU).Seconds() / seconds, Memory: u.Memory, Disk: u.Disk,
	}
	for k, c := range r.series {
		if c.ok+c.failed > 0 || r.current.counters[k] != nil {
			s.Actions[actionName(k.group, k.action)] = Point{float64(c.ok) / seconds, c.failed, c.latency.seconds(50), c.latency.seconds(99)}
			c.ok = 0
			c.failed = 0
			c.latency.Reset()
		}
	}
	r.current.peakMemory = max(r.current.peakMemory, u.Memory)
	r.timeline = append(r.timeline, s)
	r.sampled = u
	return s
}

// Report sums the run up and judges it.
func (r *Recorder) Report() *Report {
	s := r.scenario
	report := &Report{Format: formatName, Scenario: s.Name, Description: s.Description, Plan: s.String(), Timeline: r.timeline}
	for _, p := range r.phases {
		sum := p.sum(s.Devices())
		r.addConnectionFigures(p, sum.Figures)
		report.Phases = append(report.Phases, sum)
	}
	report.judge(s)
	return report
}

func (p *phaseRecord) sum(devices int) Phase {
	length := p.end.At - p.start.At
	f := Figures{"duration": length.Seconds(), "ok": 0, "failed": 0, "handshakes": 0, "rebinds": float64(p.rebinds), "requests": float64(p.requests)}
	sum := Phase{Name: p.name, Start: p.start.At.Seconds(), TimedOut: p.timedOut, Figures: f, Actions: []Action{}, Campaign: p.campaignText}
	for name, n := range p.campaignCounts {
		f["campaign."+name] = n
	}
	maps.Copy(f, p.others)
	f["rate"] = p.perSecond(p.after.ok - p.before.ok)
	f["offered"] = p.perSecond(p.after.offered - p.before.offered)
	f["datagrams"] = p.perSecond(p.datagrams)
	var inTime float64
	for k, c := range p.counters {
		sum.Actions = append(sum.Actions, Action{actionName(k.group, k.action), c.figures(length), c.failures})
		if k.action == scenario.Handshake {
			f["handshakes"] += float64(c.ok)
			continue
		}
		f["ok"] += float64(c.ok)
		f["failed"] += float64(c.failed)
		inTime += float64(c.inTime)
	}
	slices.SortFunc(sum.Actions, func(a, b Action) int { return cmp.Compare(a.Name, b.Name) })
	f.setKnown("server.cpu", (p.end.CPU - p.start.CPU).Seconds(), inTime)
	f.setKnown("server.memory", float64(p.end.Memory), 1)
	f.setKnown("server.memory-peak", float64(max(p.peakMemory, p.end.Memory)), 1)
	f.setKnown("server.disk", float64(p.end.Disk), 1)
	f.setKnown("server.disk-per-device", float64(p.end.Disk), float64(devices))
	f.setKnown("generator.cpu", (p.end.OwnCPU - p.start.OwnCPU).Seconds(), inTime)
	f.setKnown("generator.memory", float64(p.end.OwnMemory), 1)
	f.setKnown("generator.lag", p.lag.seconds(99), 1)
	return sum
}

func (f Figures) setKnown(name string, total, per float64) {
	if total > 0 && per > 0 {
		f[name] = total / per
	}
}

package rollout

import (
	"slices"
	"time"

	"dormouse/actors/campaign"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
)

// Course is the persistent state of a campaign: its plan and all decisions made so far. It is stored as
// JSON in the record of the campaign's bulk operation.
type Course struct {
	Plan  Plan  `json:"plan"`
	State State `json:"state"`
	// Revision increases with each change that invalidates earlier device counts. Judge bases decisions
	// only on a count that began at the current revision.
	Revision int64 `json:"revision"`

	Started time.Time `json:"started,omitzero"`
	// Rank, if set, replaces Started in deciding which of two competing campaigns gets a device. A
	// retry inherits the rank of its parent.
	Rank time.Time `json:"rank,omitzero"`
	// Origin is the ID of the first campaign or bulk operation in a chain of retries that all make the
	// same change.
	Origin int64 `json:"origin,omitempty"`

	Selected bool        `json:"selected,omitempty"` // every device has a target record and a wave
	Counted  bool        `json:"counted,omitempty"`  // Tally includes all selected devices
	Opened   []time.Time `json:"opened,omitempty"`   // the time at which each open wave was opened
	Pause    *Pause      `json:"pause,omitempty"`
	Held     string      `json:"held,omitempty"` // why devices in open waves are not getting their operations
	Outcome  Outcome     `json:"outcome,omitempty"`
	Failure  string      `json:"failure,omitempty"` // the error text if Outcome is Broken
	Ended    time.Time   `json:"ended,omitzero"`
	Removed  bool        `json:"removed,omitempty"`
	// ChecksDevices makes each device that joins the campaign check whether the firmware update has already
	// run. It is set when the campaign resumes after a restore from a backup.
	ChecksDevices bool `json:"checksDevices,omitempty"`

	Exclusions []string `json:"exclusions,omitempty"`
	Bindings
	// Sweeps is the queue of pending passes over all targets. Until it is empty, the campaign is not
	// evaluated and grants no permits.
	Sweeps []Sweep `json:"sweeps,omitempty"`

	Tally  Tally                      `json:"tally,omitzero"` // the result of the most recent count
	Shared map[campaign.Cause]*Shared `json:"shared,omitempty"`
	// FailingHardware is the last result of the function of that name. Only plans with StopRule.Early have it.
	FailingHardware *Shared `json:"failingHardware,omitempty"`
}

// Sweep describes one pass over all devices of a campaign, for example to cancel or exclude them. A
// sweep is safe to repeat.
type Sweep struct {
	Kind   SweepKind `json:"kind"`
	Filter string    `json:"filter,omitempty"` // the search filter of a SweepExclude
}

// SweepKind identifies what a Sweep does to the devices of a campaign.
type SweepKind string

// The kinds of passes that a campaign can make over all of its devices (see [Sweep]).
const (
	SweepLookUp   SweepKind = "lookUp"   // looks up dynamic targets again, before a wave begins or a pause ends
	SweepSetAside SweepKind = "setAside" // makes the stop rule ignore the failed and silent devices, after a resume
	SweepExclude  SweepKind = "exclude"
	SweepStop     SweepKind = "stop"
	SweepRemove   SweepKind = "remove" // ends all monitoring periods and deletes the target records
)

// MaxExclusions is the maximum number of exclusion filters that a campaign can have.
const MaxExclusions = 20

func (c *Course) conflict(what string) error {
	return api.Refuse(api.ErrConflict, "The campaign is in the state %s, so it cannot %s.", c.State, what)
}

// IsOver reports whether the campaign is stopping or has ended, so that no further device will be told
// to install.
func (c *Course) IsOver() bool { return c.State == Stopping || c.State == Ended }

// Start launches a draft campaign. The campaign runs immediately if its start time has come; otherwise it is
// scheduled, and a later call of [Course.Judge] makes it run. Start does nothing if the campaign is already
// scheduled or running. It returns an error in any other state, or if the plan's end time has passed.
func (c *Course) Start(now time.Time) error {
	switch {
	case c.State == Scheduled, c.State == Running:
		return nil
	case c.State != Draft:
		return c.conflict("be started")
	case !c.Plan.End.IsZero() && !c.Plan.End.After(now):
		return api.Refuse(api.ErrUnprocessable, "Cannot start the campaign because its end time has passed. Set a later end time.")
	}
	c.State = Scheduled
	c.Revision++
	c.runIfDue(now)
	return nil
}

func (c *Course) runIfDue(now time.Time) {
	if c.State != Scheduled || now.Before(c.Plan.Start) {
		return
	}
	c.State = Running
	c.Started = now
	c.Revision++
	c.SetPlan(c.Plan)
}

// SetPlan replaces the campaign's plan with p, which Plan.Changed must have validated. If the campaign
// has started and p has no end time, the end is set to DefaultLifetime after the start.
func (c *Course) SetPlan(p Plan) {
	c.Plan = p
	if p.End.IsZero() && !c.Started.IsZero() {
		c.Plan.End = c.Started.Add(DefaultLifetime)
	}
	c.Revision++
}

// SetPaused pauses a scheduled or running campaign. If the campaign is already paused, the existing
// pause is kept. In any other state, SetPaused returns a conflict error.
func (c *Course) SetPaused(p Pause) error {
	switch c.State {
	case Paused:
	case Scheduled, Running:
		c.State = Paused
		c.Pause = &p
	default:
		return c.conflict("be paused")
	}
	return nil
}

// Resume continues a paused campaign. The devices that have failed or fallen silent so far would pause it
// again at once, so Resume queues a pass over the devices that exempts them from the failure limit. Resume
// does nothing to a scheduled or running campaign, and returns a conflict error for a draft or a campaign
// that is over.
func (c *Course) Resume(now time.Time) error {
	switch {
	case c.State == Scheduled, c.State == Running:
	case c.State != Paused:
		return c.conflict("be resumed")
	case c.Started.IsZero():
		c.State = Scheduled
		c.Pause = nil
		c.runIfDue(now)
	default:
		c.State = Running
		c.Pause = nil
		c.queueDeviceLookup()
		c.addSweep(Sweep{Kind: SweepSetAside})
	}
	return nil
}

// Stop begins to stop the campaign with the given outcome. It queues a background pass that cancels the
// change for all devices that have not yet been told to install. Stop returns a conflict error for a draft,
// and does nothing if the campaign is already over.
func (c *Course) Stop(why Outcome) error {
	if c.State == Draft {
		return c.conflict("be stopped. Remove the draft instead")
	}
	if !c.IsOver() {
		c.State = Stopping
		c.Outcome = why
		c.Pause = nil
		c.addSweep(Sweep{Kind: SweepStop})
	}
	return nil
}

// NextWave returns the number of the campaign's next wave (batch of devices) to start. It returns 0 if the
// initial canary wave has not started yet, if all waves have started, or if the campaign is over.
func (c *Course) NextWave() int {
	if c.IsOver() || len(c.Opened) > len(c.Plan.Waves) {
		return 0
	}
	return len(c.Opened)
}

// WaveToOpen returns the number of the last wave (batch of devices) that would start if the campaign were
// advanced now. That is normally [Course.NextWave]. It is a later wave if the next wave has no device to
// change, because the wave after it may then start immediately.
func (c *Course) WaveToOpen(now time.Time) int {
	trial := *c
	trial.Opened = slices.Clone(c.Opened)
	for wave := c.NextWave(); ; wave++ {
		trial.Opened = append(trial.Opened, now)
		if wave == 0 || c.Tally.Wave(wave).Open() > 0 || trial.NextWave() == 0 || trial.gateOf(wave, now).waits != "" {
			return wave
		}
	}
}

// Next starts the campaign's next wave at an operator's request, without waiting for the conditions that
// normally start it. It returns a conflict error unless the campaign is running and the argument wave is the
// next wave's number. That check prevents a second wave from starting if the campaign has just advanced by
// itself.
func (c *Course) Next(now time.Time, wave int) error {
	switch next := c.NextWave(); {
	case c.State != Running:
		return c.conflict("open a wave")
	case len(c.Opened) == 0:
		return api.Refuse(api.ErrConflict, "Cannot open a wave yet: the campaign is still selecting its devices, and the canary (the first, trial wave) has not started.")
	case next == 0:
		return api.Refuse(api.ErrConflict, "Cannot open another wave because all waves are already open.")
	case wave != next:
		return api.Refuse(api.ErrConflict, "Cannot open wave %d because waves must open in order. The next wave is wave %d.", wave, next)
	}
	c.openWave(now)
	return nil
}

func (c *Course) openWave(now time.Time) {
	c.Opened = append(c.Opened, now)
	if len(c.Opened) > 1 {
		c.queueDeviceLookup()
	}
}

// queueDeviceLookup queues another search for matching devices if the campaign is dynamic, which means that devices
// can join it after the start. Until that search has finished, no wave opens and no device gets permission to
// proceed.
func (c *Course) queueDeviceLookup() {
	if c.Plan.Targets.Dynamic && c.Selected {
		c.addSweep(Sweep{Kind: SweepLookUp})
	}
}

// Exclude takes the devices that match a search filter out of the campaign, including devices that only
// match it later. It returns an error if the campaign is over or already has MaxExclusions other
// filters.
func (c *Course) Exclude(filter string) error {
	known := slices.Contains(c.Exclusions, filter)
	switch {
	case c.IsOver():
		return c.conflict("exclude devices")
	case !known && len(c.Exclusions) >= MaxExclusions:
		return api.Refuse(api.ErrUnprocessable, "The campaign has reached its limit of %d exclusion filters. Exclude further devices by ID.", MaxExclusions)
	case !known:
		c.Exclusions = append(c.Exclusions, filter)
	}
	if !c.Started.IsZero() {
		c.addSweep(Sweep{SweepExclude, filter})
	}
	return nil
}

// Remove deletes a campaign: it hides the campaign from API clients immediately, and queues a background pass
// that deletes the per-device records. It returns a conflict error unless the campaign is a draft or has
// ended.
func (c *Course) Remove() error {
	if c.State != Draft && c.State != Ended {
		return c.conflict("be removed. Stop the campaign first, and wait until it has ended")
	}
	c.State = Ended
	c.Removed = true
	c.addSweep(Sweep{Kind: SweepRemove})
	return nil
}

// addSweep queues a background pass over the campaign's devices, unless an equal pass is already waiting. The
// pass at the head of the queue does not count as a duplicate, because it may be running and have passed some
// devices already.
func (c *Course) addSweep(s Sweep) {
	if len(c.Sweeps) == 0 || !slices.Contains(c.Sweeps[1:], s) {
		c.Sweeps = append(c.Sweeps, s)
	}
	c.Revision++
}

// EndSweep records that s, a background pass over the campaign's devices, has finished, and removes it from
// the head of the queue. It does nothing if s is not at the head.
func (c *Course) EndSweep(s Sweep) {
	if len(c.Sweeps) > 0 && c.Sweeps[0] == s {
		c.Sweeps = c.Sweeps[1:]
		c.Revision++
	}
}

// EndSelection records that the initial selection of the campaign's devices is complete. It drops the list of
// device IDs from the plan, because the list is no longer needed.
func (c *Course) EndSelection() {
	c.Selected = true
	c.Plan.Targets.Devices = nil
	c.Revision++
}

// Judge advances the campaign based on t, a new count of its devices by state. It stores t, and may start,
// stop, pause or end the campaign, or open waves. The argument revision is the value of c.Revision when the
// counting began. If the count is out of date (see [Course.IsCurrent]), Judge acts only on the plan's start
// and end times.
func (c *Course) Judge(now time.Time, revision int64, t Tally) {
	c.JudgeBy(Clock{Now: now}, revision, t)
}

// Clock is what a campaign's node knows about the time.
type Clock struct {
	Now        time.Time
	LatestPast time.Time // later events were dated by a clock that was ahead; zero if unknown
	// IsDistrusted keeps further waves closed, because a jump of the clock may have cut the monitoring periods short.
	IsDistrusted bool
}

// JudgeBy is like Judge, for a clock that may be wrong, or may have been wrong.
func (c *Course) JudgeBy(clock Clock, revision int64, t Tally) {
	now := clock.Now
	for i, opened := range c.Opened {
		if !clock.LatestPast.IsZero() && opened.After(clock.LatestPast) {
			c.Opened[i] = now
			c.Started = timing.Min(c.Started, now)
		}
	}
	c.Tally = t
	c.runIfDue(now)
	if c.State != Draft && !c.Plan.End.IsZero() && !now.Before(c.Plan.End) {
		_ = c.Stop(OutOfTime) // Stop fails only for a draft
	}
	if !c.IsCurrent(revision) {
		return
	}
	c.Counted = true
	switch all := t.All(); {
	case c.State == Stopping && all.Open() == 0:
		c.State = Ended
		c.Ended = now
	case c.State != Running:
	case c.pauseByRule(now):
	case all.undecided() == 0 && !c.Plan.Targets.Dynamic:
		c.State = Ended
		c.Outcome = Completed
		c.Ended = now
	default:
		for len(c.Opened) == 0 || !clock.IsDistrusted && c.IsCurrent(revision) && c.NextWave() > 0 && c.gateOf(len(c.Opened)-1, now).waits == "" {
			c.openWave(now)
		}
	}
}

// IsCurrent reports whether a count of the campaign's devices, begun at the given revision of the campaign,
// is still valid. It is valid if the campaign has not changed since, the initial selection of devices is
// complete, and no background pass over the devices is pending.
func (c *Course) IsCurrent(revision int64) bool {
	return revision == c.Revision && c.Selected && len(c.Sweeps) == 0
}

func (c *Course) pauseByRule(now time.Time) bool {
	p := c.findPause()
	if p != nil {
		p.Time, p.Reason = now, p.Reason+c.commonestCauses()
		c.State = Paused
		c.Pause = p
	}
	return p != nil
}

// Due returns the next time at which [Course.Judge] must run even if no device changes its state. That is the
// campaign's start time, the end of a wave's minimum duration (soak time), or the campaign's end time. It
// returns the zero time if there is no such time.
func (c *Course) Due(now time.Time) time.Time {
	due := c.Plan.End
	switch {
	case c.State == Draft, c.IsOver():
		return time.Time{}
	case c.State == Scheduled:
		return c.Plan.Start
	case c.State == Running && c.NextWave() > 0:
		if soaked := c.gateOf(len(c.Opened)-1, now).until; !soaked.IsZero() && soaked.Before(due) {
			due = soaked
		}
	}
	return due
}

// WaveOfNewcomer returns the wave for a device that joins a campaign after the initial selection of devices.
// The argument id is the campaign's ID. Normally the device gets the wave that it would have got at the
// start, which preserves the waves' percentages. It joins the most recently opened wave instead if all of
// these hold:
//
//   - That wave is defined by a percentage rather than by a filter.
//   - No background pass over the campaign's devices is pending.
//   - At least one device has received the change and got through the monitoring period that follows.
func (c *Course) WaveOfNewcomer(id int64, f *Facts) int {
	if last := len(c.Opened) - 1; last > 0 && c.Plan.Waves[last-1].Filter == "" && len(c.Sweeps) == 0 && c.Tally.All().Passed > 0 {
		return last
	}
	return c.Plan.WaveOf(id, f)
}

package rollout

import "dormouse/actors/campaign"

// Tally holds the counts of a campaign's devices by wave, state and cause. Each shard stores its own Tally,
// and updates it atomically with each device's campaign record. The counts are therefore always consistent,
// and can be read without scanning those records.
type Tally struct {
	Waves []WaveTally `json:"waves,omitempty"`
	// Bad counts the failed, silent and retrying devices by cause, and TakenOut counts the skipped,
	// cancelled and removed devices by cause. Cells counts the running transfers in each radio cell.
	Bad      map[campaign.Cause]int64 `json:"bad,omitempty"`
	TakenOut map[campaign.Cause]int64 `json:"takenOut,omitempty"`
	Cells    map[string]int64         `json:"cells,omitempty"`
}

// WaveTally holds the device counts of one wave of a campaign. Of is indexed by campaign.State.
type WaveTally struct {
	Of [campaign.States]int64 `json:"of"`

	Unjoined int64 `json:"unjoined,omitempty"` // a subset of Planned
	Absent   int64 `json:"absent,omitempty"`   // a subset of Asleep
	Already  int64 `json:"already,omitempty"`  // a subset of Succeeded, as are Watched and Passed
	Watched  int64 `json:"watched,omitempty"`
	Passed   int64 `json:"passed,omitempty"`
	Slots    int64 `json:"slots,omitempty"`
	// Told counts all devices that were told to install, regardless of their result.
	Told int64 `json:"told,omitempty"`
	// Aside counts the failed or silent devices that were set aside by a resume or were removed. It
	// does not count excluded devices.
	Aside int64 `json:"aside,omitempty"`
	// SilentAside counts the silent devices that were set aside. The counts below omit all devices that
	// were set aside.
	SilentAside int64 `json:"silentAside,omitempty"`

	Bad        int64 `json:"bad,omitempty"`     // silent or failed, except for network faults
	Network    int64 `json:"network,omitempty"` // failed or retrying because of a network fault
	Unheard    int64 `json:"unheard,omitempty"`
	UnheardBad int64 `json:"unheardBad,omitempty"` // the subset of Unheard that is silent or stuck
	HeardBad   int64 `json:"heardBad,omitempty"`   // told to install, heard from since, and failed or silent
}

// Add adds one device's campaign record to every count that applies to it, with the weight n. Pass n = -1 to
// remove the device from the counts.
func (t *Tally) Add(target *Target, n int64) {
	for len(t.Waves) <= target.Wave {
		t.Waves = append(t.Waves, WaveTally{})
	}
	w := &t.Waves[target.Wave]
	bad := target.IsBad()
	counted := !target.isAside()
	unheard := target.Has(campaign.Unheard)
	network := target.Cause == campaign.Network
	overdue := target.Cause == campaign.Silence || target.Cause == campaign.Stuck
	count := func(sum *int64, applies bool) {
		if applies {
			*sum += n
		}
	}
	w.Of[target.State] += n
	count(&w.Unjoined, !target.Joined())
	count(&w.Absent, target.Has(campaign.Absent))
	count(&w.Already, target.Has(campaign.Already))
	count(&w.Watched, target.Has(campaign.Watched))
	count(&w.Passed, target.Has(campaign.Passed))
	count(&w.Slots, target.Has(campaign.Transferring))
	count(&w.Told, target.Has(campaign.Told))
	count(&w.Aside, target.SetAside && !target.Excluded)
	count(&w.SilentAside, !counted && target.State == campaign.Silent)
	count(&w.Bad, counted && bad && !network)
	count(&w.Network, counted && bad && network)
	count(&w.Unheard, counted && unheard)
	count(&w.UnheardBad, counted && overdue && unheard)
	count(&w.HeardBad, counted && bad && !unheard && target.Has(campaign.Told))

	switch {
	case bad:
		addTo(&t.Bad, target.Cause, n)
	case target.State > campaign.Failed:
		addTo(&t.TakenOut, target.Cause, n)
	case target.Has(campaign.Transferring) && target.Cell != "":
		addTo(&t.Cells, target.Cell, n)
	}
}

// addTo adds n to the map entry for key. It allocates the map if necessary, and deletes an entry that
// becomes zero.
func addTo[K comparable](sums *map[K]int64, key K, n int64) {
	if *sums == nil {
		*sums = map[K]int64{}
	}
	(*sums)[key] += n
	if (*sums)[key] == 0 {
		delete(*sums, key)
	}
}

// Merge adds the counts of other, usually the tally of another shard, to t.
func (t *Tally) Merge(other *Tally) {
	for i := range other.Waves {
		if i == len(t.Waves) {
			t.Waves = append(t.Waves, WaveTally{})
		}
		t.Waves[i].merge(&other.Waves[i])
	}
	for cause, n := range other.Bad {
		addTo(&t.Bad, cause, n)
	}
	for cause, n := range other.TakenOut {
		addTo(&t.TakenOut, cause, n)
	}
	for cell, n := range other.Cells {
		addTo(&t.Cells, cell, n)
	}
}

func (w *WaveTally) merge(other *WaveTally) {
	for s, n := range other.Of {
		w.Of[s] += n
	}
	w.Unjoined += other.Unjoined
	w.Absent += other.Absent
	w.Already += other.Already
	w.Watched += other.Watched
	w.Passed += other.Passed
	w.Slots += other.Slots
	w.Told += other.Told
	w.Aside += other.Aside
	w.SilentAside += other.SilentAside
	w.Bad += other.Bad
	w.Network += other.Network
	w.Unheard += other.Unheard
	w.UnheardBad += other.UnheardBad
	w.HeardBad += other.HeardBad
}

// Wave returns the device counts of the given wave. All counts are zero if the wave has no devices.
func (t *Tally) Wave(wave int) WaveTally {
	if wave < len(t.Waves) {
		return t.Waves[wave]
	}
	return WaveTally{}
}

// All returns the device counts summed over all waves.
func (t *Tally) All() (all WaveTally) {
	for i := range t.Waves {
		all.merge(&t.Waves[i])
	}
	return all
}

// Places returns a campaign's limit on unconfirmed installations, and how much of that limit is in use. An
// installation is unconfirmed if the device was told to install and has sent nothing since. The limit is
// l.Unheard or a tenth of the devices that have passed their monitoring period, whichever is larger.
//
// Until the first device has installed successfully, devices that report a failed installation also use up
// the limit. Firmware that fails with an error thus reaches no more devices than firmware that leaves them
// unreachable.
func (t *Tally) Places(l Limits) (limit, taken int64) {
	all := t.All()
	return max(l.Unheard, all.Passed/10), all.Unheard + all.failedInPlace()
}

func (w WaveTally) failedInPlace() int64 {
	if w.installed() > 0 {
		return 0
	}
	return w.HeardBad
}

// installed returns the number of devices that received the change and have succeeded so far. Devices
// that already had the change are not counted.
func (w WaveTally) installed() int64 { return w.Of[campaign.Succeeded] - w.Already }

// hasTried reports whether the campaign has attempted its change on any device of the wave: a device was told
// to install, or failed before that step. Devices that were deleted since, or whose failure is now ignored,
// also count.
func (w WaveTally) hasTried() bool { return w.Told+w.Of[campaign.Failed] > 0 }

// Open returns the number of devices in the wave that the campaign may still tell to install: those that are
// planned, asleep or running.
func (w WaveTally) Open() int64 {
	return w.Of[campaign.Planned] + w.Of[campaign.Asleep] + w.Of[campaign.Running]
}

// undecided returns the number of devices that have no final result yet, including silent devices and
// devices in their monitoring period.
func (w WaveTally) undecided() int64 { return w.Open() + w.Of[campaign.Silent] + w.Watched }

// MayChange reports whether the counts can still change, because some device has no final result or may
// still return from silence.
func (t *Tally) MayChange() bool {
	all := t.All()
	return all.undecided()+all.Unheard > 0 || t.Bad[campaign.Silence]+t.Bad[campaign.Stuck] > 0
}

// Counts converts the tally to the device counts that the API returns.
func (w WaveTally) Counts() Counts {
	c := Counts{
		Planned: w.Of[campaign.Planned], Asleep: w.Of[campaign.Asleep], Running: w.Of[campaign.Running],
		Silent: w.Of[campaign.Silent], Succeeded: w.Of[campaign.Succeeded], Failed: w.Of[campaign.Failed],
		Skipped: w.Of[campaign.Skipped], Cancelled: w.Of[campaign.Cancelled], Removed: w.Of[campaign.Removed],
		Already: w.Already, Watched: w.Watched,
	}
	for _, n := range w.Of {
		c.Total += n
	}
	return c
}

package campaign

import "dormouse/internal/participant"

// Tally sums targets. A shard changes its own in the batch that changes a target, so the counts
// always add up, and nobody has to read all targets.
type Tally struct {
	Waves []WaveTally `json:"waves,omitempty"`
	// Bad and TakenOut count devices by cause. Cells counts the slots that are held in each cell.
	Bad      map[participant.Cause]int64 `json:"bad,omitempty"`
	TakenOut map[participant.Cause]int64 `json:"takenOut,omitempty"`
	Cells    map[string]int64            `json:"cells,omitempty"`
}

// WaveTally sums the targets of a wave.
type WaveTally struct {
	Of [participant.States]int64 `json:"of"`

	Unjoined int64 `json:"unjoined,omitempty"` // of Planned
	Absent   int64 `json:"absent,omitempty"`   // of Asleep
	Already  int64 `json:"already,omitempty"`  // of Succeeded, like the next two
	Watched  int64 `json:"watched,omitempty"`
	Passed   int64 `json:"passed,omitempty"`
	Slots    int64 `json:"slots,omitempty"`
	// Told has all that were told to install, whatever became of them.
	Told int64 `json:"told,omitempty"`
	// Aside has the bad ones that a resume has set aside or that were removed, but not the excluded ones.
	Aside int64 `json:"aside,omitempty"`
	// SilentAside is the part of Silent that was set aside. The further sums leave such devices out.
	SilentAside int64 `json:"silentAside,omitempty"`

	Bad        int64 `json:"bad,omitempty"`     // silent or failed, but not by the network
	Network    int64 `json:"network,omitempty"` // failed or retrying for a network fault
	Unheard    int64 `json:"unheard,omitempty"`
	UnheardBad int64 `json:"unheardBad,omitempty"` // of Unheard: silent or stuck
	HeardBad   int64 `json:"heardBad,omitempty"`   // told to install, heard, and bad
}

// Add counts a target n times; -1 takes it away.
func (t *Tally) Add(target *Target, n int64) {
	for len(t.Waves) <= target.Wave {
		t.Waves = append(t.Waves, WaveTally{})
	}
	w, bad, counted := &t.Waves[target.Wave], target.IsBad(), !target.isAside()
	unheard, network := target.Has(participant.Unheard), target.Cause == participant.Network
	overdue := target.Cause == participant.Silence || target.Cause == participant.Stuck
	count := func(sum *int64, applies bool) {
		if applies {
			*sum += n
		}
	}
	w.Of[target.State] += n
	count(&w.Unjoined, !target.Joined())
	count(&w.Absent, target.Has(participant.Absent))
	count(&w.Already, target.Has(participant.Already))
	count(&w.Watched, target.Has(participant.Watched))
	count(&w.Passed, target.Has(participant.Passed))
	count(&w.Slots, target.Has(participant.Transferring))
	count(&w.Told, target.Has(participant.Told))
	count(&w.Aside, target.SetAside && !target.Excluded)
	count(&w.SilentAside, !counted && target.State == participant.Silent)
	count(&w.Bad, counted && bad && !network)
	count(&w.Network, counted && bad && network)
	count(&w.Unheard, counted && unheard)
	count(&w.UnheardBad, counted && overdue && unheard)
	count(&w.HeardBad, counted && bad && !unheard && target.Has(participant.Told))

	switch {
	case bad:
		addTo(&t.Bad, target.Cause, n)
	case target.State > participant.Failed:
		addTo(&t.TakenOut, target.Cause, n)
	case target.Has(participant.Transferring) && target.Cell != "":
		addTo(&t.Cells, target.Cell, n)
	}
}

// addTo keeps no zeros.
func addTo[K comparable](sums *map[K]int64, key K, n int64) {
	if *sums == nil {
		*sums = map[K]int64{}
	}
	if (*sums)[key] += n; (*sums)[key] == 0 {
		delete(*sums, key)
	}
}

// Merge adds the tally of another shard.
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

// Wave returns the sums of a wave, which may be empty.
func (t *Tally) Wave(wave int) WaveTally {
	if wave < len(t.Waves) {
		return t.Waves[wave]
	}
	return WaveTally{}
}

// All returns the sums of all waves.
func (t *Tally) All() (all WaveTally) {
	for i := range t.Waves {
		all.merge(&t.Waves[i])
	}
	return all
}

// Places returns how many devices may be unheard, and how many places are taken. Until a first
// device has installed, a failed one keeps its place: so a release that fails reaches no more
// devices than one that kills.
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

// installed counts those that were changed and are well so far.
func (w WaveTally) installed() int64 { return w.Of[participant.Succeeded] - w.Already }

// hasTried reports that the change has reached a device, or failed on the way. That one may have been
// set aside or deleted since.
func (w WaveTally) hasTried() bool { return w.Told+w.Of[participant.Failed] > 0 }

// Open counts those that may still be told to install.
func (w WaveTally) Open() int64 {
	return w.Of[participant.Planned] + w.Of[participant.Asleep] + w.Of[participant.Running]
}

// undecided counts those whose verdict is not in.
func (w WaveTally) undecided() int64 { return w.Open() + w.Of[participant.Silent] + w.Watched }

// MayChange reports that endpoints may still report.
func (t *Tally) MayChange() bool {
	all := t.All()
	return all.undecided()+all.Unheard > 0 || t.Bad[participant.Silence]+t.Bad[participant.Stuck] > 0
}

// Counts are the sums as the API shows them.
func (w WaveTally) Counts() Counts {
	c := Counts{
		Planned: w.Of[participant.Planned], Asleep: w.Of[participant.Asleep], Running: w.Of[participant.Running],
		Silent: w.Of[participant.Silent], Succeeded: w.Of[participant.Succeeded], Failed: w.Of[participant.Failed],
		Skipped: w.Of[participant.Skipped], Cancelled: w.Of[participant.Cancelled], Removed: w.Of[participant.Removed],
		Already: w.Already, Watched: w.Watched,
	}
	for _, n := range w.Of {
		c.Total += n
	}
	return c
}

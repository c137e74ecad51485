package campaign

import (
	"cmp"
	"slices"
)

// Size returns how many devices the canary has, if fit devices need the change.
func (c Canary) Size(fit int64) int {
	size := min(max((fit+99)/100, 3), 50)
	if c.Devices != nil {
		size = int64(*c.Devices)
	}
	return int(min(size, fit))
}

// Picker chooses the canary. It takes one device of each model in turn, those due soon first. Absent
// devices come after all others. The choice does not depend on the order of Add, so the candidates
// of several pickers can be added to another. The zero value is ready.
type Picker struct {
	best []Facts // at most twice MaxCanary
}

// Add offers a device that fits and needs the change.
func (p *Picker) Add(f Facts) {
	if p.best = append(p.best, f); len(p.best) >= 2*MaxCanary {
		// A device that has MaxCanary better ones before it never gets before them again.
		p.best = p.Candidates(MaxCanary)
	}
}

// Candidates returns at most n devices, the best first. n is at most MaxCanary.
func (p *Picker) Candidates(n int) []Facts {
	type model struct {
		hardware, revision, deviceType string
		absent                         bool
	}
	type candidate struct {
		*Facts
		turn int // how many of its model come before it
	}
	list := make([]candidate, len(p.best))
	for i := range list {
		list[i].Facts = &p.best[i]
	}
	slices.SortFunc(list, func(a, b candidate) int { return cmp.Or(a.Next.Compare(b.Next), cmp.Compare(a.ID, b.ID)) })
	list = slices.CompactFunc(list, func(a, b candidate) bool { return a.ID == b.ID })
	turns := map[model]int{}
	for i, c := range list {
		m := model{c.Hardware, c.Revision, c.Type, c.Absent}
		if list[i].turn = turns[m]; c.Absent {
			list[i].turn += len(list)
		}
		turns[m]++
	}
	slices.SortStableFunc(list, func(a, b candidate) int { return cmp.Compare(a.turn, b.turn) })
	chosen := make([]Facts, min(max(n, 0), len(list)))
	for i := range chosen {
		chosen[i] = *list[i].Facts
	}
	return chosen
}

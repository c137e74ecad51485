package rollout

import (
	"cmp"
	"slices"
)

// Size returns the number of devices in the canary, the small group that receives a campaign's change first.
// The argument fit is the number of eligible devices that need the change, and the result never exceeds it.
// Unless c sets a size, the size is 1 percent of those devices, but at least 3 and at most 50.
func (c Canary) Size(fit int64) int {
	size := min(max((fit+99)/100, 3), 50)
	if c.Devices != nil {
		size = int64(*c.Devices)
	}
	return int(min(size, fit))
}

// Picker chooses a campaign's canary, the small group of devices that receives the change first. It picks
// round-robin from the hardware models, and prefers devices that will check in soon. Devices marked as absent
// are picked last. The zero value is ready to use.
//
// The choice does not depend on the order of the calls to Add, so the candidates of several pickers can be
// merged by adding them to another picker.
type Picker struct {
	best []Facts // at most 2*MaxCanary candidates
}

// Add offers a device as a candidate for the campaign's canary, the group that receives the change first. The
// device must be eligible under the campaign's plan, and must not have the change yet.
func (p *Picker) Add(f Facts) {
	p.best = append(p.best, f)
	if len(p.best) >= 2*MaxCanary {
		// A device that ranks behind MaxCanary others can never overtake them, so it can be dropped.
		p.best = p.Candidates(MaxCanary)
	}
}

// Candidates returns the n devices that are best suited to receive a campaign's change first, in order of
// preference. It returns all devices if fewer were added. The argument n must not exceed [MaxCanary].
func (p *Picker) Candidates(n int) []Facts {
	type model struct {
		hardware, revision, deviceType string
		absent                         bool
	}
	type candidate struct {
		*Facts
		turn int // the number of devices of the same model that rank before this device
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
		list[i].turn = turns[m]
		if c.Absent {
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

// Package triage summarizes the health of a fleet for its operator. It groups devices that have a
// problem by the attributes that they share, and counts check-ins per hour.
//
// Each node counts the devices in the shards that it leads, and the counts of all nodes can be added
// up. A group states what its devices have in common, but does not claim that this causes the problem.
package triage

import (
	"cmp"
	"slices"
	"time"

	"dormouse/internal/domain/search"
)

// Kind is the type of problem that a device has. Each device has only one kind, and Refused takes
// precedence over the others.
type Kind string

// The types of problems that a device can have.
const (
	Late    Kind = "late"
	Lost    Kind = "lost"
	Refused Kind = "refused" // the device's last connection attempt was rejected
	// Unlisted is the problem of a rejected device that has a key but has never registered. Such a device
	// appears in no device list, so it is counted separately from the kind Refused.
	Unlisted Kind = "unlisted"

	NotResponding Kind = "notResponding"
)

// IsSilence reports whether the problem is a state of the device, which has the same name.
func (k Kind) IsSilence() bool { return k == Late || k == Lost || k == NotResponding }

// Trait is an attribute that devices can share, such as a firmware version, expressed as a search
// filter keyword and its value.
type Trait struct {
	Word  string `json:"word"`
	Value string `json:"value"`
}

func (t Trait) filter() string { return t.Word + ":" + search.Quote(t.Value) }

// Cohort counts the devices that have the same problem and exactly the same attributes, such as firmware
// version and radio cell (see [Trait]).
type Cohort struct {
	Kind   Kind      `json:"kind"`
	Cause  string    `json:"cause,omitempty"` // the reason for a rejection
	Traits []Trait   `json:"traits,omitempty"`
	Count  int64     `json:"count"`
	Since  time.Time `json:"since,omitzero"` // when the problem began for the earliest device
}

// Group is a set of devices that have the same problem and are presented to the operator together.
type Group struct {
	ID     string    `json:"id"` // stable as long as the kind, cause and trait stay the same
	Kind   Kind      `json:"kind"`
	Cause  string    `json:"cause,omitempty"`
	Count  int64     `json:"count"`
	Since  time.Time `json:"since,omitzero"`
	Shared Trait     `json:"shared,omitzero"`  // the trait that the devices share; zero if none stands out
	Among  int64     `json:"among,omitempty"`  // the number of devices in the fleet with that trait; 0 if unknown
	Filter string    `json:"filter,omitempty"` // a search filter that matches exactly these devices
}

// Fleet holds device counts for the whole fleet. They are the baseline for deciding whether an attribute,
// such as a firmware version, is unusually common among the devices with a problem.
type Fleet struct {
	Total int64
	// By counts the devices by search filter keyword and value. A nonzero count for the empty value
	// means that the keyword has more values than were counted individually.
	By map[string]map[string]int64
}

const (
	// MinShared is the minimum number of devices with a problem that must share an attribute, such as a
	// firmware version, before they are reported as a group.
	MinShared = 10
	// maxShared limits, for each kind of problem, how many groups of devices with a shared attribute (such as
	// a firmware version) are reported.
	maxShared = 8
	// mostPercent and timesMore are the thresholds for blaming a problem on a shared attribute, such as a
	// firmware version: the percentage that counts as "most" devices, and how many times more common the
	// attribute must be among the affected devices. See Fleet.standsOut.
	mostPercent, timesMore = 60, 3
)

// preferred ranks the device attributes by which devices with a problem are grouped. If two attributes
// describe the devices equally well, the one listed first is chosen.
var preferred = []string{"cell", "fw", "hw", "type", "group", "node"}

// Groups sorts devices that have a problem into groups for display, and returns the groups with the largest
// first. Each device counted in the cohorts ends up in exactly one group. Rejected devices are grouped by the
// cause of the rejection. The other devices are grouped by shared attributes, such as their radio cell.
func Groups(cohorts []Cohort, fleet Fleet) (groups []Group) {
	type problem struct {
		kind  Kind
		cause string
	}
	by := map[problem][]Cohort{}
	notRefused := ""
	for _, c := range cohorts {
		p := problem{c.Kind, c.Cause}
		by[p] = append(by[p], c)
		if c.Kind == Refused {
			notRefused = " -refused:*"
		}
	}
	for p, some := range by {
		if p.kind.IsSilence() {
			groups = append(groups, fleet.split(some, "state:"+string(p.kind)+notRefused)...)
			continue
		}
		g := groupOf(some)
		g.ID += " " + p.cause
		if p.kind == Refused {
			g.Filter = "refused:" + p.cause
		}
		groups = append(groups, g)
	}
	slices.SortFunc(groups, func(a, b Group) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.ID, b.ID))
	})
	return groups
}

// groupOf combines cohorts that have the same problem into one Group. cohorts must not be empty.
func groupOf(cohorts []Cohort) Group {
	g := Group{ID: string(cohorts[0].Kind), Kind: cohorts[0].Kind, Cause: cohorts[0].Cause}
	for _, c := range cohorts {
		g.Count += c.Count
		g.Since = Earlier(g.Since, c.Since)
	}
	return g
}

// Earlier returns the earlier of a and b. If one of them is zero, it returns the other.
func Earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// split divides devices that have a problem into groups, each of which shares an attribute (trait) such as a
// firmware version. It repeatedly finds the best-fitting trait and moves the devices that have it into a new
// group. The remaining devices form the last group.
//
// The argument left holds the devices, counted in cohorts, and the argument filter is the search filter that
// matches all of them.
func (f Fleet) split(left []Cohort, filter string) (groups []Group) {
	for len(groups) < maxShared {
		trait, found := f.best(left)
		if !found {
			break
		}
		has := func(c Cohort) bool { return slices.Contains(c.Traits, trait) }
		g := groupOf(slices.DeleteFunc(slices.Clone(left), func(c Cohort) bool { return !has(c) }))
		g.ID = g.ID + " " + trait.filter()
		g.Shared = trait
		g.Filter = filter + " " + trait.filter()
		if f.By[trait.Word][""] == 0 {
			g.Among = f.By[trait.Word][trait.Value]
		}
		groups = append(groups, g)
		left = slices.DeleteFunc(left, has)
		filter = filter + " -" + trait.filter()
	}
	if len(left) > 0 {
		g := groupOf(left)
		g.Filter = filter
		groups = append(groups, g)
	}
	return groups
}

// best returns the shared attribute (trait) that best describes the given devices with a problem, or false if
// no trait is unusually common among them. It chooses the trait whose set of devices overlaps most with the
// affected devices, by the Jaccard index. A failed radio cell is thus preferred to the town that contains it.
func (f Fleet) best(cohorts []Cohort) (best Trait, found bool) {
	counts := map[Trait]int64{}
	bad := int64(0)
	for _, c := range cohorts {
		bad += c.Count
		for _, t := range c.Traits {
			counts[t] += c.Count
		}
	}
	var most float64
	for t, n := range counts {
		all := max(f.By[t.Word][t.Value], n)
		if !f.standsOut(n, bad, all, f.By[t.Word][""] == 0) {
			continue
		}
		overlap := float64(n) / float64(all+bad-n)
		order := cmp.Or(cmp.Compare(most, overlap),
			cmp.Compare(slices.Index(preferred, t.Word), slices.Index(preferred, best.Word)),
			cmp.Compare(t.Value, best.Value))
		if order < 0 {
			best = t
			most = overlap
			found = true
		}
	}
	return best, found
}

// standsOut reports whether an attribute (trait), such as a radio cell, is unusually common among the devices
// with a problem. The argument bad is the number of affected devices, and n is how many of them have the
// trait. The argument all is how many devices in the whole fleet have it.
//
// The trait must be timesMore times as frequent among the affected devices as among the others. In addition,
// one of these conditions must hold:
//
//   - Most affected devices have the trait.
//   - Most devices with the trait are affected. This detects two radio cells that fail at once, and is
//     checked only if the fleet-wide count is exact.
func (f Fleet) standsOut(n, bad, all int64, exact bool) bool {
	others := f.Total - bad
	covers := n*100 >= bad*mostPercent || exact && n*100 >= all*mostPercent
	return n >= MinShared && covers && others >= MinShared && n*others >= timesMore*(all-n)*bad
}

// Package triage sums up a fleet for the person who looks after it: it groups the devices
// that have a problem by what they share, and adds up their check-ins.
//
// Each node counts the devices that it leads, and the counts of all nodes can be added.
// A group says what its devices share. It does not claim that this is the cause.
package triage

import (
	"cmp"
	"slices"
	"time"

	"dormouse/codec/words"
)

// Kind is what is wrong with a device. A device has one kind; Refused wins.
type Kind string

// The kinds.
const (
	Late    Kind = "late"
	Lost    Kind = "lost"
	Refused Kind = "refused" // its last attempt to connect was
	// Unlisted is Refused for an endpoint that has a key and has never registered, so that
	// no list of devices has it.
	Unlisted Kind = "unlisted"
)

// Trait is something that devices can share: a filter word with its value.
type Trait struct {
	Word  string `json:"word"`
	Value string `json:"value"`
}

func (t Trait) filter() string { return t.Word + ":" + words.Quote(t.Value) }

// Cohort is devices that have the same problem and the same traits.
type Cohort struct {
	Kind   Kind      `json:"kind"`
	Cause  string    `json:"cause,omitempty"` // of a refusal
	Traits []Trait   `json:"traits,omitempty"`
	Count  int64     `json:"count"`
	Since  time.Time `json:"since,omitzero"` // of the first of them
}

// Group is devices with one problem that belong together.
type Group struct {
	ID     string    `json:"id"` // the same as long as kind, cause and trait are
	Kind   Kind      `json:"kind"`
	Cause  string    `json:"cause,omitempty"`
	Count  int64     `json:"count"`
	Since  time.Time `json:"since,omitzero"`
	Shared Trait     `json:"shared,omitzero"`  // zero: nothing stands out
	Among  int64     `json:"among,omitempty"`  // all devices with that trait; 0: not known
	Filter string    `json:"filter,omitempty"` // words that find exactly these devices
}

// Fleet is all devices, to which those with a problem are compared.
type Fleet struct {
	Total int64
	// By counts them by filter word and value. A count for the value "" says that the word
	// has more values than were counted one by one.
	By map[string]map[string]int64
}

const (
	// MinShared is the least number of devices whose common trait is worth naming.
	MinShared = 10
	// maxShared bounds the groups of one kind that have a trait.
	maxShared = 8
	// See Fleet.standsOut.
	mostPercent, timesMore = 60, 3
)

// preferred decides between traits that fit equally well.
var preferred = []string{"cell", "fw", "hw", "type", "group", "node"}

// Groups puts each device of the cohorts into exactly one group. The biggest comes first.
// Refused devices are grouped by the cause, late and lost ones by their traits.
func Groups(cohorts []Cohort, fleet Fleet) (groups []Group) {
	type problem struct {
		kind  Kind
		cause string
	}
	by, notRefused := map[problem][]Cohort{}, ""
	for _, c := range cohorts {
		p := problem{c.Kind, c.Cause}
		by[p] = append(by[p], c)
		if c.Kind == Refused {
			notRefused = " -refused:*"
		}
	}
	for p, some := range by {
		if p.kind == Late || p.kind == Lost {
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

// groupOf adds up cohorts of one problem; there is at least one.
func groupOf(cohorts []Cohort) Group {
	g := Group{ID: string(cohorts[0].Kind), Kind: cohorts[0].Kind, Cause: cohorts[0].Cause}
	for _, c := range cohorts {
		g.Count += c.Count
		g.Since = Earlier(g.Since, c.Since)
	}
	return g
}

// Earlier is the earlier of two times, of which a zero one does not count.
func Earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// split takes out the devices with the trait that fits best, again and again. Those that
// are left make the last group. filter finds all devices of the cohorts.
func (f Fleet) split(left []Cohort, filter string) (groups []Group) {
	for len(groups) < maxShared {
		trait, found := f.best(left)
		if !found {
			break
		}
		has := func(c Cohort) bool { return slices.Contains(c.Traits, trait) }
		g := groupOf(slices.DeleteFunc(slices.Clone(left), func(c Cohort) bool { return !has(c) }))
		g.ID, g.Shared, g.Filter = g.ID+" "+trait.filter(), trait, filter+" "+trait.filter()
		if f.By[trait.Word][""] == 0 {
			g.Among = f.By[trait.Word][trait.Value]
		}
		groups = append(groups, g)
		left, filter = slices.DeleteFunc(left, has), filter+" -"+trait.filter()
	}
	if len(left) > 0 {
		g := groupOf(left)
		g.Filter = filter
		groups = append(groups, g)
	}
	return groups
}

// best finds, among the traits that stand out, the one whose devices overlap most with
// those of the cohorts (the Jaccard index). So a dead cell wins over the town around it.
func (f Fleet) best(cohorts []Cohort) (best Trait, found bool) {
	counts, bad := map[Trait]int64{}, int64(0)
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
			best, most, found = t, overlap, true
		}
	}
	return best, found
}

// standsOut judges a trait that n of the bad devices have, and all devices of the fleet.
// It must be timesMore as frequent among the bad ones as among the others. And it must
// cover most of the bad ones, or most devices that have it must be bad: the second rule
// finds two cells that fail at once, and needs an exact count.
func (f Fleet) standsOut(n, bad, all int64, exact bool) bool {
	others := f.Total - bad
	covers := n*100 >= bad*mostPercent || exact && n*100 >= all*mostPercent
	return n >= MinShared && covers && others >= MinShared && n*others >= timesMore*(all-n)*bad
}

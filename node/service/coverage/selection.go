package coverage

import (
	"crypto/sha256"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/checkin"
	"dormouse/internal/domain/search"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/groups"
)

// selection is the meaning of one of an item's filters in one tree of groups. A device must meet all of its parts.
type selection struct {
	// terms omits the terms about a device's status. Each group term has one value, which is a key of groups.
	terms  []search.Word
	groups search.Groups
	search.Evaluation
	source  ids.Object // 0 for any device
	follows bool       // the devices that have replaced the source count too
	// condition is the filter of a subscription, if that tests the device.
	condition string
	filter    feed.Filter // the parsed condition

	skipsReplaced bool // an omitted term leaves out replaced devices
}

// meanings returns a selection for each of the filters by which an item selects devices. It ignores the invalid parts of a
// filter, which the item's own service rejects.
func (it item) meanings(tree groups.Tree) (all []selection) {
	if it.rule != nil {
		source, _ := ids.ParseObject(it.rule.Source)
		return []selection{{source: source}}
	}
	for _, stored := range it.Selections {
		if stored.Mode == search.Spare {
			continue
		}
		parsed := stored.Search()
		s := selection{groups: search.Groups{}, Evaluation: parsed.Evaluation}
		for _, w := range parsed.Words {
			s.add(&parsed, w, tree)
		}
		if deviceField.MatchString(it.Condition) {
			s.condition = it.Condition
			s.filter, _ = feed.ParseFilter(it.Condition)
		}
		all = append(all, s)
	}
	return all
}

func (s *selection) add(parsed *search.Search, w search.Word, tree groups.Tree) {
	if w.Key == search.State {
		replaced := search.Device{State: slices.Index(checkin.States, checkin.Suspended), Replaced: true}
		s.skipsReplaced = s.skipsReplaced || !s.matches(&replaced, w)
	}
	if !w.Key.IsStable() {
		return
	}
	if w.Key == search.Line && !w.Not && len(w.Values) == 1 && w.Values[0].Count != 0 { // the source of a report
		s.source = ids.Object(w.Values[0].Count)
		s.follows = true
		return
	}
	if w.Key == search.Group {
		all := tree.WithSubgroups(tree.NamedBy(parsed, &w))
		// The value is named after its groups, so that terms from two trees can be compared and combined.
		v := search.Value{Text: fmt.Sprintf("g%.12x", sha256.Sum256(fmt.Append(nil, all)))}
		w.Values = []search.Value{v}
		s.groups[v.Name()] = all
	}
	s.terms = append(s.terms, w)
}

func (s selection) matches(d *search.Device, terms ...search.Word) bool {
	return (&search.Search{Words: terms, Evaluation: s.Evaluation}).Match(d, s.groups, time.Time{})
}

func (s selection) covers(d *Device) bool {
	isSource := func(p search.Predecessor) bool { return p.ID == s.source }
	hasSource := s.source == 0 || s.source == d.ID || s.follows && slices.ContainsFunc(d.Predecessors, isSource)
	return hasSource && s.matches(&d.Device, s.terms...) && s.filter.Covers(&d.Device)
}

// treatsAlike reports whether the selection covers both devices or neither, and passes the same messages of both.
func (s selection) treatsAlike(a, b *Device) bool {
	return s.covers(a) == s.covers(b) && s.filter.Remainder(&a.Device) == s.filter.Remainder(&b.Device)
}

func (s selection) isEverything() bool {
	return s.source == 0 && s.condition == "" && len(s.terms) == 0
}

func (s selection) equals(other selection) bool {
	return s.source == other.source && s.condition == other.condition && reflect.DeepEqual(s.terms, other.terms)
}

var deviceField = regexp.MustCompile(`\b(deviceId|endpoint|source)\b`)

// names reports whether an item names the device individually.
func (it item) names(d *Device) bool {
	if it.rule != nil {
		return it.rule.Source == d.ID.String()
	}
	condition, _ := feed.ParseFilter(it.Condition) // the item's service has validated it
	return condition.Names(d.ID, d.Endpoint) || slices.ContainsFunc(it.Selections, func(s search.Selection) bool { return s.Names(&d.Device) })
}

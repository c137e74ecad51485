package coverage

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/checkin"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/mail"
	"dormouse/node/service/groups"
)

// selection is the meaning of an item's selector in one tree of groups. A device must meet all of its parts.
type selection struct {
	// terms omits the terms about a device's status. Each group term has one value, which is a key of groups.
	terms  []search.Word
	groups search.Groups
	source ids.Object // 0 for any device
	// condition is the filter of a subscription, if that tests the device.
	condition string
	filter    feed.Filter // the parsed condition

	skipsReplaced bool // an omitted term leaves out replaced devices
}

var statusKeys = []search.Key{
	search.State, search.Node, search.Battery, search.Seen, search.Waiting, search.Alarm, search.Refused, search.Desired, search.LastValue,
	search.PreSharedKey,
}

// searchFilter returns the part of an item's selector that is a search filter.
func searchFilter(it api.ConfigItem) string {
	switch it.Kind {
	case api.ConfigRules:
		return it.Selector
	case api.ConfigReports:
		return mail.FilterOf(it.Selector)
	}
	return ""
}

// withSearchFilter returns the item after rewriting its search filter.
func withSearchFilter(it api.ConfigItem, rewrite func(string) string) api.ConfigItem {
	switch it.Kind {
	case api.ConfigRules:
		it.Selector = rewrite(it.Selector)
	case api.ConfigReports:
		it.Selector = mail.RewriteQuery(it.Selector, rewrite)
	}
	return it
}

// selectionOf ignores the invalid parts of a selector, which the item's own service rejects.
func selectionOf(it api.ConfigItem, tree groups.Tree) selection {
	s := selection{groups: search.Groups{}}
	var parsed search.Search
	if text := searchFilter(it); text != platform.AllDevices {
		parsed, _ = search.Parse(text)
	}
	switch it.Kind {
	case api.ConfigRetention:
		s.source, _ = ids.ParseObject(it.Rule.Source)
	case api.ConfigSubscriptions:
		if deviceField.MatchString(it.Selector) {
			s.condition = it.Selector
			s.filter, _ = feed.ParseFilter(it.Selector)
		}
	case api.ConfigReports:
		query, _ := url.ParseQuery(it.Selector)
		s.source, _ = ids.ParseObject(strings.TrimSpace(query.Get("source")))
		group, err := ids.ParseObject(strings.TrimSpace(cmp.Or(query.Get("group"), query.Get("parent"))))
		if err == nil {
			parsed.Words = append(parsed.Words, search.Word{Key: search.Group, Values: []search.Value{search.GroupByID(group)}})
		}
	}
	for _, w := range parsed.Words {
		s.add(w, tree)
	}
	return s
}

func (s *selection) add(w search.Word, tree groups.Tree) {
	if w.Key == search.State {
		replaced := search.Device{State: slices.Index(checkin.States, checkin.Suspended), Replaced: true}
		s.skipsReplaced = s.skipsReplaced || !matches(&replaced, nil, w)
	}
	if slices.Contains(statusKeys, w.Key) {
		return
	}
	if w.Key == search.Group {
		var named []ids.Object
		for _, v := range w.Values {
			named = append(named, tree.Match(&v)...)
		}
		all := tree.WithSubgroups(named)
		// The value is named after its groups, so that terms from two trees can be compared and combined.
		v := search.Value{Text: fmt.Sprintf("g%.12x", sha256.Sum256(fmt.Append(nil, all)))}
		w.Values = []search.Value{v}
		s.groups[v.Name()] = all
	}
	s.terms = append(s.terms, w)
}

func matches(d *search.Device, groups search.Groups, terms ...search.Word) bool {
	return (&search.Search{Words: terms}).Match(d, groups, time.Time{})
}

func (s selection) covers(d *Device) bool {
	return (s.source == 0 || s.source == d.ID) && matches(&d.Device, s.groups, s.terms...) && s.filter.Covers(d.ID, d.Endpoint, d.Name)
}

// treatsAlike reports whether the selection covers both devices or neither, and passes the same messages of both.
func (s selection) treatsAlike(a, b *Device) bool {
	return s.covers(a) == s.covers(b) && s.filter.Remainder(a.ID, a.Endpoint, a.Name) == s.filter.Remainder(b.ID, b.Endpoint, b.Name)
}

// mentions reports whether the ID or the endpoint name of a device occurs in a selector.
func mentions(selector string, id ids.Object, endpoint string) bool {
	return strings.Contains(selector, id.String()) || strings.Contains(selector, "'"+endpoint+"'")
}

func (s selection) isEverything() bool {
	return s.source == 0 && s.condition == "" && len(s.terms) == 0
}

func (s selection) equals(other selection) bool {
	return s.source == other.source && s.condition == other.condition && reflect.DeepEqual(s.terms, other.terms)
}

var deviceField = regexp.MustCompile(`\b(deviceId|endpoint|source)\b`)

// comparison matches a subscription's comparison of the device with one value. It also matches all other texts, so that
// their contents are skipped.
var comparison = regexp.MustCompile(`(^|[\s\pZ(=])(deviceId|source\.id|source\.name|endpoint)[\s\pZ]+((?i)eq|ne)[\s\pZ]*` +
	`(\d+[lL]?\b|'(?:[^']|'')*')|'(?:[^'\\]|\\.)*'`)

// withSuccessor returns an item that names the new device wherever it names the old one.
func withSuccessor(it api.ConfigItem, old, successor *Device) api.ConfigItem {
	if it.Kind == api.ConfigSubscriptions {
		it.Selector = comparison.ReplaceAllStringFunc(it.Selector, func(match string) string { return extendComparison(match, old, successor) })
	}
	return withSearchFilter(it, func(text string) string {
		return withSuccessorInTerms(withSuccessorInTerms(text, search.Free, old, successor), search.Endpoint, old, successor)
	})
}

// withSuccessorInTerms adds the new device to each term with the given key that names the old one.
func withSuccessorInTerms(filter string, key search.Key, old, successor *Device) string {
	namesOld := func(v search.Value) bool {
		isName := strings.EqualFold(v.Text, old.Endpoint) || strings.EqualFold(v.Text, old.Serial)
		return isName && matches(&old.Device, nil, search.Word{Key: key, Values: []search.Value{v}})
	}
	return search.EditTerms(filter, key, func(values []search.Value) []search.Value {
		if slices.ContainsFunc(values, namesOld) && !matches(&successor.Device, nil, search.Word{Key: key, Values: values}) {
			values = append(values, search.Value{Text: successor.Endpoint})
		}
		return values
	})
}

func extendComparison(match string, old, successor *Device) string {
	parts := comparison.FindStringSubmatch(match)
	start := parts[1]
	field := parts[2]
	operator := strings.ToLower(parts[3])
	value := parts[4]
	if field == "" || strings.Contains(value, "*") {
		return match
	}
	equal := selectionOf(api.ConfigItem{Kind: api.ConfigSubscriptions, Selector: field + " eq " + value}, nil)
	if !equal.covers(old) || equal.covers(successor) {
		return match
	}
	junction := " or "
	if operator == "ne" {
		junction = " and "
	}
	return fmt.Sprintf("%s(%s%sdeviceId %s '%s')", start, match[len(start):], junction, operator, successor.ID)
}

// names reports whether an item names the device individually.
func names(it api.ConfigItem, d *Device) bool {
	stranger := &Device{ID: d.ID + 1, Device: search.Device{Endpoint: "?"}}
	return selectionOf(it, nil).source == d.ID || withSuccessor(it, d, stranger).Selector != it.Selector
}

package coverage

import (
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/codec/format"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
)

// retryDelay is the pause before a search is repeated because the server is still reading its devices.
const retryDelay = 100 * time.Millisecond

// FilterFinder searches the devices that the caller can see. It is the method Find of api.Search.
type FilterFinder func(context.Context, search.Search, api.Page) (api.Found, error)

// CheckFilter examines the exclusions in filters that select devices. It waits until ctx ends if the server is still reading
// its devices.
func CheckFilter(ctx context.Context, find FilterFinder, filters ...string) FilterResult {
	c := checker{ctx: ctx, find: find}
	for _, filter := range filters {
		c.checkExclusions(validTerms(filter))
	}
	return c.FilterResult
}

// CheckAction is like CheckFilter for the filters of an action. It also examines the names that the filters include,
// and counts the devices that the filters cannot evaluate yet.
func CheckAction(ctx context.Context, find FilterFinder, filters ...string) FilterResult {
	c := checker{ctx: ctx, find: find}
	for _, filter := range filters {
		terms := validTerms(filter)
		c.checkExclusions(terms)
		c.checkNames(terms)
		c.checkGroupNames(terms)
		c.checkUnread(terms)
	}
	return c.FilterResult
}

// CheckSpared is like CheckFilter for a filter that selects the devices to leave alone.
func CheckSpared(ctx context.Context, find FilterFinder, filter string) FilterResult {
	c := checker{ctx: ctx, find: find}
	terms := slices.DeleteFunc(validTerms(filter), func(w search.Word) bool { return !hasFreeValues(w) })
	for _, w := range singleValues(terms) {
		if !w.Not {
			c.checkValue(w)
		}
	}
	if len(terms) > 1 && len(c.Warnings) == 0 {
		c.check(textOf(terms...), terms...)
	}
	return c.FilterResult
}

// hasFreeValues reports whether a term can have a typing mistake that the parser does not notice. The terms about a
// device's status take only a number or one of a few fixed values, and it is normal that no device has such a status.
func hasFreeValues(w search.Word) bool {
	return !(&search.Search{Words: []search.Word{w}}).Needs().HasStatus()
}

// validTerms returns the terms of a filter, or nil if the filter is invalid.
func validTerms(filter string) []search.Word {
	s, err := search.ParseStrict(filter)
	if err != nil {
		return nil
	}
	return s.Words
}

// singleValues splits terms such as -hw:A,B into one term for each value.
func singleValues(terms []search.Word) (single []search.Word) {
	for _, w := range terms {
		for _, v := range w.Values {
			w.Values = []search.Value{v}
			single = append(single, w)
		}
	}
	return single
}

func textOf(terms ...search.Word) string { return (&search.Search{Words: terms}).String() }

func hasAttribute(name string) search.Word {
	return search.Word{Key: search.Attribute, Attribute: name, Values: []search.Value{{Open: true}}}
}

// checker holds the state of one check.
type checker struct {
	FilterResult
	ctx  context.Context
	find FilterFinder
	seen []string // the exclusions that have been checked

	isCurrent bool // the searches wait for the current statuses of the devices
}

func (c *checker) checkExclusions(terms []search.Word) {
	for _, w := range singleValues(terms) {
		v := w.Values[0]
		if w.Not && hasFreeValues(w) {
			c.checkValue(w)
		} else if w.Attribute != "" && v.Text == "" && !v.Open { // attr.use:"" spares all that have a use
			c.check(textOf(w), hasAttribute(w.Attribute))
		}
	}
}

// checkUnread adds a warning if the terms test facts that the server has yet to read from some devices.
func (c *checker) checkUnread(terms []search.Word) {
	if !slices.ContainsFunc(terms, func(w search.Word) bool { return w.TestsBasics() }) {
		return
	}
	found, _ := c.search(1, terms...) // the action reports a search that fails
	note := found.UnreadNote()
	if note != "" && !slices.Contains(c.Warnings, note) {
		c.Warnings = append(c.Warnings, note)
	}
}

// checkValue checks a term with one value, whose matching devices are to be spared.
func (c *checker) checkValue(w search.Word) {
	name := textOf(w)
	isExclusion := w.Not
	w.Not = false
	known := len(c.doubts)
	c.check(name, w)
	v := w.Values[0]
	if isExclusion && len(c.doubts) > known && w.Key == search.Firmware && (v.Op == search.Equal || v.Op == search.GreaterEqual) {
		c.doubts[known].firmware = v.Text
	}
}

// check marks the named exclusion as doubtful unless a device matches the terms.
func (c *checker) check(name string, terms ...search.Word) {
	if slices.Contains(c.seen, name) {
		return
	}
	c.seen = append(c.seen, name)
	found, err := c.search(1, terms...)
	switch {
	case found.Count.Total > 0, isRejected(err):
	case err != nil:
		c.doubt(UnmatchedExclusion, "The server could not check whether “%.200s” excludes any device.", visible(name))
	default:
		c.doubt(UnmatchedExclusion, "“%.200s” currently excludes no device.", visible(name))
	}
}

// isRejected reports whether the server does not accept a search, in which case it does not accept the action either.
func isRejected(err error) bool {
	return errors.Is(err, api.ErrUnprocessable) || errors.Is(err, format.ErrUpgrade)
}

var errMissingShards = errors.New("some shards did not respond")

// search returns the first devices that match all terms. Unless the page is full, it covers all shards.
func (c *checker) search(size int, terms ...search.Word) (api.Found, error) {
	s := search.Search{Words: terms, Order: search.New, Mode: search.Act, NamesOnly: true, Current: c.isCurrent}
	for c.ctx.Err() == nil {
		found, err := c.find(c.ctx, s, api.Page{Size: size})
		switch {
		case err != nil, found.None(), found.Count.Total >= int64(size):
			return found, err
		case len(found.Missing) > 0:
			return found, errMissingShards
		}
		timing.Sleep(c.ctx, retryDelay)
	}
	return api.Found{}, c.ctx.Err()
}

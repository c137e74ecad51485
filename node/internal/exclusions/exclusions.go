// Package exclusions finds the parts of a search filter that are meant to spare devices, but spare none. A mistake in
// such a part widens an action, and the syntax alone cannot reveal it: -hw:M20O is as valid as -hw:M200.
//
// The package searches for each excluded value among all devices that the caller can see. A value that matches no
// device is reported. Invalid terms and missing groups are left to the service that uses the filter, which rejects them.
package exclusions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"dormouse/codec/format"
	"dormouse/codec/words"
	"dormouse/internal/util/timing"
	"dormouse/node/backend"
)

// retryDelay is the pause before a search is repeated because the server is still reading its devices.
const retryDelay = 100 * time.Millisecond

// Finder searches the devices that the caller can see. It is the method Find of backend.Search.
type Finder func(context.Context, words.Search, backend.Page) (backend.Found, error)

// Result describes the exclusions that spare no device.
type Result struct {
	// Warnings has a message for each such exclusion, and for each exclusion that could not be checked.
	Warnings []string
	// Mistake is a backend.ErrUnprocessable for the first such exclusion that is evidently not understood as it
	// was meant. The others may be intended, like -fw:2.0 before any device has that version.
	Mistake error
}

// Check examines filters that select the devices to act on. It waits until ctx ends if the server is still reading
// its devices.
func Check(ctx context.Context, find Finder, filters ...string) Result {
	c := checker{ctx: ctx, find: find}
	for _, filter := range filters {
		for _, w := range singleValues(validTerms(filter)) {
			if w.Not {
				c.checkValue(w)
			} else if v := w.Values[0]; w.Attribute != "" && v.Text == "" && !v.Open { // attr.use:"" spares all that have a use
				c.check(textOf(w), hasAttribute(w.Attribute))
			}
		}
	}
	return c.Result
}

// CheckSpared is like Check for a filter that selects the devices to leave alone.
func CheckSpared(ctx context.Context, find Finder, filter string) Result {
	c := checker{ctx: ctx, find: find}
	terms := validTerms(filter)
	for _, w := range singleValues(terms) {
		if !w.Not {
			c.checkValue(w)
		}
	}
	if len(terms) > 0 && len(c.Warnings) == 0 {
		c.check(textOf(terms...), terms...)
	}
	return c.Result
}

// validTerms returns the terms of a filter, or nil if the filter is invalid.
func validTerms(filter string) []words.Word {
	s, err := words.ParseSelection(filter)
	if err != nil {
		return nil
	}
	return s.Words
}

// singleValues splits terms such as -hw:A,B into one term for each value.
func singleValues(terms []words.Word) (single []words.Word) {
	for _, w := range terms {
		for _, v := range w.Values {
			w.Values = []words.Value{v}
			single = append(single, w)
		}
	}
	return single
}

func textOf(terms ...words.Word) string { return (&words.Search{Words: terms}).String() }

func hasAttribute(name string) words.Word {
	return words.Word{Key: words.Attribute, Attribute: name, Values: []words.Value{{Open: true}}}
}

// checker holds the state of one call of Check or CheckSpared.
type checker struct {
	Result
	ctx  context.Context
	find Finder
	seen []string // the exclusions that have been checked
}

// check adds a warning about the named exclusion unless a device matches the terms. It reports whether the new warning
// says that no device does.
func (c *checker) check(name string, terms ...words.Word) (sparesNone bool) {
	if slices.Contains(c.seen, name) {
		return false
	}
	c.seen = append(c.seen, name)
	switch found, err := c.matchesAny(terms...); {
	case found, errors.Is(err, backend.ErrUnprocessable), errors.Is(err, format.ErrUpgrade):
		return false
	case err != nil:
		c.Warnings = append(c.Warnings, fmt.Sprintf("The server could not check whether “%.200s” excludes any device.", name))
		return false
	}
	c.Warnings = append(c.Warnings, fmt.Sprintf("“%.200s” currently excludes no device.", name))
	return true
}

// checkValue checks a term with one value, whose matching devices are to be spared.
func (c *checker) checkValue(w words.Word) {
	name := textOf(w)
	w.Not = false
	if !c.check(name, w) {
		return
	}
	warning := &c.Warnings[len(c.Warnings)-1]
	if w.Attribute != "" { // this may be intended, like -attr.done:yes before the first device is done
		if found, err := c.matchesAny(hasAttribute(w.Attribute)); err == nil && !found {
			*warning += fmt.Sprintf(" No device has the attribute %q.", w.Attribute)
		}
	}
	if reason := c.explain(w); reason != "" {
		*warning += " " + reason
		if c.Mistake == nil {
			c.Mistake = backend.Refuse(backend.ErrUnprocessable, "Correct the filter first: %s", *warning)
		}
	}
}

// explain returns the evident reason why a term with one value matches no device, or "" if the term may be intended.
func (c *checker) explain(w words.Word) string {
	text := w.Values[0].Text
	if strings.ContainsFunc(text, func(r rune) bool { return unicode.Is(unicode.Cf, r) }) {
		return fmt.Sprintf("The text %.100q contains an invisible character.", text)
	}
	if w.Key != words.Free {
		return ""
	}
	const advice = "It is searched for in device names. Did you mean to exclude %.200s?"
	if meant := validTerms(strings.Trim(norm.NFKC.String(text), "()[]{}")); len(meant) > 0 && meant[0].Key != words.Free {
		return fmt.Sprintf(advice, textOf(meant...))
	}
	group := words.Word{Key: words.Group, Values: []words.Value{{Text: text}}}
	if found, err := c.matchesAny(group); found || errors.Is(err, format.ErrUpgrade) && strings.Contains(text, "/") {
		return fmt.Sprintf(advice, textOf(group))
	}
	return ""
}

var errMissingShards = errors.New("some shards did not respond")

// matchesAny reports whether a device matches all terms.
func (c *checker) matchesAny(terms ...words.Word) (bool, error) {
	s := words.Search{Words: terms, Order: words.New, Purpose: words.ToAct, NamesOnly: true}
	for c.ctx.Err() == nil {
		found, err := c.find(c.ctx, s, backend.Page{Size: 1})
		switch {
		case err != nil:
			return false, err
		case found.Count.Total > 0 || found.None():
			return found.Count.Total > 0, nil
		case len(found.Missing) > 0:
			return false, errMissingShards
		}
		timing.Sleep(c.ctx, retryDelay)
	}
	return false, c.ctx.Err()
}

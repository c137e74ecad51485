package coverage

import (
	"fmt"
	"slices"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// checkNames examines the terms that include devices by name. It warns about an endpoint name that no device has, and
// marks a text without a key as doubtful if it is one device's endpoint name, but selects further devices.
func (c *checker) checkNames(terms []search.Word) {
	for i, w := range terms {
		whole := slices.DeleteFunc(slices.Clone(w.Values), func(v search.Value) bool { return v.Open })
		if w.Not || !w.Key.IsName() || len(whole) == 0 {
			continue
		}
		named, err := c.search(len(whole), search.Word{Key: search.Endpoint, Values: whole})
		if isRejected(err) { // the cluster does not know the key endpoint: yet
			return
		}
		for _, v := range whole {
			exists := slices.ContainsFunc(named.Devices, func(d api.FoundDevice) bool { return d.Endpoint == v.Text })
			if w.Key == search.Free && exists {
				c.checkFurtherMatches(terms, i, v)
			} else if !exists && w.Key == search.Endpoint && err == nil {
				c.Warnings = append(c.Warnings, fmt.Sprintf("No device has the endpoint name “%.200s”.", visible(v.Text)))
			}
		}
	}
}

// checkFurtherMatches marks the value v of the term at index i as doubtful if that value makes the filter select a device
// whose endpoint name the term does not list.
func (c *checker) checkFurtherMatches(terms []search.Word, i int, v search.Value) {
	further := slices.Clone(terms)
	further[i].Values = []search.Value{v}
	further = append(further, search.Word{Key: search.Endpoint, Not: true, Values: terms[i].Values})
	found, err := c.search(1, further...)
	switch {
	case len(found.Devices) > 0:
		c.doubt(AmbiguousName, "“%.200s” selects not only the device with that endpoint name, but also %d more, such as “%.200s”.",
			v.Text, found.Count.Total, found.Devices[0].Endpoint)
	case err != nil && !isRejected(err):
		c.doubt(AmbiguousName, "The server could not check whether “%.200s” selects more devices than it names.", v.Text)
	}
}

// checkGroupNames marks an included group name as doubtful if several groups have it, unless one of those groups contains
// all the devices that the name selects.
func (c *checker) checkGroupNames(terms []search.Word) {
	for i, w := range terms {
		if w.Not || w.Key != search.Group {
			continue
		}
		for _, v := range w.Values {
			if !v.Open && v.GroupID() == 0 {
				c.checkGroupName(terms, i, v)
			}
		}
	}
}

// maxComparedGroups limits the searches for one group name. If more groups have the name, it is doubtful in any case.
const maxComparedGroups = 8

func (c *checker) checkGroupName(terms []search.Word, i int, v search.Value) {
	selectedBy := func(v search.Value) (api.Found, error) {
		narrowed := slices.Clone(terms)
		narrowed[i].Values = []search.Value{v}
		return c.search(1, narrowed...)
	}
	all, _ := selectedBy(v) // the result names the groups even if shards are missing
	groups := all.NamedGroups[v.Name()]
	if len(groups) < 2 {
		return
	}
	containsAll := func(id ids.Object) bool {
		part, err := selectedBy(search.GroupByID(id))
		return err == nil && all.None() && part.Count.Total >= all.Count.Total
	}
	if len(groups) > maxComparedGroups || !slices.ContainsFunc(groups, containsAll) {
		c.doubt(AmbiguousName, "%d groups are named “%.200s”, and the filter selects the devices of all of them.", len(groups), v.Text)
	}
}

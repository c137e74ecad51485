package coverage

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
)

const (
	// maxListed is the size of the largest fleet in which the devices of a subscription are counted. Its filter
	// is no search filter, so each device has to be listed.
	maxListed = 200_000
	listPage  = 5000

	// A count waits for countTries * countPause for the shards that a node is still reading.
	countTries = 50
	countPause = 100 * time.Millisecond
)

var errUncounted = errors.New("the devices cannot be counted")

// counter counts the devices of selections.
type counter struct {
	*review
	listed  []search.Device
	hasGaps bool
}

// count returns the number of devices that all the selections cover.
func (c *counter) count(all ...selection) (int64, error) {
	var parsed search.Search
	groups := search.Groups{}
	for _, s := range all {
		if s.source != 0 {
			return c.countOne(s.source, all)
		}
		if s.condition != "" {
			return c.countListed(all)
		}
		parsed.Words = append(parsed.Words, s.terms...)
		parsed.IsStored = parsed.IsStored || s.IsStored
		parsed.Exact = append(parsed.Exact, s.Exact...)
		maps.Copy(groups, s.groups)
	}
	if _, err := search.Parse(parsed.String()); err != nil { // together, the filters exceed the limits of a search
		return 0, errUncounted
	}
	for try := 0; try < countTries && !c.hasGaps; try++ {
		found, err := c.fleet.CountResolved(c.ctx, parsed, groups)
		if err != nil || found.Exact {
			return found.Total, err
		}
		timing.Sleep(c.ctx, countPause)
	}
	c.hasGaps = true
	return 0, errUncounted
}

func (c *counter) countOne(id ids.Object, all []selection) (int64, error) {
	d, err := c.fleet.DescribeDevice(id, false)
	if errors.Is(err, api.ErrNotFound) {
		return 0, nil
	}
	if err != nil || slices.ContainsFunc(all, func(s selection) bool { return !s.covers(&d) }) {
		return 0, err
	}
	return 1, nil
}

func (c *counter) countListed(all []selection) (n int64, err error) {
	if c.listed == nil {
		c.listed, err = c.list()
		if err != nil {
			return 0, err
		}
	}
	for _, d := range c.listed {
		if !slices.ContainsFunc(all, func(s selection) bool { return !s.filter.Covers(&d) }) {
			n++
		}
	}
	return n, nil
}

func (c *counter) list() (all []search.Device, err error) {
	total, err := c.count()
	if err != nil || total > maxListed {
		return nil, cmp.Or(err, errUncounted)
	}
	page := api.Page{Size: listPage}
	for {
		found, err := c.fleet.Find(c.ctx, search.Search{Order: search.New, NamesOnly: true}, page)
		if err != nil || !found.Count.Exact {
			return nil, cmp.Or(err, errUncounted)
		}
		for _, d := range found.Devices {
			id, _ := ids.ParseObject(d.ID)
			all = append(all, search.Device{ID: id, Endpoint: d.Endpoint, Name: d.Name})
		}
		if found.Cursor == "" {
			return all, nil
		}
		page.Cursor = found.Cursor
	}
}

// compare returns how many devices the first selection has, and how many of these the second one lacks.
func (c *counter) compare(before, after selection) (had, lost int64, err error) {
	had, err = c.count(before)
	if err != nil {
		return 0, 0, err
	}
	kept, err := c.count(before, after)
	return had, had - kept, err
}

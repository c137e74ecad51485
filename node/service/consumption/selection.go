package consumption

import (
	"context"
	"encoding/binary"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// Finder searches the devices and groups that the caller may see. A query reads the measurements of no other device.
type Finder interface {
	Find(ctx context.Context, s search.Search, p api.Page) (api.Found, error)
	FindInShard(ctx context.Context, shard ids.Shard, s search.Search, p api.Page) (api.Found, error)
	GroupsWithParents(ctx context.Context) (Groups, error)
}

// A search is repeated up to searchRetries times, after pauses of searchPause, while a shard's leader is still
// loading its table of devices. That happens after a restart, and when a search first needs groups or attributes.
// A shard that does not respond may be changing its leader, and gets leaderPatience for that.
const (
	searchRetries  = 25
	searchPause    = 100 * time.Millisecond
	leaderPatience = 2 * time.Second
)

var errUnavailable = api.Refuse(api.ErrBusy,
	"The consumption cannot be computed because the data of some devices is temporarily unavailable. Try again.")

// attributeList is the attributes of one device. Each has its index in selection.attributeNames, and its value with its
// length.
type attributeList string

// all yields the index of each attribute's name, and its value.
func (l attributeList) all(yield func(int, string) bool) {
	for rest := string(l); rest != ""; {
		index := int(rest[0])
		var value string
		value, rest = cutText(rest[1:])
		if !yield(index, value) {
			return
		}
	}
}

// cutText splits off the text that wire.AppendText has written at the beginning of encoded.
func cutText(encoded string) (text, rest string) {
	length, n := binary.Uvarint([]byte(encoded[:min(len(encoded), binary.MaxVarintLen32)]))
	return encoded[n:][:length], encoded[n:][length:]
}

// selection holds the devices that match the search filter of a query. Its user must call close.
type selection struct {
	sorter
	// omitsNames makes the sorter order the devices by ID, which is the order of their stored records.
	omitsNames bool

	count          int
	attributeNames []string // in the order of their first occurrence
	textBytes      int
	sortedIDs      []ids.Object // see loadIDs
}

// findFunc returns one page of a search.
type findFunc func(p api.Page) (api.Found, error)

// findCompletely returns a page from which no shard is missing, or else errUnavailable.
func findCompletely(ctx context.Context, find findFunc, p api.Page) (api.Found, error) {
	for retries, begun := 0, time.Now(); ; retries++ {
		found, err := find(p)
		if err != nil || found.Gaps.None() {
			return found, err
		}
		isDown := len(found.Missing) > 0 && time.Since(begun) >= leaderPatience
		if isDown || retries == searchRetries || !timing.Sleep(ctx, searchPause) {
			return found, errUnavailable
		}
	}
}

// selectDevices selects the devices that match the search, unless they exceed the limits.
func (c *computation) selectDevices(ctx context.Context, search search.Search) error {
	findAll := func(p api.Page) (api.Found, error) { return c.Finder.Find(ctx, search, p) }
	first, err := findCompletely(ctx, findAll, api.Page{Size: 1})
	if err != nil {
		return err
	}
	if err := c.checkDeviceCount(first.Count.Total); err != nil {
		return err
	}
	if first.Count.Total <= MaxDevices {
		return c.selection.addPages(ctx, findAll)
	}
	// Each page costs a scan of all devices that are searched, so a large selection is read shard by shard.
	for shard := range ids.Shard(c.Shards) {
		find := func(p api.Page) (api.Found, error) { return c.Finder.FindInShard(ctx, shard, search, p) }
		if err := c.selection.addPages(ctx, find); err != nil {
			return err
		}
	}
	return c.checkDeviceCount(int64(c.selection.count)) // devices may have been added meanwhile
}

// selectDevice adds one device to an empty selection, or returns api.ErrNotFound if that device does not match the search.
func (s *Service) selectDevice(ctx context.Context, search search.Search, id ids.Object, into *selection) error {
	text := id.String()
	err := into.addPages(ctx, func(p api.Page) (api.Found, error) {
		found, err := s.Finder.FindInShard(ctx, s.Shards.OfObject(id), search, p)
		found.Devices = slices.DeleteFunc(found.Devices, func(d api.FoundDevice) bool { return d.ID != text })
		return found, err
	})
	if err == nil && into.count == 0 {
		err = api.Refuse(api.ErrNotFound, "There is no device with ID %s among the selected devices.", id)
	}
	return err
}

func (s *selection) addPages(ctx context.Context, find findFunc) error {
	for page := (api.Page{Size: platform.MaxPageSize}); ; {
		found, err := findCompletely(ctx, find, page)
		if err != nil {
			return err
		}
		for i := range found.Devices {
			err = s.addFound(&found.Devices[i])
			if err != nil {
				return err
			}
		}
		page.Cursor = found.Cursor
		err = owner.Pause(ctx)
		if err != nil || page.Cursor == "" {
			return err
		}
	}
}

func (s *selection) addFound(found *api.FoundDevice) error {
	id, err := ids.ParseObject(found.ID)
	if err != nil {
		return err
	}
	var attributes []byte
	for name, value := range found.Attributes {
		index := slices.Index(s.attributeNames, name)
		if index < 0 {
			index = len(s.attributeNames)
			s.attributeNames = append(s.attributeNames, name)
		}
		attributes = wire.AppendText(append(attributes, byte(index)), value) // more names are rejected below
	}
	d := device{id: id, attributes: attributeList(attributes)}
	if !s.omitsNames {
		d.name = found.Name
	}
	s.count++
	s.textBytes += len(d.name) + len(d.attributes)
	switch {
	case len(s.attributeNames) > MaxAttributeColumns:
		return api.Refuse(api.ErrUnprocessable, "The devices have more than %d different attributes, which is "+
			"the limit for the columns of an export. Narrow the search filter.", MaxAttributeColumns)
	case s.textBytes > MaxExportTextBytes:
		return api.Refuse(api.ErrUnprocessable, "The names and attributes of the devices exceed the limit of "+
			"%d MiB for one export. Narrow the search filter, for example with group:.", MaxExportTextBytes>>20)
	}
	return s.add(d)
}

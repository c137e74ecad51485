package consumption

import (
	"cmp"
	"context"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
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

// device is a device that a query has selected. An export keeps all of its devices in memory, because it sorts them and
// must neither omit nor repeat one that is renamed meanwhile. A device is therefore as small as possible.
type device struct {
	id ids.Object
	// The device's texts begin at this position in selection.texts.
	chunk, offset uint32
}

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

// textChunkBytes is the usual size of an element of selection.texts.
const textChunkBytes = 32 << 10

// selection holds the devices that match the search filter of a query.
type selection struct {
	devices []device
	// texts has the name and the attributeList of each device, each with its length.
	texts          []*strings.Builder
	attributeNames []string // in the order of their first occurrence
	textBytes      int
	sortedIDs      []ids.Object // built by the first call of has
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

// selectDevices returns the devices that match the search, in no particular order. It first passes their number to
// checkCount, and returns the error of that function, if any.
func (s *Service) selectDevices(ctx context.Context, search search.Search, checkCount func(int64) error) (*selection, error) {
	findAll := func(p api.Page) (api.Found, error) { return s.Finder.Find(ctx, search, p) }
	first, err := findCompletely(ctx, findAll, api.Page{Size: 1})
	if err != nil {
		return nil, err
	}
	if err := checkCount(first.Count.Total); err != nil {
		return nil, err
	}
	all := &selection{devices: make([]device, 0, first.Count.Total)}
	if first.Count.Total <= MaxDevices {
		return all, all.addPages(ctx, findAll)
	}
	// Each page costs a scan of all devices that are searched, so a large selection is read shard by shard.
	for shard := range ids.Shard(s.Shards) {
		find := func(p api.Page) (api.Found, error) { return s.Finder.FindInShard(ctx, shard, search, p) }
		if err := all.addPages(ctx, find); err != nil {
			return nil, err
		}
	}
	return all, checkCount(int64(len(all.devices))) // devices may have been added meanwhile
}

// selectDevice returns a selection of one device, or api.ErrNotFound if that device does not match the search.
func (s *Service) selectDevice(ctx context.Context, search search.Search, id ids.Object) (*selection, error) {
	one := &selection{}
	text := id.String()
	err := one.addPages(ctx, func(p api.Page) (api.Found, error) {
		found, err := s.Finder.FindInShard(ctx, s.Shards.OfObject(id), search, p)
		found.Devices = slices.DeleteFunc(found.Devices, func(d api.FoundDevice) bool { return d.ID != text })
		return found, err
	})
	if err == nil && len(one.devices) == 0 {
		err = api.Refuse(api.ErrNotFound, "There is no device with ID %s among the selected devices.", id)
	}
	return one, err
}

func (s *selection) addPages(ctx context.Context, find findFunc) error {
	for page := (api.Page{Size: platform.MaxPageSize}); ; {
		found, err := findCompletely(ctx, find, page)
		if err != nil {
			return err
		}
		for i := range found.Devices {
			err = s.add(&found.Devices[i])
			if err != nil {
				return err
			}
		}
		page.Cursor = found.Cursor
		if page.Cursor == "" {
			return nil
		}
	}
}

func (s *selection) add(found *api.FoundDevice) error {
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
	s.keep(id, wire.AppendText(wire.AppendText(nil, found.Name), string(attributes)))
	switch {
	case len(s.attributeNames) > MaxAttributeColumns:
		return api.Refuse(api.ErrUnprocessable, "The devices have more than %d different attributes, which is "+
			"the limit for the columns of an export. Narrow the search filter.", MaxAttributeColumns)
	case s.textBytes > MaxExportTextBytes:
		return api.Refuse(api.ErrUnprocessable, "The names and attributes of the devices exceed the limit of "+
			"%d MiB for one export. Narrow the search filter, for example with group:.", MaxExportTextBytes>>20)
	}
	return nil
}

// keep adds a device with its encoded texts.
func (s *selection) keep(id ids.Object, texts []byte) {
	last := len(s.texts) - 1
	if last < 0 || s.texts[last].Len()+len(texts) > s.texts[last].Cap() {
		last++
		s.texts = append(s.texts, new(strings.Builder))
		s.texts[last].Grow(max(textChunkBytes, len(texts)))
	}
	s.devices = append(s.devices, device{id, uint32(last), uint32(s.texts[last].Len())})
	s.texts[last].Write(texts)
	s.textBytes += len(texts)
}

// textsOf returns the name and the attributes of a selected device.
func (s *selection) textsOf(d device) (string, attributeList) {
	name, rest := cutText(s.texts[d.chunk].String()[d.offset:])
	attributes, _ := cutText(rest)
	return name, attributeList(attributes)
}

// sortByName sorts the devices as the device list does, so that meter-9 comes before meter-10.
func (s *selection) sortByName() {
	slices.SortFunc(s.devices, func(a, b device) int {
		nameOfA, _ := s.textsOf(a)
		nameOfB, _ := s.textsOf(b)
		return cmp.Or(search.CompareTexts(nameOfA, nameOfB), cmp.Compare(a.id, b.id))
	})
}

// sortByID sorts the devices in the order of their stored records, in which they are read fastest.
func (s *selection) sortByID() {
	slices.SortFunc(s.devices, func(a, b device) int { return cmp.Compare(a.id, b.id) })
}

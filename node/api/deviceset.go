package api

import (
	"context"
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
)

// MaxSelected is the number of devices to which one list of their data can be restricted.
const MaxSelected = 250_000

// A DeviceSelector turns a search into the set of its devices.
type DeviceSelector interface {
	// SelectDevices returns all matching devices. It fails if a shard does not respond, or if more than MaxSelected
	// devices match.
	SelectDevices(ctx context.Context, s search.Search) (*DeviceSet, error)
}

// DeviceSet restricts a list to some devices. A nil *DeviceSet means no restriction, and an empty set selects nothing.
// Lists do not check the set against a limited user's groups, so it must come from that user's view of the inventory.
type DeviceSet struct {
	IDs []ids.Object `json:"ids"` // sorted, without duplicates
}

// NewDeviceSet returns the set of the given devices. It reorders the slice, and keeps it.
func NewDeviceSet(devices []ids.Object) *DeviceSet {
	slices.Sort(devices)
	return &DeviceSet{slices.Compact(devices)}
}

// Has reports whether the set selects a device.
func (s *DeviceSet) Has(device ids.Object) bool {
	if s == nil {
		return true
	}
	_, found := slices.BinarySearch(s.IDs, device)
	return found
}

// Among returns those of the objects that the set selects, or the whole set if the list is empty. The set must not be nil.
func (s *DeviceSet) Among(objects []ids.Object) []ids.Object {
	if len(objects) == 0 {
		return s.IDs
	}
	return slices.DeleteFunc(slices.Clone(objects), func(id ids.Object) bool { return !s.Has(id) })
}

// In returns the part of the set that lies in one shard. Shards are ranges of IDs.
func (s *DeviceSet) In(shards ids.Shards, shard ids.Shard) *DeviceSet {
	if s == nil {
		return nil
	}
	compare := func(id ids.Object, shard int) int { return int(shards.OfObject(id)) - shard }
	from, _ := slices.BinarySearchFunc(s.IDs, int(shard), compare)
	to, _ := slices.BinarySearchFunc(s.IDs, int(shard)+1, compare)
	return &DeviceSet{s.IDs[from:to]}
}

// JoinSelection returns the search filter for the devices that have one of the endpoint names, are in the group, and
// match the filter. An empty argument selects all devices.
func JoinSelection(endpoints []string, group ids.Object, filter string) string {
	var s search.Search
	if group != 0 {
		s = search.InGroup(group)
	}
	if len(endpoints) > 0 {
		named := search.Word{Key: search.Endpoint}
		for _, name := range endpoints {
			named.Values = append(named.Values, search.Value{Text: name})
		}
		s.Words = append(s.Words, named)
	}
	return strings.TrimSpace(s.String() + " " + filter)
}

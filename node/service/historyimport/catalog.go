package historyimport

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/service/historyimport/source"
)

// The limits for the combinations of type, series and unit in one file.
const (
	maxKinds     = 100_000
	maxKindBytes = 16 << 20
)

// The numbers of names of devices whose lookups are remembered.
const (
	maxKnownNames   = 1 << 21
	maxUnknownNames = 1 << 14
)

var errTooManyKinds = api.Refuse(api.ErrUnprocessable,
	"The file has more than %d combinations of type, series and unit, or their names exceed %d MiB. Import it in parts.",
	maxKinds, maxKindBytes>>20)

// kind says what a reading is a value of.
type kind struct {
	measurementType string // empty if neither the file nor the options give one
	series          series.Series
}

// catalog numbers the devices and the kinds of readings of a file, so that a reading is small.
type catalog struct {
	directory      Directory
	shards         ids.Shards
	externalIDType string

	devices  []ids.Object
	keys     map[ids.Object]deviceKey
	known    map[source.Device]deviceKey
	unknown  map[source.Device]*source.Problem
	kinds    []kind
	numbers  map[kind]uint32
	lastKind uint32
	bytes    int // of kinds

	joinedNames   map[string]string // the first joinedName for each nameInFiles
	hasBlankTwins bool              // two series differ only in their outer blanks
}

func newCatalog(directory Directory, shards ids.Shards, externalIDType string) *catalog {
	return &catalog{
		directory: directory, shards: shards, externalIDType: externalIDType, keys: map[ids.Object]deviceKey{},
		known: map[source.Device]deviceKey{}, unknown: map[source.Device]*source.Problem{}, numbers: map[kind]uint32{},
		joinedNames: map[string]string{},
	}
}

// keyOf finds a device. If the tenant has none with that name, it returns a problem without a row, which the caller must not change.
func (c *catalog) keyOf(ctx context.Context, name source.Device) (key deviceKey, problem *source.Problem, err error) {
	key, isKnown := c.known[name]
	if isKnown {
		return key, nil, nil
	}
	if problem := c.unknown[name]; problem != nil {
		return 0, problem, nil
	}
	name.Name = strings.Clone(name.Name)
	id, problem, err := c.lookUp(ctx, name)
	if err != nil {
		return 0, nil, err
	}
	if problem != nil {
		remember(c.unknown, name, problem, maxUnknownNames)
		return 0, problem, nil
	}
	key, isKnown = c.keys[id]
	if !isKnown {
		key = deviceKey(c.shards.OfObject(id))<<32 | deviceKey(len(c.devices))
		c.keys[id] = key
		c.devices = append(c.devices, id)
	}
	remember(c.known, name, key, maxKnownNames)
	return key, nil, nil
}

// remember adds an entry to a cache, which it empties first if it is full.
func remember[T any](cache map[source.Device]T, name source.Device, value T, most int) {
	if len(cache) >= most {
		clear(cache)
	}
	cache[name] = value
}

func (c *catalog) lookUp(ctx context.Context, name source.Device) (id ids.Object, problem *source.Problem, err error) {
	var found platform.ExternalID
	var what string
	switch name.By {
	case source.ByID:
		what = "ID"
		found.Object, err = c.objectWithID(ctx, name.Name)
	case source.ByExternalID:
		what = "external ID"
		found, err = c.directory.ExternalID(ctx, c.externalIDType, name.Name)
	default:
		what = "endpoint name"
		found, err = c.directory.ExternalID(ctx, platform.Serial, name.Name)
	}
	switch {
	case errors.Is(err, api.ErrNotFound):
		cause := fmt.Sprintf("the device is unknown: no device has the %s %.100q; add the device first, or check the option "+
			"deviceColumn and the option deviceBy", what, name.Name)
		return 0, &source.Problem{Cause: cause, Code: source.UnknownDevice, Device: name.Name}, nil
	case errors.Is(err, api.ErrConflict):
		return 0, &source.Problem{Cause: fmt.Sprintf("several end devices have the name %.100q, so give the device by its ID", name.Name)}, nil
	}
	return found.Object, nil, err
}

func (c *catalog) objectWithID(ctx context.Context, text string) (ids.Object, error) {
	id, err := ids.ParseObject(text)
	if err != nil {
		return 0, api.ErrNotFound
	}
	_, err = c.directory.Object(ctx, id)
	return id, err
}

// numberOf returns the index of k in c.kinds, to which it adds a new kind.
func (c *catalog) numberOf(k kind) (uint32, error) {
	if len(c.kinds) > 0 && c.kinds[c.lastKind] == k {
		return c.lastKind, nil
	}
	number, isKnown := c.numbers[k]
	if !isKnown {
		c.bytes += len(k.measurementType) + len(k.series.Fragment) + len(k.series.Name) + len(k.series.Unit)
		if len(c.kinds) == maxKinds || c.bytes > maxKindBytes {
			return 0, errTooManyKinds
		}
		number = uint32(len(c.kinds))
		c.numbers[k] = number
		c.kinds = append(c.kinds, k)
		c.noteName(k.series)
	}
	c.lastKind = number
	return number, nil
}

func (c *catalog) noteName(s series.Series) {
	first, isKnown := c.joinedNames[nameInFiles(s)]
	if !isKnown {
		c.joinedNames[nameInFiles(s)] = joinedName(s)
	} else if first != joinedName(s) {
		c.hasBlankTwins = true
	}
}

// hasMixedUnits reports whether the file has a series in more than one unit.
func (c *catalog) hasMixedUnits() bool {
	units := map[string]string{}
	for _, k := range c.kinds {
		name := joinedName(k.series)
		if unit, isKnown := units[name]; isKnown && unit != k.series.Unit {
			return true
		}
		units[name] = k.series.Unit
	}
	return false
}

// joinedName returns the name that a series has in files.
func joinedName(s series.Series) string { return s.Fragment + "." + s.Name }

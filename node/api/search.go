package api

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
)

// Search finds and counts the devices that match a search filter (see package internal/domain/search).
type Search interface {
	// Find returns a page of the matching devices, in the order that the filter specifies. A page may
	// be short even though more pages follow, because devices that have stopped matching are omitted.
	Find(ctx context.Context, s search.Search, p Page) (Found, error)
	// Census counts the matching devices, grouped by the values of their properties.
	Census(ctx context.Context, s search.Search) (Census, error)
	// Overview returns a summary of all devices. Its result, like the result of Census, may be shared
	// between callers, so callers must not modify its maps and slices.
	Overview(ctx context.Context) (Overview, error)
}

// Found is one page of the results of a device search.
type Found struct {
	Devices []FoundDevice    `json:"devices"`
	Cursor  string           `json:"cursor,omitempty"`
	Count   FoundCount       `json:"count"`
	AsOf    time.Time        `json:"asOf,omitzero"` // when states and counts were computed; names are always current
	Unknown []search.Unknown `json:"unknown,omitempty"`
	Gaps

	// Unread is the number of registered devices whose model and firmware version the server has yet to read, and that
	// satisfy all terms which do not depend on these Reads. Such devices may be missing from the result.
	Unread int64 `json:"unread,omitempty"`

	// Digest identifies the set of all matching devices. It is only present if the request asks for it.
	Digest string `json:"digest,omitempty"`

	// Spared is the number of devices that the search of an action leaves out, because an exclusion may cover them.
	// SparedEndpoints names the first of them. Only the first page has these fields.
	Spared          int64    `json:"spared,omitempty"`
	SparedEndpoints []string `json:"sparedEndpoints,omitempty"`

	Resources []Resource `json:"resources,omitempty"` // describes the resources in FoundDevice.Values
	Warnings  []string   `json:"warnings,omitempty"`  // names the doubtful terms of a strict search

	// NamedGroups has the groups that each group value of the filter refers to, without their subgroups. It is set only
	// in the mode search.Act.
	NamedGroups search.Groups `json:"-"`
}

// UnreadNote returns a sentence about the devices that the server has not read yet, or "" if there are none.
func (f *Found) UnreadNote() string {
	switch f.Unread {
	case 0:
		return ""
	case 1:
		return "1 device has not been read yet, so a filter cannot find it by its model or firmware version."
	}
	return fmt.Sprintf("%d devices have not been read yet, so a filter cannot find them by their model or firmware version.", f.Unread)
}

// SparedNote returns a sentence about the devices that an action spares, or "" if there are none.
func (f *Found) SparedNote() string {
	if f.Spared == 0 {
		return ""
	}
	var names []string
	for _, name := range f.SparedEndpoints {
		names = append(names, fmt.Sprintf("%.100q", name))
	}
	if more := f.Spared - int64(len(names)); more > 0 {
		names = append(names, fmt.Sprint("and ", more, " more"))
	}
	subject := "1 device is left out, because it has"
	if f.Spared > 1 {
		subject = fmt.Sprint(f.Spared, " devices are left out, because they have")
	}
	return subject + " not reported a fact that an exclusion in the filter tests: " + strings.Join(names, ", ") + "."
}

// CheckIncludeUnknown rejects a stored action that has the field includeUnknown, until all nodes know that field.
func CheckIncludeUnknown(isSet bool, inForce format.Level) error {
	if !isSet {
		return nil
	}
	return format.Require(inForce, format.Ninth, "set includeUnknown")
}

// FoundCount is the number of devices that match a search, across all pages.
type FoundCount struct {
	Total int64 `json:"total"`
	Exact bool  `json:"exact"` // if false, some shards are missing, and more than Total devices may match
}

// Gaps describes the shards whose devices are missing from the result of a search or count.
type Gaps struct {
	Counting int             `json:"counting,omitempty"` // number of shards still being read for the first time; retry later
	Missing  []MissingShards `json:"missing,omitempty"`
}

// None reports whether a search result has no gaps, which means that no shard is missing or still being read.
func (g Gaps) None() bool { return g.Counting == 0 && len(g.Missing) == 0 }

// MissingShards lists shards that did not respond to a query, and gives the reason.
type MissingShards struct {
	Shards []int  `json:"shards"`
	Node   string `json:"node,omitempty"` // the shards' leader, if it is known
	Reason string `json:"reason"`
}

// FoundDevice is one device in the results of a search. Fields whose values are unknown are left empty.
type FoundDevice struct {
	ID          string         `json:"id"`
	Name        string         `json:"name"`
	Endpoint    string         `json:"endpoint"`
	State       string         `json:"state"`
	Since       time.Time      `json:"since,omitzero"`
	AwakeUntil  time.Time      `json:"awakeUntil,omitzero"`
	Next        time.Time      `json:"next,omitzero"`
	LastContact time.Time      `json:"lastContact,omitzero"`
	Usual       int64          `json:"usual,omitempty"` // the usual number of seconds between check-ins
	Hours       string         `json:"hours,omitempty"` // one character for each of the last 24 hours, oldest first; 1 means contact
	Waiting     int64          `json:"waiting"`
	Type        string         `json:"type"`
	Firmware    string         `json:"firmware,omitempty"`
	Hardware    string         `json:"hardware,omitempty"`
	Cell        string         `json:"cell,omitempty"`
	Serial      string         `json:"serial,omitempty"`
	Battery     *int64         `json:"battery,omitempty"` // in percent
	Signal      *int64         `json:"signal,omitempty"`  // in dBm
	Alarms      map[string]int `json:"alarms,omitempty"`  // the number of uncleared alarms, by severity
	Refused     string         `json:"refused,omitempty"` // why the device's last attempt was rejected, if it was
	Position    *Position      `json:"position,omitempty"`

	Groups []string              `json:"groups,omitempty"` // the groups that directly contain the device; see search.Search.WithGroups
	Values map[string]FoundValue `json:"values,omitempty"` // by path; see search.Search.WithValues

	Attributes map[string]string `json:"attributes,omitempty"` // by name; see search.Search.WithAttributes

	ReplacedAt time.Time `json:"replacedAt,omitzero"` // zero unless another device has taken this device's place
}

// OpenAlarms returns the number of alarms that are not cleared.
func (d *FoundDevice) OpenAlarms() (n int64) {
	for _, count := range d.Alarms {
		n += int64(count)
	}
	return n
}

// FoundValue is the last known value of a resource of a device in the results of a search.
type FoundValue struct {
	Type   string          `json:"type"`
	Value  json.RawMessage `json:"value,omitempty"`
	Likely string          `json:"likely,omitempty"` // the string or number that an opaque value probably encodes
	Cut    bool            `json:"cut,omitempty"`    // Value or Instances has been truncated
	Unit   string          `json:"unit,omitempty"`
	Time   time.Time       `json:"time"` // the timestamp of the newest instance

	Instances []FoundInstance `json:"instances,omitempty"` // replaces Value for a multiple-instance resource
	Outdated  bool            `json:"outdated,omitempty"`  // a command may have changed the value since
}

// FoundInstance is the last known value of one instance of a multiple-instance resource. Its fields
// have the same meaning as in FoundValue.
type FoundInstance struct {
	ID     uint16          `json:"id"`
	Value  json.RawMessage `json:"value"`
	Likely string          `json:"likely,omitempty"`
	Cut    bool            `json:"cut,omitempty"`
}

// Limits of a device search.
const (
	MaxSearchCursor = 1024 // maximum length of a cursor, in bytes
	MaxFoundValues  = 16   // maximum number of resources whose values one search returns
	ResourceSample  = 100  // number of devices whose values a ResourceFinder examines
	MaxResources    = 300  // maximum number of resources that a ResourceFinder lists
)

// ResourcesPath is the API path that lists the resources that can be shown as columns of a device list.
const ResourcesPath = platform.DevicesPath + "/resources"

// A ResourceFinder lists the LwM2M resources that a device list can display as columns and sort by.
type ResourceFinder interface {
	// Resources lists the resources for which a sample of the matching devices has values. If name is
	// not empty, it lists only resources that match every word of name, and also searches all defined
	// resources. Resources that hold secrets are omitted.
	Resources(ctx context.Context, s search.Search, name string) (Resources, error)
}

// Resources is the list of LwM2M resources that a ResourceFinder has found in a sample of devices.
type Resources struct {
	Resources []Resource       `json:"resources"`
	Sampled   int              `json:"sampled"`        // the number of devices examined
	More      bool             `json:"more,omitempty"` // the list was truncated at MaxResources
	Unknown   []search.Unknown `json:"unknown,omitempty"`
}

// Resource is an LwM2M resource path with the object name, resource name and unit from the object's
// definition.
type Resource struct {
	Path    string `json:"path"`
	Object  string `json:"object,omitempty"`
	Name    string `json:"name,omitempty"`
	Unit    string `json:"unit,omitempty"`
	Devices int    `json:"devices,omitempty"` // the number of sampled devices that have a value
}

// Position is a device's latitude and longitude, in degrees.
type Position struct {
	Lat float64 `json:"lat"`
	Lng float64 `json:"lng"`
}

// Census holds the number of devices that match a search, both in total and broken down by attributes such as
// the device's state.
type Census struct {
	Total   int64                       `json:"total"`
	By      map[string]map[string]int64 `json:"by"`               // device counts by keyword, then by value
	Others  map[string]int64            `json:"others,omitempty"` // by keyword, the number of devices whose value is not listed in By
	AsOf    time.Time                   `json:"asOf,omitzero"`
	Unknown []search.Unknown            `json:"unknown,omitempty"`
	Gaps
}

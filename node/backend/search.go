package backend

import (
	"context"
	"encoding/json"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/words"
)

// Search finds devices by filter words (codec/words).
type Search interface {
	// Find lists those that are looked for, in the order that the words ask for. A page may be
	// shorter than its size with others behind it: devices that do not fit any more are left out.
	Find(ctx context.Context, s words.Search, p Page) (Found, error)
	// Census counts them by what they are.
	Census(ctx context.Context, s words.Search) (Census, error)
	// Overview sums up all devices. Its result, like that of Census, may be shared between
	// callers: they must not change its maps and slices.
	Overview(ctx context.Context) (Overview, error)
}

// Found is a page of devices.
type Found struct {
	Devices []FoundDevice   `json:"devices"`
	Cursor  string          `json:"cursor,omitempty"`
	Count   FoundCount      `json:"count"`
	AsOf    time.Time       `json:"asOf,omitzero"` // of states and counts; names are those of now
	Unknown []words.Unknown `json:"unknown,omitempty"`
	Gaps

	Resources []Resource `json:"resources,omitempty"` // those of FoundDevice.Values
}

// FoundCount is how many devices fit, on all pages.
type FoundCount struct {
	Total int64 `json:"total"`
	Exact bool  `json:"exact"` // else there are more
}

// Gaps say which devices an answer has nothing of.
type Gaps struct {
	Counting int             `json:"counting,omitempty"` // shards that are read for the first time: ask again
	Missing  []MissingShards `json:"missing,omitempty"`
}

// None reports that the answer is of all devices.
func (g Gaps) None() bool { return g.Counting == 0 && len(g.Missing) == 0 }

// MissingShards are parts of the data that nobody answered for.
type MissingShards struct {
	Shards []int  `json:"shards"`
	Node   string `json:"node,omitempty"` // that leads them, as far as it is known
	Reason string `json:"reason"`
}

// FoundDevice is a line of the list. What is not known is absent.
type FoundDevice struct {
	ID          string         `json:"id"`
	Name        string         `json:"name"`
	Endpoint    string         `json:"endpoint"`
	State       string         `json:"state"`
	Since       time.Time      `json:"since,omitzero"`
	AwakeUntil  time.Time      `json:"awakeUntil,omitzero"`
	Next        time.Time      `json:"next,omitzero"`
	LastContact time.Time      `json:"lastContact,omitzero"`
	Usual       int64          `json:"usual,omitempty"` // s between check-ins
	Hours       string         `json:"hours,omitempty"` // of the last 24, the oldest first: 1 where it was heard
	Waiting     int64          `json:"waiting"`
	Type        string         `json:"type"`
	Firmware    string         `json:"firmware,omitempty"`
	Hardware    string         `json:"hardware,omitempty"`
	Cell        string         `json:"cell,omitempty"`
	Serial      string         `json:"serial,omitempty"`
	Battery     *int64         `json:"battery,omitempty"` // %
	Signal      *int64         `json:"signal,omitempty"`  // dBm
	Alarms      map[string]int `json:"alarms,omitempty"`  // that are not cleared, by severity
	Refused     string         `json:"refused,omitempty"` // cause of its last attempt, where that failed
	Position    *Position      `json:"position,omitempty"`

	Groups []string              `json:"groups,omitempty"` // that hold it directly; see words.Search.WithGroups
	Values map[string]FoundValue `json:"values,omitempty"` // by path; see words.Search.WithValues
}

// OpenAlarms returns the number of alarms that are not cleared.
func (d *FoundDevice) OpenAlarms() (n int64) {
	for _, count := range d.Alarms {
		n += int64(count)
	}
	return n
}

// FoundValue is the last value of a resource in a list of devices.
type FoundValue struct {
	Type   string          `json:"type"`
	Value  json.RawMessage `json:"value,omitempty"`
	Likely string          `json:"likely,omitempty"` // the text or number that opaque bytes seem to be
	Cut    bool            `json:"cut,omitempty"`    // Value or Instances is only the beginning
	Unit   string          `json:"unit,omitempty"`
	Time   time.Time       `json:"time"` // of the newest instance

	Instances []FoundInstance `json:"instances,omitempty"` // of a multiple resource, in the place of Value
	Outdated  bool            `json:"outdated,omitempty"`  // a command may have changed it since
}

// FoundInstance is the last value of an instance of a multiple resource. Its fields are those of FoundValue.
type FoundInstance struct {
	ID     uint16          `json:"id"`
	Value  json.RawMessage `json:"value"`
	Likely string          `json:"likely,omitempty"`
	Cut    bool            `json:"cut,omitempty"`
}

// Bounds of a search.
const (
	MaxSearchCursor = 1024 // bytes
	MaxFoundValues  = 16   // resources whose values one search shows
	ResourceSample  = 100  // devices whose values ResourceFinder looks at
	MaxResources    = 300  // that it lists
)

// ResourcesPath is where the API lists the resources that can be columns of a list of devices.
const ResourcesPath = platform.DevicesPath + "/resources"

// A ResourceFinder lists resources by which devices can be shown and sorted.
type ResourceFinder interface {
	// Resources lists those for which a sample of the matching devices has values. If name is not
	// empty, it lists those that have each of its words, and also looks among all that are defined.
	// It leaves out resources that hold secrets.
	Resources(ctx context.Context, s words.Search, name string) (Resources, error)
}

// Resources is the result of a ResourceFinder.
type Resources struct {
	Resources []Resource      `json:"resources"`
	Sampled   int             `json:"sampled"`        // devices
	More      bool            `json:"more,omitempty"` // the list ends at MaxResources
	Unknown   []words.Unknown `json:"unknown,omitempty"`
}

// Resource is a path with what the definitions say of it.
type Resource struct {
	Path    string `json:"path"`
	Object  string `json:"object,omitempty"`
	Name    string `json:"name,omitempty"`
	Unit    string `json:"unit,omitempty"`
	Devices int    `json:"devices,omitempty"` // of the sample that have a value
}

// Position is where a device is, in degrees.
type Position struct {
	Lat float64 `json:"lat"`
	Lng float64 `json:"lng"`
}

// Census is how many devices fit, and how many of them have which value of a filter word.
type Census struct {
	Total   int64                       `json:"total"`
	By      map[string]map[string]int64 `json:"by"`               // word, value
	Others  map[string]int64            `json:"others,omitempty"` // of a word: devices with a value that is not listed
	AsOf    time.Time                   `json:"asOf,omitzero"`
	Unknown []words.Unknown             `json:"unknown,omitempty"`
	Gaps
}

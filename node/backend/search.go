package backend

import (
	"context"
	"time"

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

// Package search parses and evaluates the search filters that users type to find devices. A filter is a list of terms,
// which the code calls words:
//
//	state:late cell:262-01-4711 -fw:4.2.1 battery:<10 kiel sort:-/3303/0/5700
//
// # Grammar
//
//	search → {word}                                separated by spaces; all must match
//	word   → ["-"] [key ":"] value {"," value}     one of the values must match; - negates the term
//	value  → ["<" | "<=" | ">" | ">=" | "="] text
//
// Text in double quotes is literal, including spaces, commas and colons, and a quotation mark inside it is doubled. A
// term without a key matches the beginning of any word in the device's name, endpoint name or serial number. Text
// before a colon is treated as a key only if it is a known key or a near misspelling of one, because endpoint names
// also contain colons. A resource path used as a key tests the resource's last known value, as in /3/0/9:<20. The key
// attr.NAME tests one of the device's attributes, and the key attr looks for a text in all of them. The key endpoint
// compares the whole endpoint name, including its letter case. The key line also finds the devices that have replaced
// the named one.
//
// [Parse] fails only if a filter exceeds the limits. An invalid term is listed in Search.Unknown with a suggestion,
// and is left out of the search. A term with an unknown key is searched for in names; see Search.Doubtful.
//
// Call [CheckLevel] before a filter is stored or sent to another node, because the previous release knows fewer terms.
//
// # Stored filters
//
// A [Selection] is a filter that is stored. It remembers which groups and devices its names meant when it was saved,
// and it follows replacements. Package node/service/selections binds the names.
//
// # Matching
//
// Matching reads nothing but the given [Device], and never panics. [DescribeDevice] extracts the texts that filters
// match against from a device's managed object. Device searches and alarm rules both use it, so they agree on which
// devices a filter selects.
//
// [CellOf] derives the name of a device's radio cell from its c8y_Mobile fragment. Device searches and the per-cell
// limits of campaigns both use this name.
package search

import "errors"

// Limits on the size of a search filter.
const (
	MaxLength = 4096 // bytes
	MaxWords  = 32
	MaxValues = 64 // the total for all terms

	MaxResources = 4  // the number of different resources whose last known values are tested
	MaxValueText = 64 // the length in bytes of a value that a last known value is compared with
)

// ErrBounds is wrapped by the error that Parse returns if a search filter exceeds one of the limits.
var ErrBounds = errors.New("the search is too long")

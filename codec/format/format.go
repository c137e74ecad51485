// Package format defines the format level, which is the cluster-wide version of all data that is stored or sent between
// nodes. One number covers all formats, so that nodes of two releases can agree on it (docs/formats/versions.md).
//
// A program reads the data of all levels from [OldestOpened] on. It writes at the level that the cluster has agreed on,
// which is never below [LowestInForce]. Each format says itself which version of its bytes belongs to a level.
package format

import "fmt"

// Level is one; they rise by one with each release that changes a format.
type Level uint8

const (
	// Eighth is the level of release 0.7.0. The pages in docs/formats say what it adds.
	Eighth Level = 8
	// Ninth is the level of release 0.8.0.
	Ninth Level = 9
)

const (
	// OldestOpened is the oldest level whose stored data and backups this program opens.
	OldestOpened Level = 1
	// LowestInForce is the lowest level at which this program runs. Data of an older level is migrated to it, which
	// only raises the number.
	LowestInForce = Eighth
)

// newest is the highest level of this source.
const newest = Ninth

// Synthetic is the level behind the newest. No release has it: it stands for the
// next one in tests of upgrades, and is read and written by programs that were linked
// for that alone.
const Synthetic = newest + 1

// synthetic is set by the linker: -X dormouse/codec/format.synthetic=yes.
var synthetic string

var program = func() Range {
	if synthetic == "yes" {
		return Range{OldestOpened, Synthetic}
	}
	return Range{OldestOpened, newest}
}()

// Program is what this program reads.
func Program() Range { return program }

// Range is of levels, both ends included.
type Range struct{ Oldest, Newest Level }

// Has says that the level lies in the range.
func (r Range) Has(l Level) bool { return r.Oldest <= l && l <= r.Newest }

// Valid says that the range has a level, and none below OldestOpened.
func (r Range) Valid() bool { return r.Oldest >= OldestOpened && r.Oldest <= r.Newest }

// String is "level 1" or "levels 1 to 2".
func (r Range) String() string {
	if r.Oldest == r.Newest {
		return fmt.Sprintf("level %d", r.Oldest)
	}
	return fmt.Sprintf("levels %d to %d", r.Oldest, r.Newest)
}

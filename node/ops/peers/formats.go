package peers

import (
	"errors"
	"fmt"
	"sync/atomic"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// ErrLevel is wrapped where a program and a cluster, or its data, do not read what
// the other writes; the text is a sentence for people.
var ErrLevel = errors.New("this release is incompatible with the data")

// key names the record of the system group (wire.ClassMeta): version(1) level(1).
var key = []byte("format")

const recordVersion = 1

// Formats is the level in force here. It may be used concurrently.
type Formats struct {
	program format.Range
	state   wire.Getter
	level   atomic.Uint32
}

// OpenFormats reads the level of the data, which is told at least: what a node that joins
// heard, 0 for nothing. The level is never below format.LowestInForce. An ErrLevel says
// that the program must not touch the data.
func OpenFormats(program format.Range, state wire.Getter, told format.Level) (*Formats, error) {
	f := &Formats{program: program, state: state}
	level, err := Recorded(state)
	if err != nil {
		return nil, err
	}
	level = max(level, told, format.LowestInForce)
	if err := LevelFits(program, level); err != nil {
		return nil, err
	}
	f.level.Store(uint32(level))
	return f, nil
}

// Level is the one to write at.
func (f *Formats) Level() format.Level { return format.Level(f.level.Load()) }

// Program is what this program reads.
func (f *Formats) Program() format.Range { return f.program }

// Refresh takes over what was agreed since, and says whether the level rose. After an
// ErrLevel the program must end.
func (f *Formats) Refresh() (rose bool, err error) {
	level, err := Recorded(f.state)
	if err != nil || level <= f.Level() {
		return false, err
	}
	if err := LevelFits(f.program, level); err != nil {
		return false, err
	}
	f.level.Store(uint32(level))
	return true, nil
}

// Recorded returns the level in the system group's record. Data of the oldest level has no such record.
func Recorded(state wire.Getter) (format.Level, error) {
	value, found, err := state.Get(ids.System, wire.ClassMeta, key, nil)
	switch {
	case err != nil:
		return 0, fmt.Errorf("cannot read the format level: %w", err)
	case !found:
		return format.OldestOpened, nil
	case len(value) != 2 || value[0] != recordVersion || value[1] == 0:
		return 0, fmt.Errorf("%w: the stored format level record %x cannot be read", ErrLevel, value)
	}
	return format.Level(value[1]), nil
}

// RaiseLevel puts the level into a batch of the system group.
func RaiseLevel(b *wire.Batch, l format.Level) {
	b.Put(wire.ClassMeta, key, []byte{recordVersion, byte(l)})
}

// LevelFits returns an ErrLevel if a level is too new for a program. No level is too old: a node that has just founded a
// cluster gossips the oldest level, and must not end the nodes that hear it.
func LevelFits(program format.Range, l format.Level) error {
	if l > program.Newest {
		return fmt.Errorf("%w: the cluster writes format level %d, but this release reads only format %v; "+
			"start the release that the cluster was upgraded to", ErrLevel, l, program)
	}
	return nil
}

// DescribeLevels returns a range as the API shows it: "1" or "1-2".
func DescribeLevels(r format.Range) string {
	if r.Oldest == r.Newest {
		return fmt.Sprint(r.Oldest)
	}
	return fmt.Sprintf("%d-%d", r.Oldest, r.Newest)
}

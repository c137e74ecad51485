package store

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
)

// damagedList is the file that names the damaged tables, so that a start inspects them again.
const damagedList = "DAMAGED"

// findings holds the damage that is known in an open store.
type findings struct {
	suspects sync.Map // the numbers of the table files that await an inspection
	known    atomic.Pointer[[]Damage]

	mu         sync.Mutex // guards all below; it is held while suspects are inspected
	tables     map[uint64]tableFinding
	recordFile []Damage // of the manifest or a log
	saved      string   // the content of damagedList
}

type tableFinding struct {
	damage []Damage
	state  string // see tableState
}

func (f *findings) list() []Damage {
	if known := f.known.Load(); known != nil {
		return *known
	}
	return nil
}

// suspect schedules the inspection of a file, if it is a table. It does not wait.
func (f *findings) suspect(name string) {
	if number := numberOf(name, ".sst"); number != 0 {
		f.suspects.Store(number, true)
	}
}

// loadFindings inspects the tables that were damaged before the start.
func (s *Store) loadFindings() {
	saved, _ := s.options.readFile(damagedList) // without the list, the next read or scrub finds the damage again
	s.findings.saved = string(saved)
	for name := range strings.FieldsSeq(s.findings.saved) {
		s.findings.suspect(name)
	}
	s.updateFindings()
}

// tableState returns a text that changes when a file is replaced, or when other parts of it are in use.
func (s *Store) tableState(number uint64, tables []pebble.SSTableInfo) (state string) {
	info, err := s.disk.Stat(s.options.path(tableName(number)))
	if err == nil {
		state = fmt.Sprint(inodeOf(info), info.Size(), info.ModTime())
	}
	for _, t := range tables {
		state += " " + t.FileNum.String()
	}
	return state
}

// updateFindings inspects the suspects, and forgets damage that no longer exists.
func (s *Store) updateFindings() {
	f := &s.findings
	f.mu.Lock()
	defer f.mu.Unlock()
	numbers := slices.Collect(maps.Keys(f.tables))
	for number := range f.suspects.Range {
		numbers = append(numbers, number.(uint64))
		f.suspects.Delete(number)
	}
	if len(numbers) > 0 {
		s.inspectSuspectsLocked(numbers)
	}
	known := slices.Clone(f.recordFile)
	names := ""
	for _, number := range slices.Sorted(maps.Keys(f.tables)) {
		known = append(known, f.tables[number].damage...)
		names += tableName(number) + "\n"
	}
	for _, d := range known {
		if !slices.ContainsFunc(f.list(), func(old Damage) bool { return old.File == d.File }) {
			s.log.Error("store: "+errUnreadable.Error(), "damage", d.String(), "shards", d.Shards)
		}
	}
	f.known.Store(&known)
	if names == f.saved {
		return
	}
	err := s.saveDamagedList(names)
	if err == nil { // otherwise the next call tries again
		f.saved = names
	}
}

func (s *Store) inspectSuspectsLocked(numbers []uint64) {
	f := &s.findings
	live := liveTables(s.db)
	for _, number := range numbers {
		state := s.tableState(number, live[number])
		if live[number] == nil || f.tables[number].state == state {
			continue
		}
		damage, err := s.newInspection().inspect(live[number])
		if err == nil { // a failed read is a fault of the disk, which diskMonitor has noted
			f.tables[number] = tableFinding{damage, state}
		}
	}
	live = liveTables(s.db) // a compaction may have deleted a file meanwhile
	maps.DeleteFunc(f.tables, func(number uint64, t tableFinding) bool { return live[number] == nil || t.damage == nil })
}

func (s *Store) saveDamagedList(names string) error {
	path := s.options.path(damagedList)
	if names == "" {
		return s.disk.RemoveAll(path)
	}
	err := writeFile(s.disk, path, []byte(names))
	return errors.Join(err, syncDir(s.disk, s.options.Dir))
}

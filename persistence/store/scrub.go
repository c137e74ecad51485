package store

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
)

var errInterrupted = errors.New("the verification was interrupted")

// ScrubProgress says how far VerifyFiles has come.
type ScrubProgress struct {
	Position    uint64   // the tables before this number have been verified
	Done, Total int64    // bytes
	Found       []string // the damage that has been found, even if it has been repaired since
}

// VerifyFiles reads the tables from a position on, the manifest and the logs, and verifies their checksums. Health
// then lists what is damaged. After each read it calls step, which may pause, or end the work with an error. If some
// files cannot be read, it verifies the others and returns the first error.
func (s *Store) VerifyFiles(position uint64, step func(ScrubProgress) error) error {
	err := s.gate.enter()
	if err != nil {
		return err
	}
	defer s.gate.leave()
	files := liveTables(s.db)
	var progress ScrubProgress
	for _, tables := range files {
		progress.Total += int64(tables[0].Size)
	}
	i := s.newInspection()
	i.afterRead = func(int) error {
		err := step(progress)
		if err != nil {
			return fmt.Errorf("%w: %w", errInterrupted, err)
		}
		return nil
	}
	var firstErr error
	for _, number := range slices.Sorted(maps.Keys(files)) {
		if number >= position {
			progress.Position = number
			damage, err := i.inspect(files[number])
			if errors.Is(err, errInterrupted) {
				return err
			}
			if len(damage) > 0 {
				s.findings.suspect(tableName(number))
				s.updateFindings()
				// A file that has just become obsolete may be missing.
				if slices.ContainsFunc(s.findings.list(), func(d Damage) bool { return d.File == damage[0].File }) {
					progress.Found = append(progress.Found, damage[0].String())
				}
			}
			firstErr = cmp.Or(firstErr, err)
		}
		progress.Done += int64(files[number][0].Size)
	}
	found, err := s.verifyRecordFiles()
	for _, d := range found {
		progress.Found = append(progress.Found, d.String())
	}
	s.updateLost(s.options)
	path, isLost := s.Lost()
	if isLost {
		progress.Found = append(progress.Found, DamageOfLostFile(s.options.FS.PathBase(path)).String())
	}
	s.updateFindings()
	stepErr := step(progress)
	return cmp.Or(firstErr, err, stepErr)
}

// verifyRecordFiles checks the manifest and the logs of the open store. They change while they are read, so a
// finding counts only if it is made twice.
func (s *Store) verifyRecordFiles() (found []Damage, _ error) {
	for {
		files, err := inspectRecordFiles(s.options, s.guard.synced.lengths())
		if err != nil {
			return nil, err
		}
		d, isDamaged := files.firstDamage()
		// Without the marker, it is unknown which logs are needed. Store.Lost reports the marker itself.
		if !isDamaged || files.manifest == "" {
			found = nil
			break
		}
		if found != nil && found[0].String() == d.String() {
			break
		}
		found = []Damage{d}
	}
	if found != nil && numberOf(found[0].File, ".log") != 0 && !s.space.refuses() {
		s.log.Error("store: a log is damaged, so its writes are stored again from memory", "damage", found[0].String())
		return found, s.db.Flush()
	}
	s.findings.mu.Lock()
	defer s.findings.mu.Unlock()
	s.findings.recordFile = found
	return found, nil
}

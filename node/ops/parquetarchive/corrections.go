package parquetarchive

import (
	"context"
	"io"
	"slices"

	"dormouse/internal/domain/retraction"
)

// A tenant can replace a reading that was archived before the device moved to it. The new value then takes the place of
// the old one in the former tenant's partition. A row leaves that partition only in exchange for a new value, so a
// deletion does not reach it.

// cameFrom reports whether a source has moved to p after it belonged to the other partition.
func (p *partition) cameFrom(other *partition, source string) bool {
	return p.Former[source][other.Name] != 0
}

// correctedDays returns the days on which an entry of p may concern a file of its source's former tenants.
func (s *state) correctedDays(p *partition, e *retraction.Entry) (days []day) {
	if e.Kind != retraction.Readings {
		return nil
	}
	source := e.Source.String()
	for _, former := range s.Partitions {
		if p.cameFrom(former, source) {
			days = append(days, former.filesOf(e)...)
		}
	}
	return days
}

// correctionsOf returns the marks that later tenants have made for the file of holder, and whose new values p may have.
func (s *state) correctionsOf(holder, p *partition, d day) marks {
	named := s.partitionsByName()
	var all marks
	for _, batch := range p.Days[d].Batches {
		for _, r := range s.Batches[batch] {
			source := r.Source.String()
			maker := named[r.Partition]
			if maker != nil && maker.cameFrom(holder, source) && p.isOrShares(maker, source) && p.isOrShares(holder, source) {
				all.add(&r.Entry, d)
			}
		}
	}
	return all
}

// correctDay puts the new values from a tenant's download into the files that have the old ones. It must precede the merge
// of the tenant's own file, which would take these values. Repeating it gives the same result.
func (r *run) correctDay(ctx context.Context, p *partition, d day, download *io.SectionReader) error {
	for _, holder := range r.withRelatives(p) {
		corrections := r.correctionsOf(holder, p, d)
		if download == nil || len(corrections) == 0 || holder.files[d] == 0 {
			continue
		}
		err := r.rewrite(ctx, holder, p, d, download, mergeRules{corrections: corrections})
		if err != nil {
			return err
		}
		if known := holder.Days[d]; known != nil {
			known.Size = holder.files[d]
		}
	}
	return nil
}

// exchange narrows the rows of one source and time to a correction. It returns the kept rows that stay, and the offered
// rows of each series that has both a marked row and a value that the archive would lack without the marked rows.
func (corrections marks) exchange(kept, elsewhere, offered []row) (staying, replacing []row) {
	isMarked := func(r row) bool { return corrections.selects(&r) }
	first := slices.IndexFunc(kept, isMarked)
	if first < 0 {
		return kept, nil
	}
	unmarked := slices.DeleteFunc(slices.Clone(kept), isMarked)
	fresh := map[string]int{}
	for _, r := range mergeMoment(unmarked, elsewhere, offered) {
		fresh[r.Series]++
	}
	for _, r := range unmarked {
		fresh[r.Series]--
	}
	isReplaced := map[string]bool{}
	for _, r := range kept {
		if isMarked(r) && fresh[r.Series] > 0 {
			isReplaced[r.Series] = true
		} else {
			staying = append(staying, r)
		}
	}
	for _, r := range offered {
		if isReplaced[r.Series] {
			r.DeviceName = kept[first].DeviceName // the current name belongs to another tenant
			replacing = append(replacing, r)
		}
	}
	return staying, replacing
}

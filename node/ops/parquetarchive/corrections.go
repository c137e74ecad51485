package parquetarchive

import (
	"context"
	"slices"

	"dormouse/internal/domain/retraction"
)

// A correction marks the old and the new values of a series and time. The marked rows of a file leave it only in a merge
// whose download has a marked value for that series and time. This applies to the partition of the tenant that has made
// the correction, and to those of the device's former tenants.

// cameFrom reports whether a source has moved to p after it belonged to the other partition.
func (p *partition) cameFrom(other *partition, source string) bool {
	return p.Former[source][other.Name] != 0
}

// mayCorrect reports whether a correction that the tenant of p has made applies to the files of holder. If it was made
// before the source first came from there, the holder's rows belong to another device with the same name.
func (p *partition) mayCorrect(holder *partition, e *retraction.Entry) bool {
	left := p.Former[e.Source.String()][holder.Name]
	return p == holder || left != 0 && left <= e.At
}

// correctedDays returns the days on which an entry of p may correct a file of any partition.
func (s *state) correctedDays(p *partition, e *retraction.Entry) (days []day) {
	if e.Kind != retraction.Replaced {
		return nil
	}
	for _, holder := range s.Partitions {
		if p.mayCorrect(holder, e) {
			days = append(days, holder.filesOf(e)...)
		}
	}
	return days
}

// correctionsOf returns the marks of the corrections for the file of holder whose new values p may have.
func (s *state) correctionsOf(holder, p *partition, d day) marks {
	named := s.partitionsByName()
	var all marks
	for r := range s.pending(p, d, retraction.Replaced) {
		source := r.Source.String()
		maker := named[r.Partition]
		if maker != nil && maker.mayCorrect(holder, &r.Entry) && p.isOrShares(maker, source) && p.isOrShares(holder, source) {
			all.add(&r.Entry, d)
		}
	}
	return all
}

// correctRelatives puts the new values from a tenant's download into the files of other tenants that have the old ones. It
// must precede the merge of the tenant's own file, which would take these values. Repeating it gives the same result.
func (r *run) correctRelatives(ctx context.Context, p *partition, d day, download *download) error {
	for _, holder := range r.Partitions {
		if download == nil || holder.files[d] == 0 || !slices.Contains(r.relatives[p], holder) {
			continue
		}
		corrections := r.correctionsOf(holder, p, d)
		if len(corrections) == 0 {
			continue
		}
		err := r.rewrite(ctx, holder, p, d, download, mergeRules{corrections: corrections, isForeign: true})
		if err != nil {
			return err
		}
		if known := holder.Days[d]; known != nil {
			known.Size = holder.files[d]
		}
	}
	return nil
}

// exchange applies the corrections to the rows of one source and time. It returns the kept rows that stay, and the
// offered rows that the file may take.
func (rules *mergeRules) exchange(kept, offered []row) (staying, taken []row) {
	hasReplacement := map[string]bool{}
	for i := range offered {
		if r := &offered[i]; rules.corrections.selects(r) && !rules.gate.isUndone(r) {
			hasReplacement[r.Series] = true
		}
	}
	names := map[string]string{} // the device's name in the replaced rows of each series
	for _, r := range kept {
		if hasReplacement[r.Series] && rules.corrections.selects(&r) {
			names[r.Series] = r.DeviceName
		} else {
			staying = append(staying, r)
		}
	}
	if !rules.isForeign {
		return staying, offered
	}
	for _, r := range offered {
		if name, isReplaced := names[r.Series]; isReplaced {
			r.DeviceName = name // the current name belongs to another tenant
			taken = append(taken, r)
		}
	}
	return staying, taken
}

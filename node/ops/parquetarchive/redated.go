package parquetarchive

import (
	"context"
	"maps"
	"slices"

	"dormouse/internal/domain/retraction"
)

// A reading whose time has been corrected may have its replacement in another file. That file is merged first, and the old
// row leaves only if that merge has seen the replacement both in the cluster and in the archive.

// hasRedatedReadings reports whether the run may merge a day out of turn.
func (s *state) hasRedatedReadings() bool {
	for _, batch := range s.Batches {
		if slices.ContainsFunc(batch, func(r removal) bool { return r.Kind == retraction.Redated }) {
			return true
		}
	}
	return false
}

// redatedIn returns the marks of the redated readings of a day, by the mark of their replacement. A reading that has been
// redated several times is listed under its last replacement.
func (s *state) redatedIn(p *partition, d day) map[sourceMark][]sourceMark {
	origins := map[sourceMark][]sourceMark{}
	for r := range s.pending(p, d, retraction.Redated) {
		if r.Partition != p.Name {
			continue
		}
		source := r.Source.String()
		arrived := map[sourceMark][]sourceMark{} // the pairs of one entry do not continue each other
		for i := 1; i < len(r.Marks); i += 2 {
			old, newer := sourceMark{source, r.Marks[i-1]}, sourceMark{source, r.Marks[i]}
			all := origins[old]
			delete(origins, old)
			if retraction.DayOf(old.Time) == d {
				all = append(all, old)
			}
			if len(all) > 0 {
				arrived[newer] = append(arrived[newer], all...)
			}
		}
		for newer, all := range arrived {
			origins[newer] = append(origins[newer], all...)
		}
	}
	return origins
}

// archiveRedated archives the replacements of a day's redated readings, and returns the marks of the old rows that may
// now leave. The download is that of the day.
func (r *run) archiveRedated(ctx context.Context, p *partition, d day, download *download) (superseded marks, _ error) {
	origins := r.redatedIn(p, d)
	days := map[day]bool{}
	for newer := range origins {
		days[retraction.DayOf(newer.Time)] = true
	}
	rules := mergeRules{onArchived: func(one *row) {
		for _, old := range origins[sourceMark{one.Source, retraction.PrintOf(one.Series).MarkValue(one.Time, one.Value)}] {
			put(&superseded, old, true)
		}
	}}
	defer func(withheld int64) { r.Withheld = withheld }(r.Withheld) // each day counts its rows in its own turn
	for _, target := range slices.Sorted(maps.Keys(days)) {
		var err error
		if target == d {
			err = r.mergeDownload(ctx, p, d, download, rules)
		} else {
			err = r.mergeOutOfTurn(ctx, p, target, rules)
		}
		if err != nil {
			return nil, err
		}
	}
	return superseded, nil
}

// mergeOutOfTurn merges a day without changing its state, as a run does that is killed afterwards.
func (r *run) mergeOutOfTurn(ctx context.Context, p *partition, d day, rules mergeRules) error {
	for t := range r.transfers(ctx, dueDay{p, d}, 1) {
		download, _, err := r.accept(ctx, t)
		if err == nil && download != nil {
			err = r.mergeDownload(ctx, p, d, download, rules)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

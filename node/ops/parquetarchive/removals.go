package parquetarchive

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"dormouse/internal/domain/retraction"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// removal is a retraction with the partition of the tenant that has made it.
type removal struct {
	Partition string `json:"partition"`
	retraction.Entry
}

// adoptErasure copies a cut-off and the moves of its device, and makes the days due that it newly covers. A cut-off never
// moves back, so a restored cluster cannot bring erased readings back into the archive.
func (s *state) adoptErasure(p *partition, e *api.Erasure) {
	c := cutoff{Endpoint: e.Endpoint, Until: e.Until.UnixMilli(), ErasedAt: e.ErasedAt.UnixMilli(), Misdated: e.Misdated}
	p.raiseCutoff(e.Source, c)
	for _, move := range e.FormerTenants {
		former := s.partitionAt(move.Tenant, move.Left.UnixMilli())
		if former == nil {
			continue
		}
		c.Until = move.Until.UnixMilli()
		p.adoptMove(former, e.Source, move.Left.UnixMilli(), c)
		// The device may have been recovered before, into a tenant with the same ID that has been removed too. That tenant's
		// partition has readings of the same backup, so it also counts as a former partition.
		for _, earlier := range s.Partitions {
			if earlier.Ended != 0 && earlier.Tenant.ID == move.Tenant && earlier.cameFrom(former, e.Source) {
				p.adoptMove(earlier, e.Source, earlier.Ended, c)
			}
		}
	}
}

// adoptMove notes that a source left the former partition at the given time, and how far it is erased there.
func (p *partition) adoptMove(former *partition, source string, at int64, c cutoff) {
	former.raiseCutoff(source, c)
	if former != p {
		left := p.Former[source]
		put(&left, former.Name, min(cmp.Or(left[former.Name], at), at))
		put(&p.Former, source, left)
	}
}

func (p *partition) raiseCutoff(source string, c cutoff) {
	old := p.Cutoffs[source].Until
	if c.Until <= old {
		return
	}
	if len(c.Misdated) == 0 { // the retractions of a removed tenant have none
		c.Misdated = p.Cutoffs[source].Misdated
	}
	put(&p.Cutoffs, source, c)
	for d := range p.files {
		if d.Start() < c.Until && d.End() > old {
			p.makeDue(d)
		}
	}
}

// isErased reports whether a row lies before the cut-off of its source.
func (p *partition) isErased(r *row) bool { return r.Time < p.Cutoffs[r.Source].Until }

// relatives returns, for each partition, the others with which it shares a source.
func (s *state) relatives() map[*partition][]*partition {
	named := s.partitionsByName()
	all := map[*partition][]*partition{}
	heirs := map[[2]string][]*partition{} // by source and former partition
	for _, p := range s.Partitions {
		for source, left := range p.Former {
			for name := range left {
				origin := [2]string{source, name}
				for _, other := range append(heirs[origin], named[name]) {
					if other != nil && !slices.Contains(all[p], other) {
						all[p] = append(all[p], other)
						all[other] = append(all[other], p)
					}
				}
				heirs[origin] = append(heirs[origin], p)
			}
		}
	}
	return all
}

func (s *state) partitionsByName() map[string]*partition {
	named := map[string]*partition{}
	for _, p := range s.Partitions {
		named[p.Name] = p
	}
	return named
}

// isOrShares reports whether two partitions are the same, or a source has come to one from the other, or to both from a
// third. Without a move, equal rows belong to different devices that happen to have the same name.
func (p *partition) isOrShares(other *partition, source string) bool {
	for name := range p.Former[source] {
		if name == other.Name || other.Former[source][name] != 0 {
			return true
		}
	}
	return p == other || other.cameFrom(p, source)
}

// adoptRetractions stores the entries as one batch, and gives that batch to each existing file that they may concern.
// Files that are written later are not affected, so a reading that is stored again after a retraction is safe.
// A deletion removes rows only from the partition of its own tenant. If an entry may correct a file, each tenant that may
// have the new values gets the batch too.
func (s *state) adoptRetractions(entries []retraction.Entry) {
	batch := 1
	for old := range s.Batches {
		batch = max(batch, old+1)
	}
	relatives := s.relatives()
	reached := map[*partition]map[day]bool{}
	reach := func(p *partition, all []day) {
		days := reached[p]
		for _, d := range all {
			put(&days, d, true)
		}
		reached[p] = days
	}
	for _, e := range entries {
		p := s.partitionAt(access.Named(e.Tenant), e.At)
		if p == nil || e.Kind == retraction.Start || e.Kind == retraction.TenantEnd {
			continue
		}
		if e.Kind == retraction.Erased {
			p.raiseCutoff(e.Source.String(), cutoff{Endpoint: e.Endpoint, Until: e.To, ErasedAt: e.At})
			continue
		}
		put(&s.Batches, batch, append(s.Batches[batch], removal{p.Name, e}))
		if e.Kind == retraction.Range {
			p.Deletions = append(p.Deletions, deletion{Entry: e})
		}
		corrected := s.correctedDays(p, &e)
		reach(p, append(p.filesOf(&e), corrected...))
		for _, later := range relatives[p] {
			if later.cameFrom(p, e.Source.String()) {
				reach(later, corrected)
			}
		}
	}
	for holder, days := range reached {
		for d := range days {
			known := holder.makeDue(d)
			known.Batches = append(known.Batches, batch)
			// Another tenant may still have a retracted reading, which it has not archived because it was here.
			for _, relative := range relatives[holder] {
				relative.makeDue(d)
			}
		}
	}
}

// filesOf returns the days with a file that an entry may concern, possibly more than once.
func (p *partition) filesOf(e *retraction.Entry) (days []day) {
	if e.Kind == retraction.Range {
		days = slices.Collect(maps.Keys(p.files))
		return slices.DeleteFunc(days, func(d day) bool { return d.End() <= e.From || d.Start() >= e.To })
	}
	for _, m := range e.Marks {
		if d := retraction.DayOf(m.Time); p.files[d] != 0 {
			days = append(days, d)
		}
	}
	return days
}

// sieve selects the rows that must leave one file.
type sieve struct {
	holder *partition
	marks  marks
	ranges map[string][]*retraction.Entry // by source; "" has those of all sources
}

type sourceMark struct {
	source string
	retraction.Mark
}

// marks selects the rows that retractions of single readings name.
type marks map[sourceMark]bool

// add adds the marks that an entry has for one day.
func (all *marks) add(e *retraction.Entry, d day) {
	source := e.Source.String()
	for _, m := range e.Marks {
		if retraction.DayOf(m.Time) == d {
			put(all, sourceMark{source, m}, true)
		}
	}
}

func (all marks) selects(r *row) bool {
	if len(all) == 0 {
		return false
	}
	name := retraction.PrintOf(r.Series)
	return all[sourceMark{r.Source, name.MarkAll(r.Time)}] || all[sourceMark{r.Source, name.MarkValue(r.Time, r.Value)}]
}

// pending yields the retractions of some kinds that a day still needs, oldest first.
func (s *state) pending(p *partition, d day, kinds ...retraction.Kind) iter.Seq[*removal] {
	return func(yield func(*removal) bool) {
		if p.Days[d] == nil {
			return
		}
		for _, batch := range p.Days[d].Batches {
			for i := range s.Batches[batch] {
				if r := &s.Batches[batch][i]; slices.Contains(kinds, r.Kind) && !yield(r) {
					return
				}
			}
		}
	}
}

// sieveOf returns the sieve for the file of a day.
func (s *state) sieveOf(holder *partition, d day) *sieve {
	v := &sieve{holder: holder}
	for r := range s.pending(holder, d, retraction.Readings, retraction.Range) {
		if r.Partition == holder.Name {
			v.add(&r.Entry, d)
		}
	}
	return v
}

func (v *sieve) add(e *retraction.Entry, d day) {
	source := ""
	if e.Source != 0 {
		source = e.Source.String()
	}
	if e.Kind == retraction.Range {
		put(&v.ranges, source, append(v.ranges[source], e))
	}
	v.marks.add(e, d)
}

// removes reports whether a row has been erased or deleted.
func (v *sieve) removes(r *row) bool {
	if v.holder.isErased(r) || v.marks.selects(r) {
		return true
	}
	selects := func(e *retraction.Entry) bool { return e.Matches(r.Time, r.Type, r.Series) }
	return slices.ContainsFunc(v.ranges[r.Source], selects) || slices.ContainsFunc(v.ranges[""], selects)
}

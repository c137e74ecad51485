package parquetarchive

import (
	"context"
	"slices"

	"dormouse/internal/domain/retraction"
)

// A restore brings back readings that were replaced or deleted after the backup. This file keeps them out of the archive.

// deletion is a retraction of a range that the archive remembers, in case a restore undoes it.
type deletion struct {
	retraction.Entry
	IsUndone bool `json:"undone,omitempty"` // the cluster that now writes to the archive has not made it
}

// rangeKey is the filter of a retraction of a range.
type rangeKey struct {
	source                 uint64
	from, to               int64
	kind, fragment, series string
}

func keyOf(e *retraction.Entry) rangeKey {
	return rangeKey{uint64(e.Source), e.From, e.To, e.Type, e.Fragment, e.Series}
}

// tidyDeletions keeps only the last deletion with each filter, so repeating an undone deletion ends its effect. It also
// forgets the deletions that the cluster's log no longer has.
func (p *partition) tidyDeletions(now int64) {
	last := map[rangeKey]int64{}
	for _, d := range p.Deletions {
		last[keyOf(&d.Entry)] = d.Sequence
	}
	p.Deletions = slices.DeleteFunc(p.Deletions, func(d deletion) bool {
		return last[keyOf(&d.Entry)] != d.Sequence || !d.IsUndone && now-d.Made() > retraction.Lifetime.Milliseconds()
	})
}

// findUndoneDeletions compares the remembered deletions with the log of the cluster that takes the archive over.
func (r *run) findUndoneDeletions(ctx context.Context) error {
	type identity struct {
		rangeKey
		sequence int64
	}
	isLogged := map[identity]bool{}
	for shard, newest := range r.Cursors[r.Restored] {
		_, err := r.readLog(ctx, shard, 0, newest, func(e retraction.Entry) {
			if e.Kind == retraction.Range {
				isLogged[identity{keyOf(&e), e.Sequence}] = true
			}
		})
		if err != nil {
			return err
		}
	}
	for _, p := range r.Partitions {
		for i := range p.Deletions {
			d := &p.Deletions[i]
			d.IsUndone = !isLogged[identity{keyOf(&d.Entry), d.Sequence}]
		}
	}
	return nil
}

// compareCutoff notes whether a restore has undone a cut-off, given the time up to which the cluster has erased its source.
func (r *run) compareCutoff(p *partition, source string, inCluster int64) {
	c := p.Cutoffs[source]
	isOwn := !r.HasTakenOver && c.ErasedAt > max(r.TakenOver, r.Restored) // this copy of the cluster has made it
	if r.Restored == 0 || isOwn {
		return
	}
	certain := r.erasedOnDevice(p, source)
	if inCluster < certain {
		r.MissingErasures = append(r.MissingErasures, p.erasureOf(source, certain))
	}
	if r.HasTakenOver && max(inCluster, certain) < c.Until {
		r.DoubtfulErasures = append(r.DoubtfulErasures, p.erasureOf(source, c.Until))
	}
}

// erasedOnDevice returns the time up to which a partition's cut-off has certainly erased the device itself. A tenant can also
// erase the name of a device that has left it, which affects only archives. The device's later tenants lack such a cut-off.
func (s *state) erasedOnDevice(p *partition, source string) int64 {
	until := p.Cutoffs[source].Until
	for _, later := range s.Partitions {
		if !later.cameFrom(p, source) {
			continue
		}
		if p.cameFrom(later, source) { // it has moved back, so the archive cannot tell which tenant had it
			return 0
		}
		until = min(until, later.Cutoffs[source].Until)
	}
	return until
}

// Returned names what was deleted from the archive and the cluster, and is in the cluster again after a restore.
type Returned struct {
	Tenant  string
	IsWhole bool     // the tenant had been removed
	Sources []string // otherwise, the sources that had lost readings; "0" stands for any
}

// findReturned lists the undone deletions of the living tenants, apart from those that the repetition of an erasure covers.
func (s *state) findReturned() (all []Returned) {
	for _, p := range s.Partitions {
		one := Returned{Tenant: p.Tenant.ID}
		for _, d := range p.Deletions {
			if d.IsUndone && !p.Cutoffs[d.Source.String()].covers(d.From, d.To) {
				one.IsWhole = one.IsWhole || d.Source == 0 && d.At == p.Tenant.Created
				one.Sources = append(one.Sources, d.Source.String())
			}
		}
		if p.Ended == 0 && len(one.Sources) > 0 {
			one.Sources = slices.Compact(slices.Sorted(slices.Values(one.Sources)))
			all = append(all, one)
		}
	}
	return all
}

// gate decides which of the cluster's rows from before a take-over may enter a partition. The zero value admits all.
type gate struct {
	takenOver int64
	undone    map[string][]*retraction.Entry // by source; "0" has those of all sources
}

func (s *state) gateOf(p *partition) gate {
	g := gate{takenOver: s.TakenOver}
	for i := range p.Deletions {
		if d := &p.Deletions[i]; d.IsUndone {
			put(&g.undone, d.Source.String(), append(g.undone[d.Source.String()], &d.Entry))
		}
	}
	return g
}

// admit returns the offered rows of one source and time without those that an undone deletion selects, and without
// those of a series for which the archive already has values, unless a retraction has just removed one of these values.
func (g gate) admit(before, kept, elsewhere, offered []row) []row {
	isSettled := map[string]bool{}
	removed := map[string]int{}
	for _, r := range before {
		removed[r.Series]++
	}
	for _, r := range kept {
		removed[r.Series]--
	}
	for _, r := range slices.Concat(kept, elsewhere) {
		isSettled[r.Series] = removed[r.Series] == 0
	}
	return slices.DeleteFunc(slices.Clone(offered), func(r row) bool { return isSettled[r.Series] || g.isUndone(&r) })
}

// isUndone reports whether an undone deletion keeps a row out.
func (g gate) isUndone(r *row) bool {
	selects := func(e *retraction.Entry) bool { return r.Time <= e.Made() && e.Matches(r.Time, r.Type, r.Series) }
	return r.Time < g.takenOver && (slices.ContainsFunc(g.undone[r.Source], selects) || slices.ContainsFunc(g.undone["0"], selects))
}

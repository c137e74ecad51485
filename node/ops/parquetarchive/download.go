package parquetarchive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"math"
	"slices"

	"dormouse/codec/ids"
	"dormouse/internal/domain/retraction"
	"dormouse/node/api"
)

// download is a file with the cluster's readings of one tenant and day. All its rows have been read once, and are sorted.
type download struct {
	content *io.SectionReader
	rows    int64
	digest  uint64 // as the cluster computes it
}

// dueDay is a day of a partition that must be merged.
type dueDay struct {
	partition *partition
	day       day
}

// dueDays returns the days that are due. The oldest come first, because those are the next to expire in the cluster, but
// each partition has its turn for as many days as one request can cover.
func (r *run) dueDays() (due []dueDay) {
	oldest := day(math.MaxInt32)
	for _, p := range r.Partitions {
		for _, d := range slices.Sorted(maps.Keys(p.Days)) {
			if p.Days[d].IsDue && !p.isUnsurveyed {
				due = append(due, dueDay{p, d})
				oldest = min(oldest, d)
			}
		}
	}
	turnOf := func(d dueDay) day { return (d.day - oldest) / api.MaxArchiveDays }
	slices.SortStableFunc(due, func(a, b dueDay) int { return cmp.Compare(turnOf(a), turnOf(b)) })
	return due
}

// countConsecutive returns how many of the first days one request can cover, which is at least one.
func countConsecutive(due []dueDay) int {
	p := due[0].partition
	count := 0
	for count < min(len(due), api.MaxArchiveDays) && due[count] == (dueDay{p, due[0].day + day(count)}) && p.hasPeriodOf(due[count].day) {
		count++
	}
	return max(count, 1)
}

// transfer is what the cluster has sent for a day.
type transfer struct {
	dueDay
	content *io.SectionReader // nil if the cluster cannot have any readings of the day
	err     error
	spools  spools
}

var errNoFile = errors.New("the node has sent no file")

// transfers downloads count consecutive days with one request, and yields at least the first of them. A transfer with an
// error is the last one. While the caller merges a day, a goroutine receives the next.
//
// The request has ended when the iteration does. The tenants of a day must be read in the order in which they are merged,
// because only the later one finds out that a device has moved between them.
func (r *run) transfers(ctx context.Context, first dueDay, count int) iter.Seq[*transfer] {
	return func(yield func(*transfer) bool) {
		if !first.partition.hasPeriodOf(first.day) {
			yield(&transfer{dueDay: first})
			return
		}
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		received := make(chan *transfer)
		go receive(ctx, r.Feed, first.partition.Tenant, first, count, received)
		isWanted := true
		for t := range received {
			isWanted = isWanted && yield(t)
			t.spools.close()
			if !isWanted {
				cancel()
			}
		}
	}
}

// receive sends the transfers to a channel, and closes it. It does not touch the state of the run.
func receive(ctx context.Context, feed Feed, tenant api.ArchiveTenant, first dueDay, count int, received chan<- *transfer) {
	defer close(received)
	next := &transfer{dueDay: first}
	end := first.day + day(count)
	err := feed.WriteDays(ctx, tenant, first.day, count, func(write func(io.Writer) error) (err error) {
		if next.day == end {
			return errors.New("the node has sent too many files")
		}
		next.content, err = next.spools.fill(write)
		if err != nil {
			return err
		}
		complete := next
		next = &transfer{dueDay: dueDay{first.partition, next.day + 1}}
		received <- complete
		return nil
	})
	if err == nil && next.day == first.day {
		err = errNoFile
	}
	if err != nil && next.day < end {
		next.err = err
		received <- next
	}
}

// check returns the download of a transfer, or nil if the cluster has no readings of the day.
func (t *transfer) check(ctx context.Context) (*download, error) {
	if t.err != nil || t.content == nil {
		return nil, t.err
	}
	checked, err := checkDownload(ctx, t.content)
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case err != nil:
		return nil, blameNode(err)
	case checked.rows == 0:
		return nil, nil
	}
	return checked, nil
}

func blameNode(err error) error { return fmt.Errorf("the node has sent an unusable file: %w", err) }

// checkDownload reads a whole file as a merge would, so that the archive never gets a file that a later run cannot merge.
func checkDownload(ctx context.Context, content *io.SectionReader) (*download, error) {
	read, err := rowsOf(ctx, content)
	if err != nil {
		return nil, err
	}
	checked := &download{content: content}
	rows := cursor{read: read, blame: func(err error) error { return err }}
	name := ""
	fingerprint := retraction.PrintOf(name)
	for {
		err = rows.advance()
		if err != nil || !rows.hasNext {
			return checked, err
		}
		one := &rows.next
		source, err := ids.ParseObject(one.Source)
		if err != nil {
			return nil, err
		}
		if one.Series != name {
			name = one.Series
			fingerprint = retraction.PrintOf(name)
		}
		checked.rows++
		checked.digest += fingerprint.Digest(source, one.Time, one.Value)
	}
}

// lacksErasedRows reports whether it is certain that no cut-off of p applies to the download of a day. It leaves the
// reporting of errors to the merge.
func (f *download) lacksErasedRows(ctx context.Context, p *partition, d day) bool {
	latest := int64(0)
	for _, c := range p.Cutoffs {
		latest = max(latest, c.Until)
	}
	if latest <= d.Start() {
		return true
	}
	read, err := rowsOf(ctx, f.content)
	var one row
	for err == nil {
		err = read(&one)
		if err == nil && p.isErased(&one) {
			return false
		}
	}
	return err == io.EOF
}

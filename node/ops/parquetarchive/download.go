package parquetarchive

import (
	"context"
	"fmt"
	"io"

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

// transfer downloads a day in a goroutine, which does not touch the state of the run.
type transfer struct {
	partition *partition
	day       day

	cancel   context.CancelFunc
	received chan struct{} // is closed when the node has nothing more to do
	done     chan struct{} // is closed when the following fields are set
	download *download     // nil if the cluster has no readings
	err      error
	spools   spools
}

// beginTransfer begins to download a day. The caller must close the transfer.
//
// If the previous transfer, which may be nil, is for the same day, this one waits for it. The tenants of a day must be read
// in the order in which they are merged, because only the later one finds out that a device has moved between them.
func (r *run) beginTransfer(ctx context.Context, p *partition, d day, previous *transfer) *transfer {
	t := &transfer{partition: p, day: d, received: make(chan struct{}), done: make(chan struct{})}
	ctx, t.cancel = context.WithCancel(ctx)
	var turn chan struct{}
	if previous != nil && previous.day == d {
		turn = previous.received
	}
	go t.run(ctx, r.Feed, p.Tenant, p.hasPeriodOf(d), turn)
	return t
}

func (t *transfer) run(ctx context.Context, feed Feed, tenant api.ArchiveTenant, mayHaveReadings bool, turn <-chan struct{}) {
	defer close(t.done)
	if turn != nil {
		<-turn
	}
	var content *io.SectionReader
	if mayHaveReadings {
		content, t.err = t.spools.fill(func(w io.Writer) error { return feed.WriteDay(ctx, tenant, t.day, w) })
	}
	close(t.received)
	if !mayHaveReadings || t.err != nil {
		return
	}
	checked, err := checkDownload(ctx, content)
	switch {
	case ctx.Err() != nil:
		t.err = context.Cause(ctx)
	case err != nil:
		t.err = blameNode(err)
	case checked.rows > 0:
		t.download = checked
	}
}

// close ends the transfer, and deletes its file.
func (t *transfer) close() {
	t.cancel()
	<-t.done
	t.spools.close()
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

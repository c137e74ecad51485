package parquetarchive

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"dormouse/node/core/readingfile"
	"dormouse/persistence/archive"
)

// mergeDay brings the file of one day up to date.
func (r *run) mergeDay(ctx context.Context, t *transfer) error {
	p := t.partition
	d := t.day
	known := p.Days[d]
	download, digest, err := r.accept(ctx, t)
	if err != nil {
		return err
	}
	superseded, err := r.archiveRedated(ctx, p, d, download)
	if err == nil {
		err = r.mergeDownload(ctx, p, d, download, mergeRules{superseded: superseded})
	}
	if err != nil {
		return err
	}
	if digest != known.Digest {
		p.doubtPeriodsOf(d)
	}
	*known = dayState{Digest: digest, Size: p.files[d]}
	if digest == 0 {
		delete(p.Days, d)
	}
	return nil
}

// accept returns the download of a transfer, and makes sure that the moves of the downloaded devices are known. The download
// is nil if the cluster has no readings of the day.
func (r *run) accept(ctx context.Context, t *transfer) (_ *download, digest uint64, _ error) {
	download, err := t.check(ctx)
	if download != nil {
		digest = download.digest
	}
	known := t.partition.Days[t.day]
	isSurveyed := known != nil && known.Digest == digest
	if err == nil && !isSurveyed && r.isArchivedElsewhere(t.partition, t.day) {
		err = r.readCutoffs(ctx) // a device may have brought archived readings since the survey
	}
	return download, digest, err
}

// mergeDownload merges the download of p, which may be nil, into all files of the day that it concerns.
func (r *run) mergeDownload(ctx context.Context, p *partition, d day, download *download, rules mergeRules) error {
	if err := r.correctRelatives(ctx, p, d, download); err != nil {
		return err
	}
	rules.gate = r.gateOf(p)
	rules.corrections = r.correctionsOf(p, p, d)
	return r.rewrite(ctx, p, p, d, download, rules)
}

// rewrite merges the download of p, which may be nil, into the file of holder. If the merge would only copy the download,
// the node's file is stored as it is.
func (r *run) rewrite(ctx context.Context, holder, p *partition, d day, download *download, rules mergeRules) error {
	var spools spools
	defer spools.close()
	own, err := r.openFile(ctx, holder, d, &spools)
	if err != nil {
		return err
	}
	server := input{skips: p.isErased, blame: blameNode}
	var related []input
	if download != nil {
		related, err = r.openRelated(ctx, holder, p, d, &spools)
		if err != nil {
			return err
		}
		hasRows := func(in input) bool { return in.read != nil }
		isOnlyInput := !hasRows(own) && !slices.ContainsFunc(related, hasRows)
		if isOnlyInput && rules.takesAllOf(d) && download.lacksErasedRows(ctx, p, d) {
			return r.replaceFile(ctx, holder, d, download.content, merged{rows: download.rows, added: download.rows})
		}
		server.read, err = rowsOf(ctx, download.content)
		if err != nil {
			return server.blame(err)
		}
	}
	var m merged
	result, err := spools.fill(func(w io.Writer) (err error) {
		file := readingfile.NewWriter(w)
		m, err = merge(own, related, server, rules, file.Write)
		if err != nil {
			return err
		}
		return file.Close()
	})
	if err == nil && m.isChanged() {
		err = r.replaceFile(ctx, holder, d, result, m)
	}
	if err != nil {
		return err
	}
	r.Withheld += m.withheld
	return nil
}

// withRelatives returns the partitions that may have archived readings of the devices of p.
func (r *run) withRelatives(p *partition) []*partition {
	return append([]*partition{p}, r.relatives[p]...)
}

// openRelated returns the rows that partitions other than holder have archived for the devices of p.
func (r *run) openRelated(ctx context.Context, holder, p *partition, d day, spools *spools) (related []input, _ error) {
	for _, other := range r.withRelatives(p) {
		if other == holder {
			continue
		}
		in, err := r.openFile(ctx, other, d, spools)
		if err != nil {
			return nil, err
		}
		isRemoved := in.skips
		in.skips = func(one *row) bool { return !p.isOrShares(other, one.Source) || isRemoved(one) }
		related = append(related, in)
	}
	return related, nil
}

func (r *run) isArchivedElsewhere(p *partition, d day) bool {
	for _, other := range r.Partitions {
		if other != p && other.files[d] != 0 {
			return true
		}
	}
	return false
}

func (r *run) replaceFile(ctx context.Context, p *partition, d day, content *io.SectionReader, m merged) error {
	if m.rows == 0 {
		if err := r.Store.Delete(ctx, p.file(d)); err != nil {
			return err
		}
		delete(p.files, d)
		r.Deleted++
	} else {
		err := r.putFile(ctx, p.file(d), content)
		if err != nil {
			return err
		}
		p.files[d] = content.Size()
		r.Written++
	}
	r.Added += m.added
	r.Removed += m.removed
	return nil
}

// openFile returns the archived rows of a day, of which those are skipped that must leave the archive.
func (r *run) openFile(ctx context.Context, p *partition, d day, spools *spools) (input, error) {
	in := input{skips: r.sieveOf(p, d).removes}
	err := r.lookUpFile(ctx, p, d) // a file must never be replaced unread
	if err != nil || p.files[d] == 0 {
		return in, err
	}
	in.blame = func(err error) error {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		// The file is never replaced, because it may be the only copy.
		return fmt.Errorf("%s cannot be read; put an intact copy in its place, or move it out of the archive: %w", r.Store.Locate(p.file(d)), err)
	}
	content, err := spools.fill(func(w io.Writer) error {
		_, err := io.Copy(w, archive.NewObjectReader(ctx, r.Store, p.file(d)))
		return err
	})
	if err != nil && !errors.Is(err, archive.ErrArchived) {
		return in, err
	}
	if err == nil {
		p.files[d] = max(content.Size(), 1)
		in.read, err = rowsOf(ctx, content)
	}
	if err != nil {
		return in, in.blame(err)
	}
	return in, nil
}

// rowsPerCheck is the number of rows after which reading notices the end of its context.
const rowsPerCheck = 1024

// rowsOf returns a function that reads the rows of a Parquet file until ctx ends.
func rowsOf(ctx context.Context, content *io.SectionReader) (func(*row) error, error) {
	file, err := readingfile.NewReader(readingfile.Trusted{ReaderAt: content}, content.Size())
	if err != nil {
		return nil, err
	}
	for _, name := range readingfile.Columns() {
		if !file.HasColumn(name) {
			return nil, fmt.Errorf("it lacks the column %q", name)
		}
	}
	count := 0
	return func(into *row) error {
		count++
		if count%rowsPerCheck == 1 && ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return file.Read(into)
	}, nil
}

// spools are temporary files without a name, which disappear even if the process is killed.
type spools []*os.File

// fill returns a new temporary file with what write has written.
func (s *spools) fill(write func(io.Writer) error) (*io.SectionReader, error) {
	file, err := os.CreateTemp("", "dormouse-archive-")
	if err != nil {
		return nil, fmt.Errorf("cannot create a temporary file; set TMPDIR to a writable directory: %w", err)
	}
	*s = append(*s, file)
	buffered := bufio.NewWriterSize(file, 64<<10)
	err = os.Remove(file.Name())
	if err == nil {
		err = write(buffered)
	}
	if err == nil {
		err = buffered.Flush()
	}
	if err != nil {
		return nil, err
	}
	size, err := file.Seek(0, io.SeekCurrent)
	return io.NewSectionReader(file, 0, size), err
}

func (s *spools) close() {
	for _, file := range *s {
		_ = file.Close() // its content is no longer needed
	}
}

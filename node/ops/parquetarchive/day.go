package parquetarchive

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"dormouse/codec/ids"
	"dormouse/internal/domain/retraction"
	"dormouse/node/core/readingfile"
	"dormouse/persistence/archive"
)

// mergeDay brings the file of one day up to date.
func (r *run) mergeDay(ctx context.Context, p *partition, d day) error {
	var spools spools
	defer spools.close()
	known := p.Days[d]
	download, digest, err := r.fetch(ctx, p, d, &spools)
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

// fetch is download, and also makes sure that the moves of the downloaded devices are known.
func (r *run) fetch(ctx context.Context, p *partition, d day, spools *spools) (content *io.SectionReader, digest uint64, err error) {
	content, digest, err = r.download(ctx, p, d, spools)
	isSurveyed := p.Days[d] != nil && p.Days[d].Digest == digest
	if err == nil && !isSurveyed && r.isArchivedElsewhere(p, d) {
		err = r.readCutoffs(ctx) // a device may have brought archived readings since the survey
	}
	return content, digest, err
}

// mergeDownload merges the download of p, which may be nil, into all files of the day that it concerns.
func (r *run) mergeDownload(ctx context.Context, p *partition, d day, download *io.SectionReader, rules mergeRules) error {
	if err := r.correctRelatives(ctx, p, d, download); err != nil {
		return err
	}
	rules.gate = r.gateOf(p)
	rules.corrections = r.correctionsOf(p, p, d)
	return r.rewrite(ctx, p, p, d, download, rules)
}

// rewrite merges the download of p, which may be nil, into the file of holder.
func (r *run) rewrite(ctx context.Context, holder, p *partition, d day, download *io.SectionReader, rules mergeRules) error {
	var spools spools
	defer spools.close()
	own, err := r.openFile(ctx, holder, d, &spools)
	if err != nil {
		return err
	}
	server := input{skips: p.isErased, blame: blameNode}
	var related []input
	if download != nil {
		server.read, err = rowsOf(ctx, download)
		if err != nil {
			return server.blame(err)
		}
		related, err = r.openRelated(ctx, holder, p, d, &spools)
		if err != nil {
			return err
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

// download returns a file with the cluster's readings of a day, and their digest. The file is nil if there are none.
func (r *run) download(ctx context.Context, p *partition, d day, spools *spools) (content *io.SectionReader, digest uint64, err error) {
	if !p.hasPeriodOf(d) {
		return nil, 0, nil
	}
	content, err = spools.fill(func(w io.Writer) error { return r.Feed.WriteDay(ctx, p.Tenant, d, w) })
	if err != nil {
		return nil, 0, err
	}
	digest, err = digestOf(content)
	if err != nil {
		return nil, 0, blameNode(err)
	}
	if digest == 0 {
		return nil, 0, nil
	}
	return content, digest, nil
}

func blameNode(err error) error { return fmt.Errorf("the node has sent an unusable file: %w", err) }

// digestOf returns the digest of a file's readings, as the cluster computes it.
func digestOf(content *io.SectionReader) (digest uint64, err error) {
	file, err := readingfile.NewReader(readingfile.Trusted{ReaderAt: content}, content.Size())
	if err != nil {
		return 0, err
	}
	var one row
	for {
		err := file.Read(&one)
		if err == io.EOF {
			return digest, nil
		}
		if err != nil {
			return 0, err
		}
		source, err := ids.ParseObject(one.Source)
		if err != nil {
			return 0, err
		}
		digest += retraction.PrintOf(one.Series).Digest(source, one.Time, one.Value)
	}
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
	return func(into *row) error {
		if ctx.Err() != nil {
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

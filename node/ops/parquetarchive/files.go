package parquetarchive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"

	"dormouse/persistence/archive"
)

// partSize is the size of the parts in which a larger file is uploaded. A failed request repeats only one part.
const partSize = 8 << 20

// Multipart is implemented by a store that limits the size of one request, such as s3.Store.
type Multipart interface {
	// PutInParts creates or replaces an object at once, but may leave unfinished uploads behind.
	PutInParts(ctx context.Context, name string, content *io.SectionReader, partSize int64) error
	// AbortUploads deletes the unfinished uploads of an object.
	AbortUploads(ctx context.Context, name string) error
}

// listFiles finds out which days of a partition have a file. The listing of some stores lags behind their objects, so a
// file that an earlier run may have written is also looked up by its name. A day whose file is not as the last merge left
// it is due again, so that a lost file is written again while the cluster still has its readings.
func (r *run) listFiles(ctx context.Context, p *partition) error {
	objects, err := r.Store.List(ctx, p.folder())
	if err != nil {
		return err
	}
	p.files = map[day]int64{}
	for _, o := range objects {
		if d, ok := p.dayOfFile(o.Name); ok {
			p.files[d] = max(o.Size, 1) // an empty file is damaged, not absent
		}
	}
	for _, d := range p.daysThatMayHaveFiles() {
		err = r.lookUpFile(ctx, p, d)
		if err != nil {
			return err
		}
	}
	for d, known := range p.Days {
		if known.Size != p.files[d] {
			known.IsDue = true
		}
	}
	return nil
}

// daysThatMayHaveFiles returns the days for which the state knows a file, or a killed run may have written one.
func (p *partition) daysThatMayHaveFiles() (days []day) {
	for _, span := range p.Archived {
		for d := span[0]; d <= span[1]; d++ {
			days = append(days, d)
		}
	}
	for d, known := range p.Days {
		if known.IsDue || known.Size != 0 {
			days = append(days, d)
		}
	}
	return days
}

// noteArchived copies the days that have a file into the stored state.
func (p *partition) noteArchived() {
	p.Archived = nil
	for _, d := range slices.Sorted(maps.Keys(p.files)) {
		last := len(p.Archived) - 1
		if last >= 0 && p.Archived[last][1] == d-1 {
			p.Archived[last][1] = d
		} else {
			p.Archived = append(p.Archived, [2]day{d, d})
		}
	}
}

// lookUpFile asks the store for the file of a day, unless the file is known to exist.
func (r *run) lookUpFile(ctx context.Context, p *partition, d day) error {
	if p.files[d] != 0 {
		return nil
	}
	_, err := r.Store.Get(ctx, p.file(d), 0, 1)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil && !errors.Is(err, archive.ErrArchived):
		return err
	}
	p.files[d] = 1 // the size becomes known when the file is read
	return nil
}

// putFile creates or replaces a file of readings. The state names an upload in parts before that upload begins, so that
// the next run can delete what a killed run has left.
func (r *run) putFile(ctx context.Context, name string, content *io.SectionReader) error {
	if r.Multipart == nil || content.Size() <= partSize {
		return r.Store.Put(ctx, name, func(w io.Writer) error {
			_, err := io.Copy(w, io.NewSectionReader(content, 0, content.Size()))
			return err
		})
	}
	hasLeftovers := r.Uploads[name]
	put(&r.Uploads, name, true)
	err := r.save(ctx)
	if err == nil {
		err = r.Multipart.PutInParts(ctx, name, content, partSize)
	}
	abortErr := r.Multipart.AbortUploads(ctx, name)
	// After a success, a repeated request can have left only an upload without parts. That does not justify a failure
	// of every run whose credentials do not allow aborting uploads.
	if abortErr == nil || err == nil && !hasLeftovers {
		delete(r.Uploads, name)
	}
	return err
}

// abortUploads deletes the unfinished uploads of earlier runs.
func (r *run) abortUploads(ctx context.Context) {
	if r.Multipart == nil { // the archive has been copied to a directory
		r.Uploads = nil
	}
	for _, name := range slices.Sorted(maps.Keys(r.Uploads)) {
		err := r.Multipart.AbortUploads(ctx, name)
		switch {
		case err == nil:
			delete(r.Uploads, name)
		case errors.Is(err, fs.ErrPermission):
			r.fail(fmt.Errorf("%w; they must include s3:ListBucketMultipartUploads and s3:AbortMultipartUpload", err))
		default:
			r.fail(err)
		}
	}
}

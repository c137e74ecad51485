package table

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"
)

// Limits on the unpacked contents of a workbook.
const (
	maxUnpacked = 250_000_000 // bytes of XML that are read, plus the bytes of a shared string each time that it is used
	maxStrings  = 40_000_000  // bytes of the shared strings, with their index
	maxIndex    = 8_000_000   // bytes of a part that lists sheets or other parts
	maxText     = 1_000_000   // bytes of an XML token, and of the texts of a row
	maxSheets   = 1000
	maxStyles   = 100_000
)

// ErrWorkbookTooLarge is wrapped by the errors for a workbook that exceeds a limit.
var ErrWorkbookTooLarge = errors.New("the workbook is too large")

var errDamaged = errors.New("the workbook is damaged or incomplete: save it again as .xlsx or as CSV")

func tooLarge(what string, limit int) error {
	return fmt.Errorf("%w: it has more than the limit of %d %s. Split it into smaller files", ErrWorkbookTooLarge, limit, what)
}

// archive is the ZIP file of a workbook. Its files are called parts.
type archive struct {
	ctx      context.Context
	parts    map[string]*zip.File // by partKey
	unpacked int
}

func openArchive(ctx context.Context, file []byte) (*archive, error) {
	r, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		return nil, errDamaged
	}
	a := &archive{ctx: ctx, parts: map[string]*zip.File{}}
	for _, f := range r.File {
		a.parts[partKey(f.Name)] = f
	}
	return a, nil
}

func partKey(name string) string {
	return path.Clean("/" + strings.ToLower(strings.ReplaceAll(name, `\`, "/")))
}

// charge counts bytes towards maxUnpacked.
func (a *archive) charge(bytes int) error {
	a.unpacked += bytes
	if a.unpacked > maxUnpacked {
		return tooLarge("unpacked bytes", maxUnpacked)
	}
	return nil
}

// walk calls visit for each XML token of a part that has at most limit bytes, until visit returns an error.
func (a *archive) walk(name string, limit int, visit func(token) error) error {
	f := a.parts[partKey(name)]
	if f == nil {
		return errDamaged
	}
	if f.UncompressedSize64 > uint64(limit) { // package zip fails if a file is longer than it claims
		return tooLarge("unpacked bytes", limit)
	}
	content, err := f.Open()
	if err != nil {
		return errDamaged
	}
	defer content.Close()
	tokens := scanner{r: partReader{a, content}, buffer: make([]byte, 64<<10)}
	for depth := 0; ; {
		t, err := tokens.next()
		switch {
		case err == io.EOF && depth == 0:
			return nil
		case err == io.EOF:
			return errDamaged
		case err != nil:
			return err
		case t.kind == startTag:
			depth++
		case t.kind == endTag:
			depth--
		}
		if err := visit(t); err != nil {
			return err
		}
	}
}

// walkElements is like walk, but visits only the start tags.
func (a *archive) walkElements(name string, limit int, visit func(token) error) error {
	return a.walk(name, limit, func(t token) error {
		if t.kind == startTag {
			return visit(t)
		}
		return nil
	})
}

// partReader reads a part within the limits.
type partReader struct {
	*archive
	content io.Reader
}

func (r partReader) Read(b []byte) (int, error) {
	n, err := r.content.Read(b)
	if err != nil && err != io.EOF {
		return 0, errDamaged
	}
	limitErr := r.charge(n)
	if stopped := cmp.Or(limitErr, r.ctx.Err()); stopped != nil {
		return 0, stopped
	}
	return n, err
}

// relationships holds the names of the parts that a part refers to.
type relationships struct {
	byID   map[string]string
	byType map[string]string // by the last segment of the type, which the strict and the transitional format share
}

// relationshipsOf reads the relationships of a part, or those of the whole archive if name is "".
func (a *archive) relationshipsOf(name string) (relationships, error) {
	r := relationships{map[string]string{}, map[string]string{}}
	folder, file := path.Split(name)
	return r, a.walkElements(folder+"_rels/"+file+".rels", maxIndex, func(e token) error {
		target := e.attribute("Target")
		if !path.IsAbs(target) {
			target = folder + target
		}
		if f := a.parts[partKey(target)]; f != nil {
			r.byID[e.attribute("Id")], r.byType[path.Base(e.attribute("Type"))] = f.Name, f.Name
		}
		return a.charge(len(target))
	})
}

func isTrue(value string) bool { return value == "1" || value == "true" }

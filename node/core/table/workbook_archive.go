package table

import (
	"archive/zip"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"

	"golang.org/x/net/html/charset"
)

// Limits on the unpacked contents of a workbook.
const (
	maxUnpacked = 250_000_000 // bytes of XML that are read, plus the bytes of a shared string each time that it is used
	maxStrings  = 40_000_000  // bytes of the shared strings, with their index
	maxIndex    = 8_000_000   // bytes of a part that lists sheets or other parts
	maxText     = 1_000_000   // bytes of an XML token, and of the texts of a row
	maxSheets   = 1000
	maxStyles   = 100_000

	// A small file may unpack to less than maxUnpacked, so that it cannot occupy the node for long. Workbooks from
	// spreadsheet programs expand far less than this.
	maxExpansion  = 100
	smallUnpacked = 25_000_000 // bytes that are allowed whatever the size of the file
)

// ErrWorkbookTooLarge is wrapped by the errors for a workbook that exceeds a limit.
var ErrWorkbookTooLarge = errors.New("the workbook is too large")

var errDamaged = errors.New("the workbook is damaged or incomplete: save it again as .xlsx or as CSV")

// The remedies for a workbook that exceeds a limit.
const (
	splitFile   = "Split it into smaller files"
	shortenText = "Shorten or delete the longest texts"
	copyValues  = "Copy only the values that you need into a new workbook, or save the sheet as CSV"
)

func tooLarge(what string, limit int, remedy string) error {
	return fmt.Errorf("%w: it has more than the limit of %d %s. %s", ErrWorkbookTooLarge, limit, what, remedy)
}

// archive is the ZIP file of a workbook. Its files are called parts.
type archive struct {
	ctx      context.Context
	parts    map[string]*zip.File // by partKey
	unpacked int
	shared   int // the part of unpacked that stands for uses of shared strings
	limit    int // of unpacked
}

func openArchive(ctx context.Context, file io.ReaderAt, size int64, limit int) (*archive, error) {
	r, err := zip.NewReader(file, size)
	if err != nil {
		return nil, errDamaged
	}
	a := &archive{ctx: ctx, parts: map[string]*zip.File{}}
	a.limit = int(min(int64(limit), max(smallUnpacked, maxExpansion*size)))
	for _, f := range r.File {
		a.parts[partKey(f.Name)] = f
	}
	return a, nil
}

func partKey(name string) string {
	return path.Clean("/" + strings.ToLower(strings.ReplaceAll(name, `\`, "/")))
}

// charge counts bytes towards the limit of the archive.
func (a *archive) charge(bytes int) error {
	a.unpacked += bytes
	switch {
	case a.unpacked <= a.limit:
		return nil
	case a.shared > a.unpacked/2:
		return tooLarge("bytes for a file of its size, because a text counts once for each cell that repeats it", a.limit, shortenText)
	}
	return tooLarge("unpacked bytes", a.limit, copyValues)
}

// walk calls visit for each XML token of a part that has at most limit bytes, until visit returns an error.
func (a *archive) walk(name string, limit int, visit func(xml.Token) error) error {
	f := a.parts[partKey(name)]
	if f == nil {
		return errDamaged
	}
	limit = min(limit, a.limit)
	if f.UncompressedSize64 > uint64(limit) { // package zip fails if a file is longer than it claims
		return tooLarge(fmt.Sprintf("unpacked bytes in its part %.60q", f.Name), limit, copyValues)
	}
	content, err := f.Open()
	if err != nil {
		return errDamaged
	}
	defer content.Close()
	source := &partReader{archive: a, content: content}
	tokens := xml.NewDecoder(source)
	tokens.CharsetReader = charset.NewReaderLabel
	for depth := 0; ; {
		source.inToken = 0
		t, err := tokens.RawToken() // unlike Token, it keeps no stack, which deep nesting would inflate
		switch {
		case source.stopped != nil:
			return source.stopped
		case err == io.EOF && depth == 0:
			return nil
		case err != nil:
			return errDamaged
		}
		switch t.(type) {
		case xml.StartElement:
			depth++
		case xml.EndElement:
			depth--
		}
		if err := visit(t); err != nil {
			return err
		}
	}
}

// walkElements is like walk, but visits only the start tags.
func (a *archive) walkElements(name string, limit int, visit func(xml.StartElement) error) error {
	return a.walk(name, limit, func(t xml.Token) error {
		if e, isStart := t.(xml.StartElement); isStart {
			return visit(e)
		}
		return nil
	})
}

// attribute returns the value of an element's attribute in any namespace, or "".
func attribute(e xml.StartElement, name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name && a.Name.Space != "xmlns" {
			return a.Value
		}
	}
	return ""
}

// partReader reads a part within the limits.
type partReader struct {
	*archive
	content io.Reader
	inToken int   // bytes that were read for the current XML token
	stopped error // the limit that was exceeded, or the end of the context
}

func (r *partReader) Read(b []byte) (int, error) {
	n, err := r.content.Read(b)
	r.inToken += n
	r.stopped = cmp.Or(r.charge(n), r.ctx.Err())
	if r.inToken > maxText {
		r.stopped = tooLarge("unpacked bytes in one element", maxText, shortenText)
	}
	return n, cmp.Or(r.stopped, err)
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
	return r, a.walkElements(folder+"_rels/"+file+".rels", maxIndex, func(e xml.StartElement) error {
		target := attribute(e, "Target")
		if !path.IsAbs(target) {
			target = folder + target
		}
		if f := a.parts[partKey(target)]; f != nil {
			r.byID[attribute(e, "Id")], r.byType[path.Base(attribute(e, "Type"))] = f.Name, f.Name
		}
		return a.charge(len(target))
	})
}

func isTrue(value string) bool { return value == "1" || value == "true" }

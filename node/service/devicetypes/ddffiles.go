package devicetypes

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"dormouse/codec/model"
)

// MaxDDFBytes is the maximum total size of the unpacked files in a DDFCollection, and also the maximum size
// of a ZIP file.
const MaxDDFBytes = 64 << 20

var errNone = errors.New("it contains no .xml file")

// DDFFile is a collected file that may contain object definitions. If the file is larger than
// model.MaxDDFBytes, Text is truncated to one byte more than that limit, so that the parser rejects it.
type DDFFile struct {
	Name string
	Text []byte
}

// DDFCollection accumulates up to MaxFiles object definition files. Its errors are written for users, and
// refer to the folder or ZIP file being added as "it".
type DDFCollection struct {
	MaxFiles int
	Files    []DDFFile
	bytes    int
}

// IsWantedDDF reports whether a file should be collected, because it ends in .xml and is not hidden. name
// is the file's slash-separated path within its folder or ZIP file.
func IsWantedDDF(name string) bool {
	return strings.EqualFold(path.Ext(name), ".xml") && !slices.ContainsFunc(strings.Split(name, "/"), isHidden)
}

func isHidden(name string) bool {
	return strings.HasPrefix(name, ".") && name != "." && name != ".." || name == "__MACOSX"
}

// IsZIP reports whether text starts with the signature of a ZIP file, including that of an empty ZIP
// file.
func IsZIP(text []byte) bool {
	return bytes.HasPrefix(text, []byte("PK\x03\x04")) || bytes.HasPrefix(text, []byte("PK\x05\x06"))
}

// Add adds a file to the collection. If text is a ZIP file, Add unpacks it and adds the XML files that
// it contains.
func (c *DDFCollection) Add(name string, text []byte) error {
	switch {
	case !IsZIP(text):
		return c.read(name, func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(text)), nil })
	case len(text) > MaxDDFBytes:
		return fmt.Errorf("the ZIP file is larger than %d MiB", MaxDDFBytes>>20)
	}
	archive, err := zip.NewReader(bytes.NewReader(text), int64(len(text)))
	if err != nil {
		return errors.New("the ZIP file is damaged or truncated")
	}
	slices.SortStableFunc(archive.File, func(a, b *zip.File) int { return strings.Compare(a.Name, b.Name) })
	before := len(c.Files)
	for _, f := range archive.File {
		// Windows PowerShell writes backslashes, and Explorer writes names in a code page.
		inner := strings.ToValidUTF8(strings.ReplaceAll(f.Name, `\`, "/"), "?")
		const encrypted = 1 // bit 0 of the ZIP entry's flags
		switch {
		case !IsWantedDDF(inner) || !f.Mode().IsRegular():
		case f.Flags&encrypted != 0:
			return errors.New("the ZIP file is password-protected; unpack it and add the folder")
		case f.Method != zip.Store && f.Method != zip.Deflate:
			return errors.New("the ZIP file uses a compression method other than Deflate; unpack it and add the folder")
		default:
			if err := c.read(name+"/"+inner, f.Open); err != nil {
				return err
			}
		}
	}
	if len(c.Files) == before {
		return errNone
	}
	return nil
}

// AddFolder adds all XML files below a folder to the collection. It follows symbolic links to files,
// but not symbolic links to folders.
func (c *DDFCollection) AddFolder(folder string) error {
	before := len(c.Files)
	err := filepath.WalkDir(folder+string(filepath.Separator), func(name string, entry fs.DirEntry, err error) error {
		inner, _ := filepath.Rel(folder, name)
		switch {
		case inner != "." && entry.IsDir() && isHidden(entry.Name()):
			return fs.SkipDir
		case err != nil || entry.IsDir() || !IsWantedDDF(entry.Name()):
			return err
		}
		if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() {
			return err
		}
		return c.read(name, func() (io.ReadCloser, error) { return os.Open(name) })
	})
	if err == nil && len(c.Files) == before {
		return errNone
	}
	return err
}

// read opens one file and appends it to the collection. It fails if the collection would exceed
// MaxFiles or MaxDDFBytes.
func (c *DDFCollection) read(name string, open func() (io.ReadCloser, error)) error {
	if len(c.Files) == c.MaxFiles {
		return fmt.Errorf("there are more than %d files; add them in smaller batches", c.MaxFiles)
	}
	var text []byte
	r, err := open()
	if err == nil {
		defer r.Close()
		text, err = io.ReadAll(io.LimitReader(r, model.MaxDDFBytes+1))
	}
	if err != nil {
		return fmt.Errorf("%q cannot be read: %w", name, err)
	}
	c.bytes += len(text)
	if c.bytes > MaxDDFBytes {
		return fmt.Errorf("the files are larger than %d MiB in total; add them in smaller batches", MaxDDFBytes>>20)
	}
	c.Files = append(c.Files, DDFFile{name, text})
	return nil
}

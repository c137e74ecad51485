// Package ddffiles collects the files of object definitions (DDF) from folders and ZIP files.
//
// It takes each file that ends in .xml, at any depth, and leaves out what is hidden or a by-product of
// macOS. It does not parse them, and writes nothing to disk.
package ddffiles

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

// MaxBytes bounds the files of a Collection together, unpacked, and also a ZIP file.
const MaxBytes = 64 << 20

var errNone = errors.New("it has no file that ends in .xml")

// File is one that may hold definitions. If it is too large for that, Text ends one byte behind
// model.MaxDDFBytes, so the parser refuses it.
type File struct {
	Name string
	Text []byte
}

// Collection gathers files. Its errors are sentences about the folder or the ZIP file.
type Collection struct {
	MaxFiles int
	Files    []File
	bytes    int
}

// IsWanted reports that a file of a folder counts. name is its path there, with slashes.
func IsWanted(name string) bool {
	return strings.EqualFold(path.Ext(name), ".xml") && !slices.ContainsFunc(strings.Split(name, "/"), isHidden)
}

func isHidden(name string) bool {
	return strings.HasPrefix(name, ".") && name != "." && name != ".." || name == "__MACOSX"
}

// IsZIP reports that text begins as a ZIP file does, even an empty one.
func IsZIP(text []byte) bool {
	return bytes.HasPrefix(text, []byte("PK\x03\x04")) || bytes.HasPrefix(text, []byte("PK\x05\x06"))
}

// Add adds a file, or the files in it if it is a ZIP file.
func (c *Collection) Add(name string, text []byte) error {
	switch {
	case !IsZIP(text):
		return c.read(name, func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(text)), nil })
	case len(text) > MaxBytes:
		return fmt.Errorf("it has more than %d MiB", MaxBytes>>20)
	}
	archive, err := zip.NewReader(bytes.NewReader(text), int64(len(text)))
	if err != nil {
		return errors.New("the ZIP file is damaged or cut off")
	}
	slices.SortStableFunc(archive.File, func(a, b *zip.File) int { return strings.Compare(a.Name, b.Name) })
	before := len(c.Files)
	for _, f := range archive.File {
		// Windows PowerShell writes backslashes, and Explorer writes names in a code page.
		inner := strings.ToValidUTF8(strings.ReplaceAll(f.Name, `\`, "/"), "?")
		const encrypted = 1 // a bit of the flags
		switch {
		case !IsWanted(inner) || !f.Mode().IsRegular():
		case f.Flags&encrypted != 0:
			return errors.New("the ZIP file has a password: unpack it, and add the folder")
		case f.Method != zip.Store && f.Method != zip.Deflate:
			return errors.New("the ZIP file is not compressed with Deflate: unpack it, and add the folder")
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

// AddFolder adds the files below a folder. It follows links to files, but not those to folders.
func (c *Collection) AddFolder(folder string) error {
	before := len(c.Files)
	err := filepath.WalkDir(folder+string(filepath.Separator), func(name string, entry fs.DirEntry, err error) error {
		inner, _ := filepath.Rel(folder, name)
		switch {
		case inner != "." && entry.IsDir() && isHidden(entry.Name()):
			return fs.SkipDir
		case err != nil || entry.IsDir() || !IsWanted(entry.Name()):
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

func (c *Collection) read(name string, open func() (io.ReadCloser, error)) error {
	if len(c.Files) == c.MaxFiles {
		return fmt.Errorf("there are more than %d files: add them in parts", c.MaxFiles)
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
	if c.bytes += len(text); c.bytes > MaxBytes {
		return fmt.Errorf("the files have more than %d MiB together: add them in parts", MaxBytes>>20)
	}
	c.Files = append(c.Files, File{name, text})
	return nil
}

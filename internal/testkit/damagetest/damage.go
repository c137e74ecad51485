// Package damagetest damages a random file of a store that a test has created.
package damagetest

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
)

// Files holds the contents of a store's files by their paths.
type Files map[string][]byte

// patterns has the kinds of files. Tables are chosen most often, because most bytes are in them.
var patterns = []string{"*.sst", "*.sst", "*.sst", "*.log", "MANIFEST-*", "[MOSW][EPRYC]*", "marker.*"}

// Read returns the files of the store in a directory. It leaves out those that a running node deletes meanwhile.
func Read(dir string) Files {
	files := Files{}
	for _, pattern := range slices.Compact(slices.Clone(patterns)) {
		paths, _ := filepath.Glob(filepath.Join(dir, pattern)) // the patterns are valid
		for _, path := range paths {
			content, err := os.ReadFile(path)
			if err == nil {
				files[path] = content
			}
		}
	}
	return files
}

// Damage flips a bit of a file, zeroes a block, truncates or deletes it, or puts back its older content. It returns
// what it has done.
func Damage(r *rand.Rand, dir string, older Files) (string, error) {
	for {
		pattern := patterns[r.IntN(len(patterns))]
		paths, _ := filepath.Glob(filepath.Join(dir, pattern))
		if len(paths) == 0 {
			continue
		}
		path := paths[r.IntN(len(paths))]
		if pattern == "*.log" || pattern == "MANIFEST-*" { // the earlier ones may not be in use
			path = slices.Max(paths)
		}
		content, err := os.ReadFile(path)
		if err != nil {
			continue
		}
		what, err := damageFile(r, path, content, older[path])
		if what != "" {
			return filepath.Base(path) + ": " + what, err
		}
	}
}

// damageFile returns "" if the chosen damage would change nothing.
func damageFile(r *rand.Rand, path string, content, older []byte) (string, error) {
	const block = 4096
	at := r.IntN(max(len(content), 1))
	switch kind := r.IntN(5); {
	case kind == 0:
		return "deleted", os.RemoveAll(path)
	case len(content) == 0:
		return "", nil
	case kind == 1:
		return fmt.Sprint("flipped a bit at ", at), Overwrite(path, at, []byte{content[at] ^ 1<<r.IntN(8)})
	case kind == 2:
		at -= at % block
		return fmt.Sprint("zeroed the block at ", at), Overwrite(path, at, make([]byte, min(block, len(content)-at)))
	case kind == 3:
		return fmt.Sprint("truncated to ", at), os.Truncate(path, int64(at))
	case older == nil || bytes.Equal(older, content):
		return "", nil
	}
	return "replaced by an older copy", os.WriteFile(path, older, 0o600)
}

// Overwrite changes some bytes of a file in place.
func Overwrite(path string, at int, b []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(b, int64(at))
	return errors.Join(err, f.Close())
}

// InTables overwrites the beginning of a text in each table that has it uncompressed. It fails if none has.
func InTables(dir, text string, with []byte) error {
	err := fmt.Errorf("no table in %s has the text %q", dir, text)
	for path, content := range Read(dir) {
		if at := bytes.Index(content, []byte(text)); at >= 0 && filepath.Ext(path) == ".sst" {
			err = Overwrite(path, at, with)
		}
	}
	return err
}

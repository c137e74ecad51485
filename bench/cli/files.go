package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"dormouse/bench/scenario/results"
)

// readFile puts the name of the file before an error of read.
func readFile[T any](name string, read func(io.Reader) (T, error)) (v T, err error) {
	file, err := os.Open(name)
	if err != nil {
		return v, err
	}
	defer file.Close()
	if v, err = read(file); err != nil {
		err = fmt.Errorf("%s: %w", name, err)
	}
	return v, err
}

// checkOutputs finds out before a long run that its files can be written, and that
// none replaces an input or another output. It leaves no trace.
func checkOutputs(inputs []string, outputs ...string) error {
	var taken []os.FileInfo
	for _, name := range inputs {
		info, _ := os.Stat(name) // nil is the same as no file
		taken = append(taken, info)
	}
	for _, name := range outputs {
		if name == "" {
			continue
		}
		_, missing := os.Lstat(name)
		file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o666)
		if err != nil {
			return err
		}
		defer file.Close()
		if missing != nil {
			defer os.Remove(name)
		}
		info, _ := file.Stat()
		if slices.ContainsFunc(taken, func(other os.FileInfo) bool { return os.SameFile(info, other) }) {
			return fmt.Errorf("the file %s is specified twice and would be overwritten: use a different name for each file", name)
		}
		taken = append(taken, info)
	}
	return nil
}

// writeFile does nothing if the name is empty.
func writeFile(name string, write func(io.Writer) error) error {
	if name == "" {
		return nil
	}
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	return errors.Join(write(file), file.Close())
}

func writeHTML(name string, reports ...*results.Report) error {
	return writeFile(name, func(w io.Writer) error { return results.WriteHTML(w, reports...) })
}

// baseName is the name of a file without its directory and extension.
func baseName(file string) string { return strings.TrimSuffix(filepath.Base(file), filepath.Ext(file)) }

package cli

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"dormouse/internal/util/causes"
	"dormouse/internal/util/localpath"
	"dormouse/node/core/table"
)

// The imports of devices and of readings print only the first rows of each cause. They write the full list to a file.

const hintOfProblemsFlag = "To get a list of all these rows, repeat the command with --problems FILE."

func declareProblemsFlag(f *flagSet, path *string) {
	f.StringVar(path, "problems", "", "list each row that has a problem, with the cause, in this CSV `FILE`")
}

// createProblemsFile opens the file that --problems names, which must not be the input. Without that flag, what is written
// is discarded.
func createProblemsFile(path, input string) (io.WriteCloser, error) {
	if path == "-" {
		return nil, wrong("--problems needs the name of a file")
	}
	path = cmp.Or(path, os.DevNull)
	err := localpath.Check(path)
	if err != nil {
		return nil, err
	}
	existing, _ := os.Stat(path) // SameFile is false if either file is missing
	imported, _ := os.Stat(input)
	if os.SameFile(existing, imported) && existing.Mode().IsRegular() {
		return nil, wrong("--problems would overwrite the input file %s", input)
	}
	file, err := os.Create(path)
	if err != nil {
		return nil, fmt.Errorf("cannot write the list of problems: %w", err)
	}
	return file, nil
}

// failedLines collects the lines of a file of devices that could not be processed.
type failedLines struct {
	count  int
	causes causes.Tally[string]
	list   table.Writer
}

func newFailedLines(list io.Writer) *failedLines {
	f := &failedLines{list: table.Download(list)}
	// The header fits into the buffer.
	_ = f.list.Row(table.Text("line"), table.Text("endpoint"), table.Text("result"), table.Text("column"), table.Text("reason"))
	return f
}

func (f *failedLines) add(line int, endpoint, result, column, reason string) error {
	f.count++
	cause := fmt.Sprintf("%s: %s %s", result, column, reason)
	f.causes.Add(line, cause, fmt.Sprintf("line %d: %s %s", line, orNone(shown(endpoint)), cause))
	return f.list.Row(table.Number(strconv.Itoa(line)), table.Text(endpoint), table.Text(result), table.Text(column), table.Text(reason))
}

// print prints the first lines of each cause, and reports whether it has left out any.
func (f *failedLines) print(w io.Writer) (isShortened bool) {
	printed := 0
	for _, g := range f.causes.Groups() {
		fmt.Fprintln(w, strings.Join(g.First, "\n"))
		if g.Count > len(g.First) {
			fmt.Fprintf(w, "  In all, %d lines have this cause.\n", g.Count)
		}
		printed += len(g.First)
	}
	return printed < f.count
}

package cli

import (
	"io"
	"os"

	"golang.org/x/term"

	"dormouse/codec/jsontext"
)

// escaper is a writer that escapes control characters, so that text from devices and other users cannot
// control the terminal. Each Write must contain only complete UTF-8 characters.
type escaper struct{ to io.Writer }

func (e escaper) Write(b []byte) (int, error) {
	if _, err := io.WriteString(e.to, jsontext.EscapeControls(string(b))); err != nil {
		return 0, err
	}
	return len(b), nil
}

// fileOutput returns standard output without escaping, for binary data, and reports whether it is a
// terminal.
func (s System) fileOutput() (out io.Writer, terminal bool) {
	out = s.Out
	if e, is := out.(escaper); is {
		out = e.to
	}
	f, is := out.(*os.File)
	return out, is && term.IsTerminal(int(f.Fd()))
}

// tableOutput returns the writer for a CSV file, which escapes control characters only on a terminal.
func (s System) tableOutput() io.Writer {
	out, isTerminal := s.fileOutput()
	if isTerminal {
		return s.Out
	}
	return out
}

package cli

import (
	"io"
	"os"

	"golang.org/x/term"

	"dormouse/codec/jsontext"
)

// escaper writes text so that nothing in it steers a terminal. Names and values come from
// devices and from other users. Each Write has whole characters.
type escaper struct{ to io.Writer }

func (e escaper) Write(b []byte) (int, error) {
	if _, err := io.WriteString(e.to, jsontext.EscapeControls(string(b))); err != nil {
		return 0, err
	}
	return len(b), nil
}

// fileOutput is Out for the exact bytes of a file, and whether it is a terminal.
func (s System) fileOutput() (out io.Writer, terminal bool) {
	out = s.Out
	if e, is := out.(escaper); is {
		out = e.to
	}
	f, is := out.(*os.File)
	return out, is && term.IsTerminal(int(f.Fd()))
}

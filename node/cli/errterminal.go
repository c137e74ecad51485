package cli

import (
	"os"

	"golang.org/x/term"
)

// IsErrTerminal reports whether standard error is a terminal, as opposed to a log.
func (s System) IsErrTerminal() bool {
	file, isFile := s.Err.(*os.File)
	return isFile && term.IsTerminal(int(file.Fd()))
}

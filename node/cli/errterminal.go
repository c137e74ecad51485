package cli

// IsErrTerminal reports whether standard error is a terminal, as opposed to a log.
func (s System) IsErrTerminal() bool {
	_, isTerminal := System{Out: s.Err}.fileOutput()
	return isTerminal
}

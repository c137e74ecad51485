package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"
)

// maxSecret limits the length of a password or key, in bytes.
const maxSecret = 16 << 10

// terminal returns the file descriptor of standard input, and whether that is a terminal.
func (s System) terminal() (fd int, ok bool) {
	file, ok := s.In.(*os.File)
	if !ok {
		return 0, false
	}
	return int(file.Fd()), term.IsTerminal(int(file.Fd()))
}

// secret reads one line of standard input, or "" at the end of the input. A terminal shows the prompt,
// and hides what is typed.
func (s System) secret(prompt string) (string, error) {
	var line []byte
	var err error
	if fd, ok := s.terminal(); ok {
		fmt.Fprintf(s.Err, "%s: ", prompt)
		line, err = term.ReadPassword(fd)
		fmt.Fprintln(s.Err)
	} else {
		line, err = readLine(s.In)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return "", fmt.Errorf("reading the standard input: %w", err)
	}
	return strings.TrimPrefix(strings.TrimSuffix(string(line), "\r"), "\ufeff"), nil
}

// readLine reads byte by byte, so that the next line stays in r for the next secret.
func readLine(r io.Reader) (line []byte, err error) {
	var b [1]byte
	for len(line) <= maxSecret {
		if _, err := io.ReadFull(r, b[:]); err != nil || b[0] == '\n' {
			return line, err
		}
		line = append(line, b[0])
	}
	return nil, fmt.Errorf("the line has more than %d bytes", maxSecret)
}

// wholeSecret reads all of standard input, or one hidden line from a terminal.
func (s System) wholeSecret(prompt string) ([]byte, error) {
	if _, isTerminal := s.terminal(); !isTerminal {
		return io.ReadAll(io.LimitReader(s.In, maxSecret))
	}
	line, err := s.secret(prompt)
	return []byte(line), err
}

// newPassword reads a password. A person types it twice, because a typo cannot be seen.
func (s System) newPassword() (string, error) {
	password, err := s.secret("New password")
	if err != nil {
		return "", err
	}
	if password == "" {
		return "", wrong("the password is read from the standard input, or made by --generate")
	}
	if _, isTerminal := s.terminal(); !isTerminal {
		return password, nil
	}
	again, err := s.secret("New password, again")
	if err == nil && again != password {
		err = errors.New("the two passwords differ")
	}
	return password, err
}

package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"golang.org/x/term"

	"dormouse/codec/textfile"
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

// secret reads one line of standard input, and returns "" at the end of the input. At a terminal, it
// shows the prompt and does not echo the typed characters.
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
	if err == nil || errors.Is(err, io.EOF) {
		line, err = textfile.Decode(bytes.TrimSuffix(line, []byte("\r")))
	}
	if err != nil {
		return "", fmt.Errorf("cannot read the password or key from standard input: %w", err)
	}
	return string(line), nil
}

// readLine reads one line of at most maxSecret bytes from r. It reads byte by byte, so that the
// following line remains in r for the next secret.
func readLine(r io.Reader) (line []byte, err error) {
	var b [1]byte
	for len(line) <= maxSecret {
		if _, err := io.ReadFull(r, b[:]); err != nil || b[0] == '\n' {
			return line, err
		}
		line = append(line, b[0])
	}
	return nil, fmt.Errorf("the password or key is longer than the limit of %d bytes", maxSecret)
}

// wholeSecret reads a secret that may span several lines: all of standard input, up to maxSecret bytes.
// At a terminal, it prompts for a single line without echo.
func (s System) wholeSecret(prompt string) ([]byte, error) {
	if _, isTerminal := s.terminal(); !isTerminal {
		text, err := io.ReadAll(io.LimitReader(s.In, maxSecret))
		if err != nil {
			return nil, err
		}
		return textfile.Decode(text)
	}
	line, err := s.secret(prompt)
	return []byte(line), err
}

// newPassword reads a new password from standard input. At a terminal, it prompts twice, because the
// user cannot see a typing mistake.
func (s System) newPassword() (string, error) {
	password, err := s.secret("New password")
	if err != nil {
		return "", err
	}
	if password == "" {
		return "", wrong("no password was entered: pass the password on standard input, or use --generate")
	}
	if _, isTerminal := s.terminal(); !isTerminal {
		return password, nil
	}
	again, err := s.secret("Repeat the new password")
	if err == nil && again != password {
		err = errors.New("the two passwords do not match")
	}
	return password, err
}

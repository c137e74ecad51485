package cli

import (
	"bytes"
	"io"

	"dormouse/internal/util/usertext"
)

// readSecretFile returns the content of a file as UTF-8 without a byte order mark, whichever encoding a
// Windows editor has saved it in. If file is "-", it reads standard input, or prompts for the secret at
// a terminal.
func (inv *invocation) readSecretFile(file, prompt string) (text []byte, err error) {
	if file == "-" {
		text, err = inv.wholeSecret(prompt)
	} else {
		text, err = inv.read(file)
	}
	text, _ = io.ReadAll(usertext.Decode(bytes.NewReader(text))) // reading from memory cannot fail
	return bytes.TrimPrefix(text, []byte("\ufeff")), err
}

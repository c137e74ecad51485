package cli

import (
	"fmt"

	"dormouse/codec/textfile"
)

// readSecretFile returns the content of a file as UTF-8 without a byte order mark, whichever encoding a
// Windows editor has saved it in. If file is "-", it reads standard input, or prompts for the secret at
// a terminal.
func (inv *invocation) readSecretFile(file, prompt string) (text []byte, err error) {
	if file == "-" {
		return inv.wholeSecret(prompt)
	}
	text, err = inv.read(file)
	if err != nil {
		return nil, err
	}
	text, err = textfile.Decode(text)
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", shown(file), err)
	}
	return text, nil
}

package cli

import (
	"bytes"
	"io"

	"dormouse/codec/provision"
)

// readSecretFile returns the text of a file as UTF-8 without a byte order mark, however Windows has
// saved it. For a dash it reads standard input, or asks at a terminal.
func (inv *invocation) readSecretFile(file, prompt string) (text []byte, err error) {
	if file == "-" {
		text, err = inv.wholeSecret(prompt)
	} else {
		text, err = inv.read(file)
	}
	text, _ = io.ReadAll(provision.Decode(bytes.NewReader(text))) // bytes in memory can be read
	return bytes.TrimPrefix(text, []byte("\ufeff")), err
}

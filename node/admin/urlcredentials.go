package admin

import (
	"bytes"
	"encoding/hex"
	"io"
	"strings"

	"dormouse/actors/changelog"
	"dormouse/codec/trace"
	"dormouse/node/api/access"
	"dormouse/node/core/table"
)

// seesURLCredentials reports whether a caller gets the passwords and tokens in URLs, such as the address of a firmware
// image. Whoever may send commands or write objects back, like a device's agent, needs the real URL.
func seesURLCredentials(by *access.Principal) bool {
	return by.Permissions&(access.OperationCreate|access.InventoryWrite|access.PlatformAdmin) != 0
}

// withoutURLCredentials redacts the URLs in a JSON or CSV response, unless the caller may see their credentials.
func withoutURLCredentials(a answer, by *access.Principal) answer {
	switch {
	case a.body == nil || seesURLCredentials(by):
	case a.form == "":
		a.body = []byte(changelog.BlankURLs(string(a.body)))
	case strings.HasPrefix(a.form, mediaCSV):
		var redacted bytes.Buffer
		_, _ = csvFor(by, &redacted, ',').Write(a.body) // writing to memory cannot fail
		a.body = redacted.Bytes()
	}
	return a
}

// redactURLsInBytes redacts, in place, the URLs in the hexadecimal form of recorded messages.
func redactURLsInBytes(messages []trace.Shown) {
	for _, m := range messages {
		for i, part := range m.Parts {
			raw, _ := hex.DecodeString(part.Hex) // the server has encoded it
			m.Parts[i].Hex = hex.EncodeToString([]byte(changelog.BlankURLs(string(raw))))
		}
	}
}

// tableFor returns a writer that redacts the URLs in the cells of t, unless the caller may see their credentials.
func tableFor(by *access.Principal, t table.Writer) table.Writer {
	if seesURLCredentials(by) {
		return t
	}
	return table.MapTexts(t, changelog.BlankURLs)
}

// csvFor is like tableFor for a CSV file that is already encoded. Its last row must end with a line break.
func csvFor(by *access.Principal, to io.Writer, separator byte) io.Writer {
	if seesURLCredentials(by) {
		return to
	}
	return &csvRedactor{to: to, separator: separator}
}

// csvRedactor redacts each cell separately, because a URL would otherwise seem to continue in the next cell.
type csvRedactor struct {
	to        io.Writer
	separator byte
	cell      []byte // the part of the current cell that has not been passed on
	isQuoted  bool
}

func (c *csvRedactor) Write(p []byte) (int, error) {
	out := make([]byte, 0, len(p))
	for _, b := range p {
		c.cell = append(c.cell, b)
		if b == '"' {
			c.isQuoted = !c.isQuoted
		}
		if !c.isQuoted && (b == c.separator || b == '\n') {
			out = append(out, changelog.BlankURLs(string(c.cell[:len(c.cell)-1]))...)
			out = append(out, b)
			c.cell = c.cell[:0]
		}
	}
	_, err := c.to.Write(out)
	if err != nil {
		return 0, err
	}
	return len(p), nil
}

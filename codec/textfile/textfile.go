// Package textfile converts the bytes of a file that a user has saved into UTF-8 text. It never guesses an encoding,
// because the same byte means a different letter in each legacy code page.
package textfile

import (
	"bytes"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// Error rejects a file that is not text in the expected encoding.
type Error struct {
	Line     int    // the first line that cannot be read, from 1
	Encoding string // the encoding in which the file was read
}

func (e *Error) Error() string {
	return fmt.Sprintf("line %d is not valid %s: save the file as UTF-8", e.Line, e.Encoding)
}

// marks are the byte order marks. Those of UTF-32 come first, because one of them begins like a mark of UTF-16.
var marks = []struct {
	bytes, name string
	encoding    encoding.Encoding
}{
	{"\xff\xfe\x00\x00", "UTF-32", utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM)},
	{"\x00\x00\xfe\xff", "UTF-32", utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM)},
	{"\xff\xfe", "UTF-16", unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)},
	{"\xfe\xff", "UTF-16", unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)},
	{"\xef\xbb\xbf", "UTF-8", unicode.UTF8},
}

// Decode is [DecodeAs] for a file whose encoding nobody has named.
func Decode(file []byte) ([]byte, error) { return DecodeAs(file, "") }

// DecodeAs returns the text of a file in UTF-8, without a byte order mark, and with LF or CR LF at the ends of its
// lines. The result may share memory with file.
//
// A byte order mark decides the encoding. Without one, the file has the named encoding, which is a label of the WHATWG
// Encoding Standard such as windows-1250, or UTF-8 if name is empty. A file with invalid bytes is rejected with an
// [*Error]. So is a file with NUL in its first line, which is what UTF-16 looks like without its mark.
func DecodeAs(file []byte, name string) ([]byte, error) {
	from, name, err := encodingOf(file, strings.TrimSpace(name))
	if err != nil {
		return nil, err
	}
	isConverted := from != unicode.UTF8
	if isConverted {
		file, err = from.NewDecoder().Bytes(file)
		if err != nil {
			return nil, fmt.Errorf("the file cannot be converted from %s to UTF-8: %w", name, err)
		}
	}
	text := withLineFeeds(bytes.TrimLeft(file, "\ufeff"))
	invalid := firstInvalidLine(text, 1, isConverted)
	if invalid > 0 {
		return nil, &Error{Line: invalid, Encoding: name}
	}
	return text, nil
}

// firstInvalidLine returns the number of the first line that is not valid text, or 0. The text begins with line number.
func firstInvalidLine(text []byte, number int, isConverted bool) int {
	for line := range bytes.Lines(text) {
		isReplaced := isConverted && bytes.Contains(line, []byte("\ufffd")) // this is how decoders report invalid bytes
		if isReplaced || !utf8.Valid(line) || number == 1 && bytes.IndexByte(line, 0) >= 0 {
			return number
		}
		number++
	}
	return 0
}

// TrimMark removes the byte order mark from a text that another program has decoded, such as the content of a file
// that a client has put into a JSON string.
func TrimMark(text string) string { return strings.TrimPrefix(text, "\ufeff") }

// encodingOf returns the encoding of a file, and its name for messages.
func encodingOf(file []byte, name string) (encoding.Encoding, string, error) {
	for _, mark := range marks {
		if bytes.HasPrefix(file, []byte(mark.bytes)) {
			return mark.encoding, mark.name, nil
		}
	}
	if name == "" {
		return unicode.UTF8, "UTF-8", nil
	}
	named, err := htmlindex.Get(name)
	if err != nil {
		return nil, "", fmt.Errorf("the encoding %.40q is unknown: use a name such as windows-1250, or save the file as UTF-8", name)
	}
	return named, name, nil
}

// withLineFeeds converts the line endings of a text whose first line ends with CR alone, which is what Excel writes
// for "CSV (Macintosh)". It returns any other text unchanged.
func withLineFeeds(text []byte) []byte {
	if !hasBareReturns(text) {
		return text
	}
	return replaceReturns(text)
}

// hasBareReturns reports whether the first line of a text ends with CR alone.
func hasBareReturns(text []byte) bool {
	end := bytes.IndexAny(text, "\r\n")
	return end >= 0 && !bytes.HasPrefix(bytes.TrimLeft(text[end:], "\r"), []byte("\n"))
}

func replaceReturns(text []byte) []byte {
	return bytes.ReplaceAll(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), []byte("\r"), []byte("\n"))
}

package provision

import (
	"bufio"
	"bytes"
	"io"
	"regexp"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// Decode returns a reader that provides the file r as UTF-8 with LF or CR LF line endings. It converts
// UTF-16 and UTF-32, and the CR line endings that Excel writes for "CSV (Macintosh)". It leaves
// legacy code pages unchanged, because the same byte means a different letter in each.
func Decode(r io.Reader) io.Reader {
	head, r := sniff(r)
	if wide := wideEncoding(head); wide != nil {
		head, r = sniff(wide.NewDecoder().Reader(r))
	}
	if at := bytes.IndexAny(head, "\r\n"); at >= 0 {
		if rest := bytes.TrimLeft(head[at:], "\r"); len(rest) > 0 && rest[0] != '\n' {
			return returnsToNewlines{r}
		}
	}
	return r
}

// sniff returns the first bytes of r, and a reader that still delivers all of r, including any read
// error.
func sniff(r io.Reader) (head []byte, all io.Reader) {
	buffered := bufio.NewReader(r)
	head, err := buffered.Peek(buffered.Size())
	if err != nil {
		return head, io.MultiReader(bytes.NewReader(head), failedReader{err})
	}
	return head, buffered
}

type failedReader struct{ err error }

func (r failedReader) Read([]byte) (int, error) { return 0, r.err }

// wideEncoding detects UTF-16 or UTF-32 from the first bytes of a file, using the byte-order mark or
// else the zero bytes in ASCII characters. It returns nil for other encodings.
func wideEncoding(head []byte) encoding.Encoding {
	if len(head) < 4 {
		return nil
	}
	switch mark := string(head[:4]); {
	case mark == "\xff\xfe\x00\x00", mark == "\x00\x00\xfe\xff":
		return utf32.UTF32(utf32.LittleEndian, utf32.UseBOM)
	case mark[:2] == "\xff\xfe", mark[1] == 0 && mark[3] == 0:
		return unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)
	case mark[:2] == "\xfe\xff", mark[0] == 0 && mark[2] == 0:
		return unicode.UTF16(unicode.BigEndian, unicode.UseBOM)
	}
	return nil
}

type returnsToNewlines struct{ io.Reader }

func (r returnsToNewlines) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	for i, c := range b[:n] {
		if c == '\r' {
			b[i] = '\n'
		}
	}
	return n, err
}

// notText recognizes workbooks and gzip files by their first bytes, and returns the file's type with
// advice for the user. It returns "" for other files.
func notText(head []byte) string {
	switch {
	case bytes.HasPrefix(head, []byte("PK\x03\x04")):
		return "a workbook (.xlsx or .ods): save it as CSV"
	case bytes.HasPrefix(head, []byte("\xd0\xcf\x11\xe0")):
		return "a workbook (.xls): save it as CSV"
	case bytes.HasPrefix(head, []byte("\x1f\x8b")):
		return "compressed with gzip: unpack it"
	}
	return ""
}

// plainBoolean converts localized and informal Boolean values, such as "wahr" or "yes", to "true" or
// "false". It returns other cells unchanged.
func plainBoolean(cell string) string {
	switch strings.ToLower(cell) {
	case "1", "yes", "wahr", "vrai", "verdadero", "verdadeiro", "vero", "waar":
		return "true"
	case "0", "no", "falsch", "faux", "falso", "onwaar":
		return "false"
	}
	return cell
}

// scientificNotation matches scientific notation, into which a spreadsheet converts a long numeric name such as an
// IMEI.
var scientificNotation = regexp.MustCompile(`^[0-9]([.,][0-9]+)?[eE]\+[0-9]+$`)

// formatted matches a long numeric name to which a spreadsheet has added decimals or thousands
// separators. It requires at least five digit groups, because four could be an IPv4 address.
var formatted = regexp.MustCompile(`^([0-9]{8,}[.,]00?|[0-9]{1,3}([.,][0-9]{3}){4,}([.,]00?)?)$`)

// grouped matches a number with thousands separators. Such a number is ambiguous, because other locales
// use the same characters as decimal marks.
var grouped = regexp.MustCompile(`^[0-9]{1,3}([.,' \x{A0}\x{202F}][0-9]{3})+$`)

// damaged returns an error message if a spreadsheet has reformatted the cell of field f in a way that
// cannot be reversed, and "" otherwise.
func damaged(f *Field, cell string) string {
	switch {
	case isName(f.Name) && scientificNotation.MatchString(cell):
		return "looks like a number that a spreadsheet has rounded: format the column as text, and enter the names again"
	case isName(f.Name) && formatted.MatchString(cell):
		return "was saved as a number with decimals or separators: format the column as text"
	case f.Kind == KindKey && scientificNotation.MatchString(cell):
		return "looks like a number that a spreadsheet has rounded: format the column as text, and enter the keys again"
	case f.Kind == KindInteger && (scientificNotation.MatchString(cell) || grouped.MatchString(cell)):
		return "must be plain digits, without an exponent or thousands separators"
	}
	return ""
}

// isName reports whether the field identifies a device, that is, whether it is the endpoint name or a
// PSK identity.
func isName(field string) bool {
	return field == "endpointId" || field == "lwm2mPskId" || field == "bootstrapPskId"
}

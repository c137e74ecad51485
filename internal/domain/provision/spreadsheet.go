package provision

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"dormouse/codec/textfile"
	"dormouse/internal/domain/tabletext"
)

// ErrNotText is wrapped by the errors of Decode.
var ErrNotText = errors.New("the file cannot be read")

// Decode returns an uploaded file of devices as UTF-8 text (see textfile.DecodeAs), except for Leshan's binary
// security store, which it returns unchanged. The argument encoding may be empty.
func Decode(file []byte, encoding string) ([]byte, error) {
	if bytes.HasPrefix(file, javaMagic) {
		return file, nil
	}
	return decodeText(file, encoding)
}

func decodeText(file []byte, encoding string) ([]byte, error) {
	if what := notText(file); what != "" {
		return nil, fmt.Errorf("%w, because it is %s", ErrNotText, what)
	}
	text, err := textfile.DecodeAs(file, encoding)
	_, isInvalid := errors.AsType[*textfile.Error](err)
	switch {
	case isInvalid:
		return nil, fmt.Errorf("%w, because %w, or name its encoding, such as windows-1252 (Western Europe) or "+
			"windows-1250 (Central Europe)", ErrNotText, err)
	case err != nil:
		return nil, fmt.Errorf("%w, because %w", ErrNotText, err)
	}
	return text, nil
}

// notText recognizes workbooks and gzip files by their first bytes, and returns the file's type with
// advice for the user. It returns "" for other files.
func notText(head []byte) string {
	switch {
	case bytes.HasPrefix(head, []byte(SheetMark)):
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

// plainInteger converts a number that has only one meaning, such as 86 400 or 1.209.600, to plain digits. It returns other
// cells unchanged.
func plainInteger(cell string) string {
	point := tabletext.Spell(cell, '.').JSON
	comma := tabletext.Spell(cell, ',').JSON
	number := cmp.Or(point, comma)
	if number == "" || comma != "" && comma != number || strings.ContainsAny(number, "eE") {
		return cell
	}
	return number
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

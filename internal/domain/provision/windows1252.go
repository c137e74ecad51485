package provision

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
)

// Excel saves "CSV" in the legacy code page of the computer, which is Windows-1252 in Western Europe and the
// Americas. A file does not name its code page, so reading it as Windows-1252 is a guess. A Reader makes that guess
// only for texts that people read, and reports it in a warning. It never guesses an endpoint name or a PSK identity.

const windows1252Warning = "the file is not UTF-8, so it was read as Windows-1252: check the special characters"

// maxSpecialRun is the largest number of consecutive non-ASCII characters that is plausible in a Western European
// text. Words in Cyrillic, Greek and Asian code pages consist of longer runs.
const maxSpecialRun = 2

// recodeWindows1252 converts the cells of the current line, which is not valid UTF-8, from Windows-1252. If that is
// not safe, it leaves the cells unchanged, and r.cells.bad names a cell that cannot be read.
func (r *Reader) recodeWindows1252() {
	c := &r.cells
	if c.len() != len(r.header.fields) {
		return
	}
	original := string(c.text)
	var text []byte
	var ends []int
	for i := range c.len() {
		cell := c.of(original, i)
		if !utf8.ValidString(cell) {
			decoded, plausible := decodeWindows1252(cell)
			if !plausible || !r.header.holdsFreeText(i) {
				c.bad = i
				return
			}
			cell = strings.TrimFunc(decoded, padding)
		} else if utf8.RuneCountInString(cell) < len(cell) {
			return // another cell is UTF-8, so the line mixes two encodings
		}
		text = append(text, cell...)
		ends = append(ends, len(text))
	}
	c.text = text
	c.ends = ends
	c.bad = -1
	r.warn(windows1252Warning)
}

// recodeColumnName converts a cell of the header from Windows-1252 if it is not UTF-8, so that messages quote the
// name as its author wrote it.
func recodeColumnName(name string) string {
	if decoded, plausible := decodeWindows1252(name); plausible && !utf8.ValidString(name) {
		return strings.TrimFunc(decoded, padding)
	}
	return name
}

// decodeWindows1252 converts a cell to UTF-8. The result plausible is false if the cell probably has another
// encoding.
func decodeWindows1252(cell string) (text string, plausible bool) {
	var decoded []rune
	run := 0
	for _, b := range []byte(cell) {
		r := charmap.Windows1252.DecodeByte(b)
		run++
		if b < utf8.RuneSelf {
			run = 0
		} else if run > maxSpecialRun || r == utf8.RuneError || unicode.IsControl(r) {
			return "", false
		}
		decoded = append(decoded, r)
	}
	return string(decoded), true
}

// holdsFreeText reports whether the column with the given index holds a name, a type, a group path or a detail, or
// is ignored.
func (h *header) holdsFreeText(index int) bool {
	field := h.fields[index]
	return field < 0 || slices.Contains([]string{"name", "type", "path"}, devices.columns[field].Name)
}

// warn adds a text to the file's warnings, unless they already include it.
func (r *Reader) warn(text string) {
	if !slices.Contains(r.warnings, text) {
		r.warnings = append(r.warnings, text)
	}
}

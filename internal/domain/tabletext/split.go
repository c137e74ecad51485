package tabletext

import "strings"

// Delimiters are the characters that can separate the cells of a CSV file.
const Delimiters = ",;\t|"

// These are the reasons why a record is not valid.
const (
	AfterQuote = "has text after the closing quote of a cell"
	OpenQuote  = "has a quote that is never closed"
	StrayQuote = "has a quote that is closed only in a later row"
	ManyCells  = "has too many cells"
)

// maxCells limits the memory that a record can take. It is far above the columns of any spreadsheet.
const maxCells = 1 << 16

// endMark is the character with which programs from the time of DOS end a file.
const endMark = "\x1a"

// Splitter splits the records of a CSV file into cells. Package csv cannot do that here: it rejects the blanks that people
// type around quotes, does not say which cells had quotes, changes CR LF inside a cell, and allocates for each record.
type Splitter struct {
	Delimiter byte
	// TrustsQuotes says that dormouse has written the file, which therefore has no stray quotes.
	TrustsQuotes bool
	// Cells are those of the last valid record. The slice is reused, and the strings may be parts of the text.
	Cells []string
}

// Split reads the record at the front of text, and returns its length with the line break. Blanks around a cell are not
// part of it, unless they stand in its quotes. A quote inside an unquoted cell, as in a pipe of 3/4", is text.
//
// An invalid record has a reason, and the length of its first line, so that a stray quote hides no other row.
func (s *Splitter) Split(text string) (n int, reason string) {
	s.Cells = s.Cells[:0]
	firstLine := LineLength(text)
	n = firstLine
	for at := 0; ; at++ {
		cell, length, isLast := s.cut(text[at:n])
		if cell != "" && cell[0] == '"' {
			at += strings.IndexByte(text[at:], '"')
			cell, length = unquote(text[at:])
			if length == 0 {
				return firstLine, OpenQuote
			}
			at += length
			if at > n {
				n = at + LineLength(text[at:])
			}
			var extra string
			extra, length, isLast = s.cut(text[at:n])
			if extra != "" {
				return firstLine, AfterQuote
			}
		}
		if len(s.Cells) == maxCells {
			return firstLine, ManyCells
		}
		s.Cells = append(s.Cells, withoutFormula(cell))
		if isLast {
			break
		}
		at += length
	}
	if n > firstLine && !s.TrustsQuotes && s.hidesRows(text[:n]) {
		return firstLine, StrayQuote
	}
	if len(s.Cells) == 1 && s.Cells[0] == endMark {
		s.Cells[0] = ""
	}
	return n, ""
}

// cut returns the text before the first delimiter of a line without its padding, and the length with the padding.
func (s *Splitter) cut(line string) (cell string, length int, isLast bool) {
	length = strings.IndexByte(line, s.Delimiter)
	if length < 0 {
		return TrimPadding(strings.TrimRight(line, "\r\n")), len(line), true
	}
	return TrimPadding(line[:length]), length, false
}

// unquote returns the content of the quotes at the front of text, and its length with them. The length is 0 if they are
// never closed.
func unquote(text string) (content string, length int) {
	hasInnerQuotes := false
	for length = 1; ; length++ {
		distance := strings.IndexByte(text[length:], '"')
		if distance < 0 {
			return "", 0
		}
		length += distance + 1
		if length == len(text) || text[length] != '"' {
			break
		}
		hasInnerQuotes = true
	}
	content = text[1 : length-1]
	if hasInnerQuotes {
		content = strings.ReplaceAll(content, `""`, `"`)
	}
	return content, length
}

// withoutFormula returns the text of a formula such as ="007", with which programs make Excel keep leading zeros.
func withoutFormula(cell string) string {
	if len(cell) > 3 && cell[0] == '=' && cell[1] == '"' && strings.IndexByte(cell[2:], '"') == len(cell)-3 {
		return cell[2 : len(cell)-1]
	}
	return cell
}

// hidesRows reports whether two stray quotes, such as ditto marks, seem to have joined rows into a record. Each of its
// lines then has the delimiters of a whole row. An address of two lines can have one delimiter in each, so a record of only
// two cells counts only if the opening quote stands alone.
func (s *Splitter) hidesRows(record string) bool {
	delimiter := string(s.Delimiter)
	for line := range strings.Lines(record) {
		if strings.Count(line, delimiter) < len(s.Cells)-1 && strings.TrimSpace(line) != "" {
			return false
		}
	}
	if len(s.Cells) != 2 {
		return len(s.Cells) > 2
	}
	afterQuote, _, _ := s.cut(record[strings.LastIndexByte(record[:LineLength(record)], '"')+1 : LineLength(record)])
	return afterQuote == ""
}

// LineLength returns the length of the first line of text with its line break.
func LineLength(text string) int {
	end := strings.IndexByte(text, '\n')
	if end < 0 {
		return len(text)
	}
	return end + 1
}

// DeclaresDelimiter reports whether text begins with a line such as "sep=;", which tells Excel the delimiter and is no row.
func DeclaresDelimiter(text string) bool {
	line := strings.Trim(text[:LineLength(text)], "\" \r\n")
	const prefix = "sep="
	return len(line) > len(prefix) && strings.EqualFold(line[:len(prefix)], prefix) && strings.Trim(line[len(prefix):], Delimiters+`"`) == ""
}

// TrimPadding removes blanks from both ends of a cell, and also the invisible characters that come with text which was
// copied from a page or an email.
func TrimPadding(cell string) string {
	isVisible := func(b byte) bool { return b > ' ' && b < 0x80 }
	if cell == "" || isVisible(cell[0]) && isVisible(cell[len(cell)-1]) {
		return cell
	}
	return strings.TrimFunc(cell, isPadding)
}

func isPadding(r rune) bool {
	switch r {
	case ' ', '\t', '\u00a0', '\u200b', '\u200e', '\u200f', '\u202f', '\ufeff':
		return true
	}
	return false
}

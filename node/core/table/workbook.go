package table

import (
	"context"
	"encoding/xml"
	"errors"
	"io"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf16"
)

// The first bytes of a ZIP file, and of the compound file that holds an .xls workbook or an encrypted workbook.
const (
	zipMark      = "PK\x03\x04"
	compoundMark = "\xd0\xcf\x11\xe0"
)

// book holds what the sheets of a workbook share.
type book struct {
	*archive
	sheets         []sheet
	from1904       bool // dates count from 1904 instead of 1900
	isUncalculated bool // the program that wrote the file asks for all formulas to be calculated
	// inheritsStyles is true for Gnumeric, which omits the style of a cell if its column has the same. In ECMA-376, such a
	// cell has style 0.
	inheritsStyles bool

	strings    string          // the shared strings, one after another
	stringEnds []uint32        // where each of them ends
	formats    []*numberFormat // by the index of a cell's style
}

type sheet struct {
	name, part string
	isHidden   bool
}

// openBook reads everything but the sheets. At most limit bytes are unpacked.
func openBook(ctx context.Context, file io.ReaderAt, size int64, limit int) (*book, error) {
	head := make([]byte, len(compoundMark))
	_, _ = file.ReadAt(head, 0) // openArchive reports a file that cannot be read
	if string(head) == compoundMark {
		return nil, errors.New("the file is a workbook in the old format .xls, or is encrypted with a password: " +
			"save it as .xlsx without a password, or as CSV")
	}
	a, err := openArchive(ctx, file, size, limit)
	if err != nil {
		return nil, err
	}
	errOtherFormat := errors.New("the file is not an .xlsx workbook, but has another format, such as .ods, .xlsb or .zip: " +
		"save it as .xlsx or as CSV")
	if a.parts["/_rels/.rels"] == nil {
		return nil, errOtherFormat
	}
	root, err := a.relationshipsOf("")
	if err != nil {
		return nil, err
	}
	main := partKey(root.byType["officeDocument"])
	if !strings.HasSuffix(main, ".xml") {
		return nil, errOtherFormat
	}
	b := &book{archive: a}
	related, err := a.relationshipsOf(main)
	if err == nil {
		err = b.readSheetList(main, related)
	}
	if part := related.byType["sharedStrings"]; part != "" && err == nil {
		err = b.readStrings(part)
	}
	if part := related.byType["styles"]; part != "" && err == nil {
		err = b.readStyles(part)
	}
	if part := root.byType["extended-properties"]; part != "" && err == nil {
		_ = b.walk(part, maxIndex, func(t xml.Token) error { // the values can be read without this part
			text, _ := t.(xml.CharData)
			b.inheritsStyles = b.inheritsStyles || strings.EqualFold(string(text), "gnumeric")
			return nil
		})
	}
	return b, err
}

func (b *book) readSheetList(part string, related relationships) error {
	return b.walkElements(part, maxIndex, func(e xml.StartElement) error {
		switch e.Name.Local {
		case "workbookPr": // an extension of Excel has a second element with this name
			b.from1904 = b.from1904 || isTrue(attribute(e, "date1904"))
		case "calcPr":
			b.isUncalculated = isTrue(attribute(e, "fullCalcOnLoad"))
		case "sheet":
			state := attribute(e, "state")
			b.sheets = append(b.sheets, sheet{attribute(e, "name"), related.byID[attribute(e, "id")], state != "" && state != "visible"})
		}
		if len(b.sheets) > maxSheets {
			return tooLarge("sheets", maxSheets, copyValues)
		}
		return nil
	})
}

func (b *book) readStrings(part string) error {
	var all strings.Builder
	var text textCollector
	return b.walk(part, maxUnpacked, func(t xml.Token) error {
		if end, _ := t.(xml.EndElement); end.Name.Local == "si" {
			all.WriteString(text.flush())
			b.strings = all.String()
			b.stringEnds = append(b.stringEnds, uint32(all.Len()))
		}
		if all.Len()+4*len(b.stringEnds) > maxStrings {
			return tooLarge("unpacked bytes of text", maxStrings, copyValues)
		}
		return text.add(t)
	})
}

// sharedString returns the shared string with the index that a cell names.
func (b *book) sharedString(index string) (string, error) {
	i, err := strconv.Atoi(strings.TrimSpace(index))
	if err != nil || i < 0 || i >= len(b.stringEnds) {
		return "", errDamaged
	}
	text := b.strings[:b.stringEnds[i]]
	if i > 0 {
		text = text[b.stringEnds[i-1]:]
	}
	b.shared += len(text)
	return text, b.charge(len(text))
}

// readStyles reads the number format of each cell style.
func (b *book) readStyles(part string) error {
	byID := map[int]*numberFormat{}
	list := ""
	return b.walkElements(part, maxStrings, func(e xml.StartElement) error {
		id, _ := strconv.Atoi(attribute(e, "numFmtId")) // the default, 0, is the format General
		switch name := e.Name.Local; {
		case name == "numFmts" || name == "cellXfs" || name == "cellStyleXfs" || name == "dxfs":
			list = name
		case name == "numFmt" && list == "numFmts":
			byID[id] = parseFormat(attribute(e, "formatCode"))
		case name == "xf" && list == "cellXfs":
			if byID[id] == nil {
				byID[id] = parseFormat(builtInFormat(id))
			}
			b.formats = append(b.formats, byID[id])
		}
		if len(byID)+len(b.formats) > maxStyles {
			return tooLarge("cell formats", maxStyles, copyValues)
		}
		return nil
	})
}

// textCollector joins the text of a cell or of a shared string, which may consist of runs in different fonts. It
// leaves out formulas and phonetic hints.
type textCollector struct {
	text               []byte
	inText, inPhonetic bool
}

func (c *textCollector) add(t xml.Token) error {
	switch t := t.(type) {
	case xml.StartElement:
		c.inText = t.Name.Local == "t" || t.Name.Local == "v"
		c.inPhonetic = c.inPhonetic || t.Name.Local == "rPh"
	case xml.EndElement:
		c.inText = false
		c.inPhonetic = c.inPhonetic && t.Name.Local != "rPh"
	case xml.CharData:
		if c.inText && !c.inPhonetic {
			c.text = append(c.text, t...)
		}
	}
	if len(c.text) > maxText {
		return tooLarge("unpacked bytes in one cell", maxText, shortenText)
	}
	return nil
}

// escapedCharacters matches a run of UTF-16 code units that are written like _x000D_.
var escapedCharacters = regexp.MustCompile(`(_x[0-9A-Fa-f]{4}_)+`)

// flush returns the collected text, and begins a new one.
func (c *textCollector) flush() string {
	text := string(c.text)
	c.text = c.text[:0]
	if !strings.Contains(text, "_x") {
		return text
	}
	return escapedCharacters.ReplaceAllStringFunc(text, func(escaped string) string {
		var units []uint16
		for ; escaped != ""; escaped = escaped[len("_x000D_"):] {
			unit, _ := strconv.ParseUint(escaped[2:6], 16, 16) // cannot fail: the pattern matched four hex digits
			units = append(units, uint16(unit))
		}
		return string(utf16.Decode(units))
	})
}

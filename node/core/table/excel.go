package table

import (
	"archive/zip"
	"bufio"
	"compress/flate"
	"encoding/xml"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf16"
)

// MaxRows is the maximum number of rows in a sheet of an Excel workbook, including the header.
const MaxRows = maxRows

// maxCellLength is the number of UTF-16 code units that a cell can hold. Excel reports a longer text as damage.
const maxCellLength = 32767

// Excel returns a Writer for an Excel workbook that has one sheet with the given name. It
// writes each row to w as it comes, so it needs neither memory nor a temporary file for a large table. The output is
// not a valid workbook until Close has succeeded. The header row stays visible when the user scrolls, and empty text
// leaves its cell empty.
func Excel(w io.Writer, sheet string) Writer {
	s := &workbookStream{archive: zip.NewWriter(w)}
	s.archive.RegisterCompressor(zip.Deflate, func(w io.Writer) (io.WriteCloser, error) {
		return flate.NewWriter(w, flate.BestSpeed)
	})
	var name strings.Builder
	_ = xml.EscapeText(&name, []byte(sheet)) // a strings.Builder never fails
	s.startPart("[Content_Types].xml", contentTypesPart)
	s.startPart("_rels/.rels", fmt.Sprintf(relationshipsPart, "officeDocument", "xl/workbook.xml"))
	s.startPart("xl/workbook.xml", fmt.Sprintf(workbookPart, name.String()))
	s.startPart("xl/_rels/workbook.xml.rels", fmt.Sprintf(relationshipsPart, "worksheet", "worksheets/sheet1.xml"))
	s.startPart("xl/worksheets/sheet1.xml", sheetStart)
	return s
}

// These are the parts of the smallest workbook that ECMA-376 allows.
const (
	xmlSchemas       = "http://schemas.openxmlformats.org/"
	spreadsheetMedia = "application/vnd.openxmlformats-officedocument.spreadsheetml."

	contentTypesPart = `<Types xmlns="` + xmlSchemas + `package/2006/content-types">` +
		`<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>` +
		`<Default Extension="xml" ContentType="application/xml"/>` +
		`<Override PartName="/xl/workbook.xml" ContentType="` + spreadsheetMedia + `sheet.main+xml"/>` +
		`<Override PartName="/xl/worksheets/sheet1.xml" ContentType="` + spreadsheetMedia + `worksheet+xml"/></Types>`
	relationshipsPart = `<Relationships xmlns="` + xmlSchemas + `package/2006/relationships">` +
		`<Relationship Id="rId1" Type="` + xmlSchemas + `officeDocument/2006/relationships/%s" Target="%s"/>` +
		`</Relationships>`
	workbookPart = `<workbook xmlns="` + xmlSchemas + `spreadsheetml/2006/main" ` +
		`xmlns:r="` + xmlSchemas + `officeDocument/2006/relationships">` +
		`<sheets><sheet name="%s" sheetId="1" r:id="rId1"/></sheets></workbook>`
	sheetStart = `<worksheet xmlns="` + xmlSchemas + `spreadsheetml/2006/main">` +
		`<sheetViews><sheetView workbookViewId="0">` +
		`<pane ySplit="1" topLeftCell="A2" activePane="bottomLeft" state="frozen"/></sheetView></sheetViews>` +
		`<sheetFormatPr defaultColWidth="22" defaultRowHeight="15"/><sheetData>`
	sheetEnd = `</sheetData></worksheet>`
)

type workbookStream struct {
	archive *zip.Writer
	part    *bufio.Writer // the current file of the archive; it keeps its first error
	err     error
	rows    int
}

// startPart finishes the current file of the archive, and begins the next one with the given XML.
func (s *workbookStream) startPart(name, content string) {
	if s.err == nil && s.part != nil {
		s.err = s.part.Flush()
	}
	var file io.Writer
	if s.err == nil {
		file, s.err = s.archive.Create(name)
	}
	if s.err == nil {
		s.part = bufio.NewWriter(file)
		s.write(xml.Header, content)
	}
}

func (s *workbookStream) write(texts ...string) {
	for _, text := range texts {
		_, s.err = s.part.WriteString(text)
	}
}

func (s *workbookStream) Row(cells ...Cell) error {
	s.rows++
	if s.rows > MaxRows {
		return errSheetFull
	}
	if s.err == nil {
		row := strconv.Itoa(s.rows)
		s.write(`<row r="`, row, `">`)
		for i, c := range cells {
			s.writeCell(columnName(i), row, c)
		}
		s.write(`</row>`)
	}
	return s.failure()
}

func (s *workbookStream) writeCell(column, row string, c Cell) {
	if c.text == "" {
		return
	}
	if c.number {
		if _, fits := number(c.text).(float64); fits {
			s.write(`<c r="`, column, row, `"><v>`, c.text, `</v></c>`)
			return
		}
	}
	s.write(`<c r="`, column, row, `" t="inlineStr"><is><t xml:space="preserve">`)
	text := c.text
	if len(text) > maxCellLength {
		units := utf16.Encode([]rune(text))
		text = string(utf16.Decode(units[:min(len(units), maxCellLength)]))
	}
	if strings.Contains(text, "_x") {
		text = characterEscape.ReplaceAllString(text, "_x005F$0")
	}
	_ = xml.EscapeText(s.part, []byte(text)) // the next write returns the same error
	s.write(`</t></is></c>`)
}

// characterEscape matches the start of text such as _x0041_, which Excel would otherwise show as the character A.
var characterEscape = regexp.MustCompile(`_x[0-9A-Fa-f]{4}`)

// columnName returns the letters that name the column with the given index: A for 0, and AA for 26.
func columnName(index int) string {
	const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	last := index % len(letters)
	if index < len(letters) {
		return letters[last : last+1]
	}
	return columnName(index/len(letters)-1) + letters[last:last+1]
}

func (s *workbookStream) Close() error {
	if s.err == nil {
		s.write(sheetEnd)
		s.err = s.part.Flush()
	}
	if s.err == nil {
		s.err = s.archive.Close()
	}
	return s.failure()
}

func (s *workbookStream) failure() error {
	if s.err != nil {
		return fmt.Errorf("cannot write the workbook: %w", s.err)
	}
	return nil
}

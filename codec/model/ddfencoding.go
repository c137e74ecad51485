package model

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode/utf8"

	"golang.org/x/net/html/charset"

	"dormouse/codec/textfile"
)

// xmlEncodingPattern matches an XML declaration and captures the name of its character encoding.
var xmlEncodingPattern = regexp.MustCompile(`^\s*<\?xml[^>]*?\sencoding\s*=\s*["']([^"']*)["']`)

// nonXMLFileTypes lists file types that users upload by mistake instead of an XML object definition, with the
// leading bytes that identify each type and the error message to show.
var nonXMLFileTypes = []struct{ head, text string }{
	{"PK\x03\x04", "This is a ZIP archive or a workbook. Unpack it, and upload the XML file."},
	{"\x1f\x8b", "This is a compressed file. Unpack it, and upload the XML file."},
	{"%PDF-", "This is a PDF document, not the XML file of an object."},
	{"\xd0\xcf\x11\xe0", "This is an office document, not the XML file of an object."},
	{"{", "This is JSON, not the XML file of an object (line 1)."},
}

// open converts the definition file b to UTF-8 with LF line endings and creates the XML decoder for it.
// If the file is of a known non-XML type or cannot be converted, open records an error instead.
func (p *ddfParser) open(b []byte) {
	for _, other := range nonXMLFileTypes {
		if bytes.HasPrefix(b, []byte(other.head)) {
			p.fault(0, other.text)
			return
		}
	}
	text, ok := p.utf8(b)
	if !ok {
		return
	}
	if bytes.IndexByte(text, '\r') >= 0 { // normalize line endings so that line numbers match an editor's
		text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	}
	p.d = xml.NewDecoder(bytes.NewReader(text))
	p.d.Entity = xml.HTMLEntity // editors write HTML entities such as &nbsp; and &deg;
	p.d.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil }
}

// utf8 converts the file b to UTF-8 from the encoding that its byte order mark or its XML declaration names. It
// records an error and returns false if the file cannot be converted.
func (p *ddfParser) utf8(b []byte) (text []byte, ok bool) {
	declared := declaredEncoding(b)
	text, err := textfile.DecodeAs(b, declared)
	invalid, isInvalid := errors.AsType[*textfile.Error](err)
	switch {
	case declared != "" && utf8.Valid(b) && utf8.RuneCount(b) < len(b):
		p.fault(1, fmt.Sprintf("the file declares the encoding %.40q, but its content is UTF-8: declare UTF-8", declared))
	case isInvalid:
		p.fault(invalid.Line, fmt.Sprintf("the text is not valid %s: save the file as UTF-8", invalid.Encoding))
	case err != nil:
		p.fault(1, err.Error())
	default:
		return text, true
	}
	return nil, false
}

// declaredEncoding returns the legacy encoding that a file without a byte order mark declares, or "".
func declaredEncoding(b []byte) string {
	m := xmlEncodingPattern.FindSubmatch(b[:min(len(b), 1024)])
	if m == nil {
		return ""
	}
	_, name := charset.Lookup(string(m[1]))
	if strings.HasPrefix(name, "utf-") { // the pattern cannot match in a file that really is UTF-16
		return ""
	}
	return string(m[1])
}

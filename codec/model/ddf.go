package model

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strings"
)

// ErrDDF is wrapped by every error of ReadDDF and ParseDDF; the text behind it
// has line and cause.
var ErrDDF = errors.New("malformed object definition")

// Bounds of one definition file. The largest of the registry has 200 kB.
const (
	MaxDDFBytes     = 4 << 20
	MaxDDFObjects   = 256  // of one file
	MaxDDFResources = 4096 // of one object
	maxDDFText      = 64 << 10
	maxDDFDepth     = 12 // elements of the schema stand five deep
)

// Definitions are what a definition file says.
type Definitions struct {
	Objects []*Object
	Remarks []Note // what a person should see before the objects are used
}

// ParseDDF is ReadDDF for who needs no remarks.
func ParseDDF(b []byte) ([]*Object, error) {
	d, err := ReadDDF(b)
	return d.Objects, err
}

// ReadDDF reads an OMA object definition file (LWM2M.xsd, versions 1.0 and
// 1.1) of one or more objects, in any of the character sets that it may be
// saved in. A version that is not given is 1.0, as in schema 1.0. Elements that
// the schema does not have are skipped. Resources come out ascending by ID,
// text without white space around it.
//
// Where the schema is broken and the meaning is plain, the objects are usable
// and a remark says how it was read. All else is an error of type *DDFError,
// which has all faults of the file; there are no objects then, but the remarks.
func ReadDDF(b []byte) (Definitions, error) {
	if len(b) > MaxDDFBytes {
		return Definitions{}, &DDFError{Faults: []Note{{Text: fmt.Sprintf("the file has %d bytes, but the limit is %d", len(b), MaxDDFBytes)}}}
	}
	p := &ddfParser{}
	if len(bytes.TrimSpace(b)) == 0 {
		p.fault(0, "the file is empty")
	} else {
		p.open(b)
	}
	if p.d != nil {
		p.file()
	}
	p.sort()
	if len(p.faults) > 0 {
		return Definitions{Remarks: p.remarks}, &DDFError{Faults: p.faults, More: p.more}
	}
	return Definitions{Objects: p.objects, Remarks: p.remarks}, nil
}

// ddfParser goes once through a file. Whoever finds a fault notes it and goes
// on where the rest can be read; after one of the XML itself, or of a bound,
// done is set and every token is the end.
type ddfParser struct {
	d       *xml.Decoder
	done    bool
	objects []*Object
	notes
}

// file reads the root element and what is in it.
func (p *ddfParser) file() {
	root, ok := p.root()
	if !ok {
		return
	}
	switch name := root.Name.Local; {
	case strings.EqualFold(name, "LWM2M"):
		p.elements(func(e xml.StartElement) {
			if strings.EqualFold(e.Name.Local, "Object") {
				p.object(e)
				return
			}
			p.text(e.Name.Local)
		})
	case strings.EqualFold(name, "Object"):
		p.remark(p.line(), "the <Object> element is not enclosed in an <LWM2M> element")
		p.object(root)
	default:
		p.foreign(name)
		return
	}
	if len(p.objects) == 0 && len(p.faults) == 0 {
		p.fault(p.line(), "the file contains no <Object> element")
	}
	p.end()
}

// foreign is about a root element that no definition has.
func (p *ddfParser) foreign(root string) {
	p.done = true
	switch root {
	case "DDFList":
		p.fault(0, "This is the index of the OMA registry (<DDFList>), which lists objects but does not define them. "+
			"Upload the file of the object that you need.")
	case "MgmtTree":
		p.fault(0, "This is a definition for OMA Device Management (<MgmtTree>), not for LwM2M.")
	case "schema":
		p.fault(0, "This is an XML schema, not an object definition. Upload the file of the object that you need.")
	default:
		if strings.EqualFold(root, "html") {
			p.fault(0, webPage)
			return
		}
		p.fault(p.line(), fmt.Sprintf("the root element is <%s>, but must be <LWM2M>", root))
	}
}

const webPage = "This is a web page (<html>), not an object definition. Download the XML file itself. On GitHub, use the \"Raw\" button."

func (p *ddfParser) line() int {
	line, _ := p.d.InputPos()
	return line
}

// stop notes a fault behind which nothing can be read.
func (p *ddfParser) stop(line int, format string, args ...any) {
	if !p.done {
		p.fault(line, fmt.Sprintf(format, args...))
	}
	p.done = true
}

// token is the next one, nil at the end and after a fault of the XML. Entities
// are never expanded but for those of characters, so a document type is refused.
func (p *ddfParser) token() xml.Token {
	if p.done {
		return nil
	}
	t, err := p.d.Token()
	var syntax *xml.SyntaxError
	switch {
	case errors.As(err, &syntax):
		hint := ""
		if strings.Contains(syntax.Msg, "entity") {
			hint = `: write a literal "&" as "&amp;"`
		}
		p.stop(syntax.Line, "%s%s", syntax.Msg, hint)
		return nil
	case err == io.EOF:
		return nil
	case err != nil:
		p.stop(p.line(), "%v", err)
		return nil
	}
	if d, ok := t.(xml.Directive); ok {
		if strings.Contains(strings.ToLower(string(d)), "html") {
			p.stop(0, webPage)
		} else {
			p.stop(p.line(), "document type declarations and other XML directives are not supported")
		}
		return nil
	}
	return t
}

// root is the first element.
func (p *ddfParser) root() (e xml.StartElement, ok bool) {
	for {
		switch t := p.token().(type) {
		case nil:
			p.stop(p.line(), "the file contains no XML element")
			return e, false
		case xml.StartElement:
			return t, true
		}
	}
}

// end refuses a second root element.
func (p *ddfParser) end() {
	for {
		switch t := p.token().(type) {
		case nil:
			return
		case xml.StartElement:
			p.stop(p.line(), "unexpected element <%s> after the end of <LWM2M>", t.Name.Local)
		}
	}
}

// elements calls f for each child of the element that has been opened. f reads
// the child up to its end.
func (p *ddfParser) elements(f func(xml.StartElement)) {
	for {
		switch t := p.token().(type) {
		case nil:
			p.stop(p.line(), "the file ends inside an element")
			return
		case xml.StartElement:
			f(t)
		case xml.EndElement:
			return
		}
	}
}

// text is the text of the element that has been opened, without white space
// around it. Markup inside, which some descriptions have, is left out.
func (p *ddfParser) text(name string) string {
	var b strings.Builder
	for depth := 0; ; {
		switch t := p.token().(type) {
		case nil:
			p.stop(p.line(), "the file ends inside <%s>", name)
			return ""
		case xml.StartElement:
			if depth++; depth > maxDDFDepth {
				p.stop(p.line(), "elements are nested too deeply in <%s>", name)
			}
		case xml.EndElement:
			if depth--; depth < 0 {
				return strings.TrimSpace(b.String())
			}
		case xml.CharData:
			if b.Len()+len(t) > maxDDFText {
				p.stop(p.line(), "<%s> exceeds the limit of %d bytes", name, maxDDFText)
				return ""
			}
			b.Write(t)
		}
	}
}

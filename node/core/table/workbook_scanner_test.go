package table

import (
	"fmt"
	"io"
	"strings"
	"testing"
)

func TestScannerWithEveryBufferSize(t *testing.T) {
	const document = `<?xml version="1.0"?><!-- it's <a> --><x:a xmlns:r="u"` + "\n" + `q='r="1">' x:r = "&lt;2/">` +
		`&amp;amp;&#xDF;&#10;<![CDATA[<b>&amp;]]><b r='3' /><c/></x:a >` + "\n"
	const want = "(a <2/)&amp;ß\n<b>&amp;(b 3)(/b)(c )(/c)(/a)"
	for size := range len(document) + 1 {
		s, got := scanner{r: strings.NewReader(document), buffer: make([]byte, size+1)}, ""
		next, err := s.next()
		for ; err == nil; next, err = s.next() {
			switch next.kind {
			case startTag:
				got += fmt.Sprintf("(%s %s)", next.name, next.attribute("r"))
			case endTag:
				got += "(/" + next.name + ")"
			case characters:
				got += next.text
			}
		}
		if got != want || err != io.EOF {
			t.Fatalf("a buffer of %d bytes gives %q, %v", size+1, got, err)
		}
	}
}

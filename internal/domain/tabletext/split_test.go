package tabletext

import (
	"slices"
	"strings"
	"testing"
)

func readCells(text string, delimiter byte) (list []string, n int, reason string) {
	s := Splitter{Delimiter: delimiter}
	n, reason = s.Split(text)
	return s.Cells, n, reason
}

func TestCells(t *testing.T) {
	for _, tc := range []struct {
		line string
		want []string
		rest string
	}{
		{"a;b;c", []string{"a", "b", "c"}, ""},
		{"a;b\n;c", []string{"a", "b"}, ";c"},
		{"a;b\r\nc", []string{"a", "b"}, "c"},
		{"a;\r", []string{"a", ""}, ""},
		{";;", []string{"", "", ""}, ""},
		{"\nx", []string{""}, "x"},
		{" a b ;\tc\t; ", []string{"a b", "c", ""}, ""},
		{`"a;b";"c""d";""`, []string{"a;b", `c"d`, ""}, ""},
		{"\"a\r\nb\" ; \" c \"\r\nd", []string{"a\r\nb", " c "}, "d"},
		{"\"a\nb\r\nc\";\"\r\n\"\nd", []string{"a\nb\r\nc", "\r\n"}, "d"},
		{`"a ; ""b"" ; c" ;d`, []string{`a ; "b" ; c`, "d"}, ""},
		{`3/4";="007";"=""08""";="a"&"b"`, []string{`3/4"`, "007", "08", `="a"&"b"`}, ""},
		{"a;\"Road 1\nTown; DE\"\nb", []string{"a", "Road 1\nTown; DE"}, "b"},
		{"\x1a", []string{""}, ""},
		{`""""`, []string{`"`}, ""},
		{"a\rb;c", []string{"a\rb", "c"}, ""},
		{"a,b\tc;d", []string{"a,b\tc", "d"}, ""},
	} {
		got, n, reason := readCells(tc.line, ';')
		if !slices.Equal(got, tc.want) || tc.line[n:] != tc.rest || reason != "" {
			t.Errorf("%q is %q, %q, %s", tc.line, got, tc.line[n:], reason)
		}
	}
	for line, want := range map[string]string{"a;b;\"\nc;d;\"\n": StrayQuote, "a;\"\nb;\"\n": StrayQuote, `"a"b`: AfterQuote, `"a" "`: AfterQuote, `"a" "b"`: AfterQuote, `"a`: OpenQuote, "\"a\nb\n": OpenQuote, `"a""`: OpenQuote, `a;"`: OpenQuote} {
		if _, _, reason := readCells(line, ';'); reason != want {
			t.Errorf("%q: %q, want %s", line, reason, want)
		}
	}
	if got, _, _ := readCells("a\t b\t\"\tc\"", '\t'); !slices.Equal(got, []string{"a", "b", "\tc"}) {
		t.Errorf("%q", got)
	}
}

// FuzzCells: a quoted cell is read back unchanged, also beside one that has blanks around its quotes.
func FuzzCells(f *testing.F) {
	for _, s := range []string{"a;b\nc;d", "\"a\n;b\";c\r\n;", `a"b`, " \"a\" ;", "\r\r\n", "\u00a0a"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, cell string) {
		for _, before := range []string{"x;", ` "x" ;`} {
			line := before + `"` + strings.ReplaceAll(cell, `"`, `""`) + "\"\r\n"
			s := Splitter{Delimiter: ';', TrustsQuotes: true}
			n, reason := s.Split(line + "next")
			if !slices.Equal(s.Cells, []string{"x", withoutFormula(cell)}) || n != len(line) {
				t.Fatalf("%q is read as %q, up to byte %d: %s", line, s.Cells, n, reason)
			}
		}
		_, n, _ := readCells(cell, ';')
		if n > len(cell) || n == 0 && cell != "" {
			t.Fatalf("the first record of %q has %d bytes", cell, n)
		}
	})
}

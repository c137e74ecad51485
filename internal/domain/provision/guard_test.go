package provision

import (
	"strings"
	"testing"
	"unicode/utf8"
)

var guardedTexts = [][2]string{
	{"=A1", "'=A1"}, {"'=A1", "''=A1"}, {"-5", "'-5"}, {"+4917", "'+4917"}, {"@a", "'@a"}, {" =A1", "' =A1"}, {"\t1", "'\t1"}, {"＝A1", "'＝A1"},
	{"a,=1+1,b", "a,'=1+1,b"}, {"a;\"=1", "a;'\"=1"}, {"a\u202eb\x1b\u009b", `a\u202eb\u001b\u009b`}, {`a\u202e`, `a\u005cu202e`},
	{"meter-1", "meter-1"}, {"'t Hoekje", "'t Hoekje"}, {`C:\users`, `C:\users`}, {"Zähler, -1", "Zähler, -1"},
}

func TestGuard(t *testing.T) {
	for _, c := range guardedTexts {
		if got := Guard(c[0]); got != c[1] {
			t.Errorf("%q is guarded as %q, want %q", c[0], got, c[1])
		}
	}
}

func FuzzGuard(f *testing.F) {
	for _, c := range guardedTexts {
		f.Add(c[0])
	}
	f.Fuzz(func(t *testing.T, text string) {
		if back := Unguard(Guard(text)); back != text && utf8.ValidString(text) {
			t.Errorf("%q comes back as %q", text, back)
		}
	})
}

func readFirst(t *testing.T, file string) Device {
	t.Helper()
	r, err := NewReader(strings.NewReader(file), Options{})
	if err != nil {
		t.Fatal(err)
	}
	line, err := r.Next()
	if err != nil || len(line.Faults) > 0 {
		t.Fatalf("%q: %v, %v", file, line.Faults, err)
	}
	return line.Device
}

func TestExportedFormulasComeBack(t *testing.T) {
	for _, name := range []string{"=A1", "'=A1", "-5", "+4917", "a,=1", "a\u202eb", `a\u202e`} {
		line := string(Device{Endpoint: name, Name: name, Mode: NoSec}.AppendCSV(nil))
		if d := readFirst(t, "\ufeff"+string(AppendHeader(nil))+line); d.Endpoint != name || d.Name != name || !strings.HasPrefix(line, string(AppendCell(nil, Guard(name)))) {
			t.Errorf("%q is exported as %q, and read as %q, %q", name, line, d.Endpoint, d.Name)
		}
	}
}

func TestOtherFilesKeepTheirApostrophes(t *testing.T) {
	if d := readFirst(t, "endpoint id;NAME;securityMode;remark\n'=A1;=A1;NO_SEC;\n"); d.Endpoint != "'=A1" || d.Name != "=A1" {
		t.Errorf("read as %q, %q", d.Endpoint, d.Name)
	}
}

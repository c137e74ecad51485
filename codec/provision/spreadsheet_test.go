package provision

import (
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
)

// TestSpreadsheets: the same lines as programs save them.
func TestSpreadsheets(t *testing.T) {
	const file = "endpoint id;securityMode;registrationLifetime;NAME\r\na;NO_SEC;86400;Zähler\r\n"
	wide := func(e unicode.Endianness) string {
		s, err := unicode.UTF16(e, unicode.UseBOM).NewEncoder().String(file)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	for name, text := range map[string]string{
		"plain": file, "mark": "\ufeff" + file, "little": wide(unicode.LittleEndian), "big": wide(unicode.BigEndian),
		"separator": "sep=;\r\n" + file, "both": "\ufeffsep=;\r\n" + file,
		"title":       "Name;Meters of \"South\";;\r\n;;;\r\n\r\n" + file,
		"no mark":     wide(unicode.LittleEndian)[2:],
		"Macintosh":   strings.ReplaceAll(file, "\n", ""),
		"two returns": strings.ReplaceAll(file, "\r", "\r\r"),
		"bars":        strings.ReplaceAll(file, ";", "|"),
		"pasted":      strings.Replace(file, "a;", "\u200ba\u00a0;", 1),
		"German":      strings.NewReplacer("NAME", "NAME;notificationIfDisabled", "Zähler", "Zähler;WAHR").Replace(file),
		"decimals":    strings.Replace(file, "86400", "86400.0", 1), "comma": strings.Replace(file, "86400", "86400,00", 1),
	} {
		r, err := NewReader(strings.NewReader(text), Options{})
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		line, err := r.Next()
		if d := line.Device; err != nil || line.Faults != nil || d.Endpoint != "a" || d.Lifetime.Value.Seconds() != 86400 || d.Name != "Zähler" {
			t.Errorf("%s: %+v, %v", name, line, err)
		}
	}
	for _, name := range []string{"4.90154E+14", "4,90154E+14", "4E+14"} {
		for _, names := range []bool{false, true} {
			r, err := NewReader(strings.NewReader("endpoint id;securityMode\n"+name+";NO_SEC\n4.9E14;NO_SEC\n"), Options{Names: names})
			if err != nil {
				t.Fatal(err)
			}
			if line, err := r.Next(); err != nil || !strings.Contains(line.Faults.Error(), "rounded") || len(line.Faults) != 1 {
				t.Errorf("%s: %+v, %v", name, line, err)
			}
			if line, err := r.Next(); err != nil || line.Faults != nil {
				t.Errorf("a name with a point: %+v, %v", line, err)
			}
		}
	}
	r, err := NewReader(strings.NewReader("endpoint id;securityMode;registrationLifetime\na;NO_SEC;1.000\n"), Options{})
	if err != nil {
		t.Fatal(err)
	}
	if line, err := r.Next(); err != nil || line.Faults == nil {
		t.Errorf("thousands, or one: %+v, %v", line, err)
	}
}

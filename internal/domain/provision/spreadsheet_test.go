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

func TestDamageIsNamed(t *testing.T) {
	const header = "ID;securityMode;lwm2m psk_key;registrationLifetime\n"
	for file, want := range map[string]string{
		header + "490154203237518.0;NO_SEC;;":   "saved as a number",
		header + "490,154,203,237,518;NO_SEC;;": "saved as a number",
		header + "192.168.100.200;NO_SEC;;":     "",
		header + "a;PSK;1,23457E+31;":           "enter the keys again",
		header + "a;NO_SEC;;8.64E+04":           "plain digits",
		header + "a;NO_SEC;;86.400":             "plain digits",
		header + "Z\xe4hler;NO_SEC;;":           "save the file as UTF-8",
		"Meters\nID;NAME\na;b":                  "no column securityMode",
		"\xd0\xcf\x11\xe0\xa1\xb1":              "workbook (.xls)",
	} {
		r, err := NewReader(strings.NewReader(file), Options{})
		if err == nil {
			line, _ := r.Next()
			err = line.Faults.AsError()
		}
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", file, err, want)
		}
	}
}

func TestNewBootstrapKeyKeepsAGeneratedKey(t *testing.T) {
	stored := Device{Endpoint: "a", Mode: PSKGenerated, PSKKey: NewKey([]byte{1}), ServerURI: "coaps://example.com",
		BootstrapMode: PSK, BootstrapPSKID: "a", BootstrapPSKKey: NewKey([]byte{2})}
	line := Device{Endpoint: "a", BootstrapPSKKey: NewKey([]byte{3})}
	columns, change := stored.Difference(&line)
	got, _, err := stored.Change(change, Rules{})
	if err != nil || len(columns) != 1 || !got.PSKKey.Equal(stored.PSKKey) || !got.BootstrapPSKKey.Equal(line.BootstrapPSKKey) {
		t.Errorf("columns %q, %v", columns, err)
	}
}

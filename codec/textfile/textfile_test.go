package textfile

import (
	"strings"
	"testing"
)

func TestDecodeAs(t *testing.T) {
	for _, c := range []struct{ file, encoding, want string }{
		{"", "", ""},
		{"Kręta\r\n\ufffd\x00\n", "", "Kręta\r\n\ufffd\x00\n"},
		{"\ufeffKręta", "", "Kręta"},
		{"\ufeff\ufeffKręta", "", "Kręta"},
		{"\ufeffKręta", "windows-1250", "Kręta"},
		{"\xff\xfe\x19\x01\n\x00", "", "ę\n"},
		{"\xfe\xff\x01\x19\x00\n", "utf-8", "ę\n"},
		{"\xff\xfe\x00\x00\x19\x01\x00\x00", "", "ę"},
		{"\x00\x00\xfe\xff\x00\x00\x01\x19", "", "ę"},
		{"a\x00\x19\x01", "UTF-16LE", "aę"},
		{"Wroc\xb3aw, Kr\xeata", "windows-1250", "Wrocław, Kręta"},
		{"\xdei\xfeli, Da\xf0", " CP1254 ", "Şişli, Dağ"},
		{"Stra\xdfe \x80", "latin1", "Straße €"},
		{"a\rb\r\nc\r", "", "a\nb\nc\n"},
		{"a\r\r\nb\rc\n", "", "a\r\r\nb\rc\n"},
	} {
		got, err := DecodeAs([]byte(c.file), c.encoding)
		if err != nil || string(got) != c.want {
			t.Errorf("%q in %q: %q, %v; want %q", c.file, c.encoding, got, err, c.want)
		}
	}
}

func TestNothingIsGuessed(t *testing.T) {
	for _, c := range []struct{ file, encoding, want string }{
		{"name\r\nKr\xeata\r\n", "", "line 2 is not valid UTF-8: save the file as UTF-8"},
		{"name\ra\rKr\xeata", "", "line 3 is not valid UTF-8"},
		{"\ufeffKr\xeata", "windows-1250", "line 1 is not valid UTF-8"},
		{"Kr\xeata", "utf-8", "line 1 is not valid utf-8"},
		{"a\x00b\x00", "", "line 1 is not valid UTF-8"},
		{"\x00a\x00b", "windows-1252", "line 1 is not valid windows-1252"},
		{"\xff\xfea\x00\n\x00b", "", "line 2 is not valid UTF-16"},
		{"a\n\x81", "shift_jis", "line 2 is not valid shift_jis"},
		{"a", "polish", `the encoding "polish" is unknown`},
	} {
		got, err := DecodeAs([]byte(c.file), c.encoding)
		if got != nil || err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q in %q: %q, %v; want the error %q", c.file, c.encoding, got, err, c.want)
		}
	}
}

package command

import (
	"strings"
	"testing"

	"dormouse/codec/platform"
)

func TestFirmwareUpdate(t *testing.T) {
	for text, want := range map[string]platform.FirmwareUpdate{
		"fwupdate meter;2.0;coap://h/a;b?c=1":    {Name: "meter", Version: "2.0", URL: "coap://h/a;b?c=1"},
		"fwupdate Water meter ; 2.0 ; http://h/": {Name: "Water meter", Version: "2.0", URL: "http://h/"},
		"fwupdate -f meter;2.0":                  {Name: "meter", Version: "2.0", Force: true},
		`fwupdate "a;b";"1\"";`:                  {Name: "a;b", Version: `1"`},
	} {
		if got := parseOne(t, text).Firmware; *got != want {
			t.Errorf("%s: %+v", text, got)
		}
	}
}

// Whatever c8y_Firmware holds, its command is one line that means the same.
func FuzzFirmwareCommand(f *testing.F) {
	f.Add("-f a", `";`, "http://h/;", true)
	f.Add("", "", "/inventory/binaries/1", false)
	f.Add("a", "x://y", "", false)
	f.Fuzz(func(t *testing.T, name, version, url string, force bool) {
		clean := func(s string) string { return strings.TrimSpace(strings.ToValidUTF8(s, "")) }
		u := platform.FirmwareUpdate{Name: clean(name), Version: clean(version), URL: clean(url), Force: force}
		if u.Check() != nil {
			return
		}
		if lines, err := Parse(u.Command()); err != nil || len(lines) != 1 || *lines[0].Firmware != u {
			t.Errorf("%s: %+v, %v", u.Command(), lines, err)
		}
	})
}

func TestSoftwareUpdate(t *testing.T) {
	for _, text := range []string{`swupdate -only []`, `swupdate [{"name":"a","action":"delete"},{"name":"b \"","version":"1","url":"coap://h/a?b&c","force":true}]`} {
		if l := parseOne(t, text); l.Software.Command() != text || l.Firmware == nil || !UpdatesFirmware(text) {
			t.Errorf("%s: %+v", text, l)
		}
	}
	for _, rest := range []string{`[]`, `null`, `-only`, `{}`, `[{"name":"a","version":"1"}] x`, `[{"name":"a","version":"1","forse":true}]`, `[{"name":"a\n","version":"1"}]`} {
		if _, err := Parse("swupdate " + rest); err == nil {
			t.Errorf("%s was taken", rest)
		}
	}
}

func TestChangesObject(t *testing.T) {
	for text, want := range map[string]bool{
		"writeb /5/0/0 00": true, "execute /5/0/2": true, "cwrite /1/0/1 60 /5/0/1 x": true,
		`coap {"method":"put","uri":"/5/0/0"}`: true, `coap {"method":"put","uri":"/50/0/0"}`: false,
		`coap {"method":"get","uri":"/5"}`: false, "read /5": false, "write /1/0/5 60": false,
	} {
		if l := parseOne(t, text); l.ChangesObject(&Device{}, 5) != want {
			t.Errorf("%s: want %v", text, want)
		}
	}
}

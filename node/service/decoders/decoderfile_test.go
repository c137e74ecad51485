package decoders

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"
)

type fileCase struct{ file, want, fault string }

func (c fileCase) check(t *testing.T, got string, err error) {
	t.Helper()
	if got != c.want || (err != nil) != (c.fault != "") || err != nil && !strings.Contains(err.Error(), c.fault) {
		t.Errorf("%q: got %q, %v; want %q, %q", c.file, got, err, c.want, c.fault)
	}
}

var scripts = []fileCase{
	{file: "\ufeffa\r\nb\r\r\nc\r", want: "a\nb\nc\n"},
	{file: "\xff\xfe'\x00\xb0\x00'\x00\r\x00\n\x00", want: "'°'\n"},
	{file: "a='//' // M\xfcller's\n/* \xa9\n\xe9 */", want: "a='//' // Müller's\n/* ©\né */"},
	{file: "u=['\xb0C','\xb5g/m\xb3','ü\ufffd']", want: "u=['°C','µg/m³','ü\ufffd']"},
	{file: "// \xe4\nt='Z\xe4hler'", fault: "line 2 is not valid UTF-8"},
	{file: "t='http://z\xe4hler'", fault: "line 1"},
	{file: "t=`\n// \xe4`", fault: "line 2"},
	{file: "/\\//.test('\xe4')", fault: "line 1"},
	{file: "t='m\xb3yn'", fault: "line 1"},  // Windows-1250
	{file: "t='\xa1C'", fault: "line 1"},    // Mac OS Roman
	{file: "t='\xb5\xe7'", fault: "line 1"}, // GBK
	{file: "\ufeff \r\n", fault: "empty"},
}

func TestScript(t *testing.T) {
	for _, c := range scripts {
		got, err := ReadScript([]byte(c.file))
		c.check(t, got, err)
	}
}

var outputs = []fileCase{
	{file: "\ufeff{\"unit\":\"\xb0C\",\"a\":1}", want: `{"unit":"°C","a":1}`},
	{file: "type: 4.10 # Z\xe4hler \x96 \x85time: x\r\nunit: m\xb3", want: `{"type":"4.10","unit":"m³"}`},
	{file: "{\"text\":\"a #Z\xe4hler\"}", fault: "line 1 is not valid UTF-8"},
	{file: "{\"type\":\"a\",\n\"type\":\"b\"}", fault: "duplicate key"},
	{file: "{\"type\":\"a\",\n}", fault: "line 2"},
	{file: "null", fault: "must contain an object"},
}

func TestOutput(t *testing.T) {
	for _, c := range outputs {
		got, err := ReadOutput([]byte(c.file))
		c.check(t, string(got), err)
	}
}

func FuzzFiles(f *testing.F) {
	for _, c := range append(scripts, outputs...) {
		f.Add([]byte(c.file))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if script, _ := ReadScript(data); !utf8.ValidString(script) || strings.Contains(script, "\r") {
			t.Errorf("the script is %q", script)
		}
		if output, err := ReadOutput(data); err == nil && (!json.Valid(output) || !utf8.Valid(output)) {
			t.Errorf("the output is %q", output)
		}
	})
}

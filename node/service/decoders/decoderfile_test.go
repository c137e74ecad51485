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
	{file: "u=['°C','ü\ufffd']", want: "u=['°C','ü\ufffd']"},
	{file: "a=1\n// M\xfcller's", fault: "line 2 is not valid UTF-8"},
	{file: "u='\xb0C'", fault: "line 1 is not valid UTF-8"},
	{file: "\ufeff \r\n", fault: "empty"},
}

func TestScript(t *testing.T) {
	for _, c := range scripts {
		got, err := ReadScript([]byte(c.file))
		c.check(t, got, err)
	}
}

var outputs = []fileCase{
	{file: "\ufeff{\"unit\":\"°C\",\"a\":1}", want: `{"unit":"°C","a":1}`},
	{file: "type: 4.10 # Zähler\r\nunit: m³", want: `{"type":"4.10","unit":"m³"}`},
	{file: "{\"text\":\"a #Z\xe4hler\"}", fault: "line 1 is not valid UTF-8"},
	{file: "{\"type\":\"a\",\n\"type\":\"b\"}", fault: "duplicate key"},
	{file: "{\"type\":\"a\"\n\"unit\":\"m\"}", fault: "did not find expected ',' or '}'"},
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

package yamlfile

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
)

var files = []struct{ file, want, fault string }{
	{file: `{"id": 18446744073709551615, "list": [1.50, {"a": null}, []]}`, want: `{"id":18446744073709551615,"list":[1.50,{"a":null},[]]}`},
	{file: "\ufeff\r\n{\r\n\t\"name\": \"\\ud83d\\ude00\"\r\n}\r\n", want: `{"name":"😀"}`},
	{file: "\xff\xfea\x00:\x00 \x001\x00", want: `{"a":1}`},
	{file: "\ufeff---\r\nversion: 4.10\r\nshare: 4.10 # of all\r\n", want: `{"share":4.10,"version":"4.10"}`},
	{file: "a: [010, 0x10, 01:00, 2027-03-01, yes, True, '5', ~, 1e3]", want: `{"a":["010","0x10","01:00","2027-03-01","yes",true,"5",null,1e3]}`},
	{file: "b:\n  version: true\n  id: 18446744073709551615", want: `{"b":{"id":18446744073709551615,"version":"true"}}`},
	{file: "{version: 4.10, a: [1,]}", want: `{"a":[1],"version":"4.10"}`},

	{file: "", fault: "must contain an object"},
	{file: "- a", fault: "must contain an object"},
	{file: "name=a", fault: "lines of key: value"},
	{file: "a: 1\na: 2", fault: `line 2: duplicate key "a"`},
	{file: "{\"b\": {\"a\": 1,\n\"a\": 2}}", fault: `line 2: duplicate key "a"`},
	{file: `{"a": 1} {"a": 2}`, fault: "did not find expected <document start>"},
	{file: "{\"a\": \"Z\xe4hler\"}", fault: "not valid UTF-8"},
	{file: "a: 1\n---\na: 2", fault: "only one YAML document"},
	{file: "a:\n\tb: 1", fault: "line 2: found character that cannot start any token"},
	{file: "// plan\n{\n\"a\": 1\n}", fault: "line 3: mapping values are not allowed"},
	{file: "a:\n  - b: 1\n    c: 2\n  - b: 3\n   c: 4\nd: 5", fault: "did not find expected '-' indicator"},
	{file: "a: 1\nb: \"open\nc: 2\nd: 3\n", fault: "line 2: "},
	{file: "a: 1\nb: [1, 2\nc: 2\nd: 3\n", fault: "did not find expected ',' or ']'"},
	{file: "a: 1\ntext: {value} low", fault: "did not find expected key"},
	{file: "filter: *", fault: "did not find expected alphabetic or numeric character"},
	{file: "a: 1\nfilter: ! group:North", fault: "line 2: a value that begins with ! must be in quotes"},
	{file: "filter: !old hw:A", fault: "must be in quotes"},
	{file: "a: &x [*x]", fault: "must be in quotes"},
	{file: "version: “4.2”", fault: "typographic quotes"},
}

func TestReadObject(t *testing.T) {
	for _, c := range files {
		object, err := ReadObject([]byte(c.file), "version")
		if c.fault != "" {
			if err == nil || !strings.Contains(err.Error(), c.fault) {
				t.Errorf("%q: %v, want %q", c.file, err, c.fault)
			}
		} else if got, _ := json.Marshal(object); err != nil || string(got) != c.want {
			t.Errorf("%q: %s, %v; want %s", c.file, got, err, c.want)
		}
	}
}

// Whatever is read can be written as JSON, and reads the same again.
func FuzzReadObject(f *testing.F) {
	for _, c := range files {
		f.Add([]byte(c.file))
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		object, err := ReadObject(file, "version")
		if err != nil {
			return
		}
		text, err := json.Marshal(object)
		if err != nil {
			t.Fatal(err)
		}
		if again, err := ReadObject(text); err != nil || !reflect.DeepEqual(again, object) {
			t.Errorf("%s is read as %v, %v", text, again, err)
		}
	})
}

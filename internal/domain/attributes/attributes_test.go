package attributes

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"dormouse/codec/platform"
)

// fragmentWith returns a fragment with the given number of attributes.
func fragmentWith(count int) string {
	values := map[string]string{}
	for i := range count {
		values[fmt.Sprint("a", i)] = "x"
	}
	return string(Encode(values))
}

func TestValidate(t *testing.T) {
	longest := `{"` + strings.Repeat("n", MaxName) + `":"` + strings.Repeat("ü", MaxValue/2) + `"}`
	for sent, stored := range map[string]string{
		`{"customer":"004711","address":"=A1"}`:    `{"address":"=A1","customer":"004711"}`,
		`{"a":" Su\u0308d 1\r\nKiel\u00a0\u200b"}`: `{"a":"Süd 1 Kiel"}`,
		`{"a":"x","b":"","c":null,"d":" "}`:        `{"a":"x"}`,
		`{}`:                                       `null`,
		`null`:                                     `null`,
		longest:                                    longest,
		fragmentWith(MaxCount):                     fragmentWith(MaxCount),
		`{"a":"Mill\u00a0Lane  3"}`:                `{"a":"Mill Lane 3"}`,
	} {
		if got, err := Validate([]byte(sent)); err != nil || string(got) != stored {
			t.Errorf("%s is stored as %s, want %s; %v", sent, got, stored, err)
		}
	}
	for sent, message := range map[string]string{
		`"text"`:             "must be a JSON object",
		`{"a":"1","a":"2"}`:  "different names",
		`{"Customer":"1"}`:   `invalid name "Customer"`,
		`{"":"1"}`:           `invalid name ""`,
		`{"customer":4711}`:  "customer must be a string",
		`{"a":{"b":"text"}}`: "a must be a string",

		`{"` + strings.Repeat("n", MaxName+1) + `":"1"}`:  "invalid name",
		`{"a":"` + strings.Repeat("x", MaxValue+1) + `"}`: "has 129 bytes, but the limit is 128",
		fragmentWith(MaxCount + 1):                        "has 17 attributes, but the limit is 16",
	} {
		if _, err := Validate([]byte(sent)); err == nil || !strings.Contains(err.Error(), message) {
			t.Errorf("%s: %v, want %s", sent, err, message)
		}
	}
}

func TestStoredFragmentCanBeSentBack(t *testing.T) {
	change := platform.Fragments{{Name: Fragment, Raw: []byte(`[1]`)}}
	if _, err := ValidateChange(change, []byte(`[1]`)); err != nil {
		t.Error(err)
	}
	if _, err := ValidateChange(change, []byte(`[2]`)); err == nil {
		t.Error("a changed invalid fragment is accepted")
	}
}

func TestReadSkipsInvalidEntries(t *testing.T) {
	for fragment, want := range map[string]map[string]string{
		``:                                       nil,
		`["a"]`:                                  nil,
		`{"a":"1","B":"2","c":3,"d":"","a":"4"}`: {"a": "1"},
		`{"a":"` + strings.Repeat("x", 300) + `","b":"\"\u00fc"}`: {"b": `"ü`},
	} {
		if set := Read([]byte(fragment)); !maps.Equal(set.Map(), want) || set.Get("a") != want["a"] {
			t.Errorf("%s is read as %q", fragment, set.Map())
		}
	}
	if got := Read([]byte(fragmentWith(40))).Map(); len(got) != MaxCount {
		t.Errorf("%d attributes are read", len(got))
	}
}

// FuzzValidate checks that a validated fragment is valid, and that Read returns all of it.
func FuzzValidate(f *testing.F) {
	f.Add([]byte(`{"customer":"004711","address":" Su\u0308d\n1"}`))
	f.Fuzz(func(t *testing.T, sent []byte) {
		Read(sent).Map()
		stored, err := Validate(sent)
		if err != nil {
			return
		}
		again, err := Validate(stored)
		if read := Encode(Read(stored).Map()); err != nil || string(again) != string(stored) || string(read) != string(stored) {
			t.Errorf("%s becomes %s, and is read as %s; %v", stored, again, read, err)
		}
	})
}

func TestParseDegrees(t *testing.T) {
	for text, want := range map[string]string{
		"53.5511": "53.5511", "53,5511": "53.5511", " -9,5° ": "-9.5", "−90": "-90", "+.5": "0.5", "5,35E+01": "53.5",
		"53.551086123456": "53.5510861", "-0,00000001": "0", "0.0000001": "0.0000001",
		"90.1": "", "53.551.086": "", "53551086": "", "53°33'04\"N": "", "NaN": "", "0x10": "", "1_0": "", "": "",
	} {
		degrees, err := ParseDegrees(text, MaxLatitude)
		if (err != nil) != (want == "") || err == nil && FormatDegrees(degrees) != want {
			t.Errorf("%q is %v, want %q; %v", text, degrees, want, err)
		}
	}
}

package devicetype

import (
	"strings"
	"testing"

	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
)

// What lies on disks already: these bytes must not change, nor what they mean.
func TestStoredMapping(t *testing.T) {
	event := func(type_ string) string { return `{"event":{"type":"` + type_ + `","text":"x"}` }
	for _, c := range []struct {
		edited, stored, ofInstance7 string
	}{
		{event("a") + `}`, event("a") + `}`, "a"},
		{event("a{{instance}}") + `}`, event("a{instance}") + `}`, "a{instance}"},
		{event("a{{{instance}}}") + `}`, event("a{{instance}}") + `}`, "a{{instance}}"},
		{event("a{value}") + `}`, event("a{value}") + `}`, "a{value}"},
		{`{"event":{"type":"a","text":"{{value}} {{{limit}}}"}}`, `{"event":{"type":"a","text":"{value} {{limit}}"}}`, "a"},
		{`{"event":{"type":"a","text":"{value}"}}`, `{"event":{"type":"a","text":"{value}"},"version":2}`, "a"},
		{event("a{instance}{{instance}}") + `}`, event("a{instance}{{instance}}") + `,"version":2}`, "a7{instance}"},
	} {
		m, err := ParseMapping([]byte(c.edited), nil)
		if got := string(AppendStoredMapping(nil, &m)); err != nil || got != c.stored {
			t.Errorf("%s is stored as %s: %v", c.edited, got, err)
		}
		m, err = ParseStoredMapping([]byte(c.stored))
		if got := string(AppendMapping(nil, &m)); err != nil || got != c.edited || Expand(m.Event.Type, 7) != c.ofInstance7 {
			t.Errorf("%s is read as %s, and gives %s: %v", c.stored, got, Expand(m.Event.Type, 7), err)
		}
	}
	if _, err := ParseStoredMapping([]byte(`{"version":3}`)); err == nil {
		t.Error("a later version is read")
	}
}

// An earlier release may have stored each of these.
func TestLimitsOfNewMappings(t *testing.T) {
	pattern := func(value string) string { return `{"type":"regex","rule":"matches","value":"` + value + `"}` }
	for mapping, fault := range map[string]string{
		`{"measurement":{"type":"t","series":"a{instance}.b{instance}"}}`:                       "more than once",
		`{"measurement":{"type":"t","series":"a.b1{instance}"}}`:                                "next to a digit",
		`{"validation":[[` + pattern(strings.Repeat("(.*){1000}", 10)) + `]]}`:                  "validation[0][0].value: the regular expression is too complex: with its repetitions expanded, it has 5",
		`{"validation":[[` + strings.Repeat(pattern(".{0,1000}")+",", 5) + pattern("a") + `]]}`: "together",
	} {
		if _, err := ParseMapping([]byte(mapping), nil); err == nil || !strings.Contains(err.Error(), fault) {
			t.Errorf("%s: %v, want %q", mapping, err, fault)
		}
		if _, err := ParseStoredMapping([]byte(mapping)); err != nil {
			t.Errorf("%s does not open: %v", mapping, err)
		}
	}
}

func TestUnitIsObservedWithItsValue(t *testing.T) {
	o := model.Core().Object(3303, lwm2m.V1_0)
	m, err := ParseMappings([]byte(`{"5700":{"measurement":{"type":"t","series":"T","unitFromDevice":true},"autoObserve":true}}`), o)
	if err != nil {
		t.Fatal(err)
	}
	instance := lwm2m.NewPath(3303, 0)
	set := NewSet(&Uploads{Objects: []*model.Object{o}, Mappings: map[Key]Mappings{KeyOf(o): m}}, nil)
	if got := set.Observed(link.ObjectList{Objects: []link.Object{{Path: instance}}}, lwm2m.V1_0); len(got) != 1 || got[0].Path != instance {
		t.Errorf("observed: %v", got)
	}
}

func TestExpandValue(t *testing.T) {
	for text, want := range map[string]string{
		"": "", "{": "{", "is {value}, limit {limit}": "is {limit}, limit 30", "{{value}} {{{limit}}} {other}": "{value} {{limit}} {other}",
	} {
		if got := ExpandValue(text, "{limit}", "30"); got != want {
			t.Errorf("%q reads %q, want %q", text, got, want)
		}
	}
}

package objects

import (
	"strings"
	"testing"

	"dormouse/actors/command"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
)

func TestEveryCommandHasExamplesThatParse(t *testing.T) {
	for _, u := range command.Usages() {
		help := shellHelpFor("help " + u.Name)
		if len(help) != 1 || help[0].Does == "" {
			t.Fatalf("shellManual lacks %s", u.Name)
		}
		for _, example := range help[0].Examples {
			if lines, err := command.Parse(example); err != nil || lines[0].Verb.String() != u.Name {
				t.Errorf("%s: %q: %v", u.Name, example, err)
			}
		}
	}
}

func TestShellCompletion(t *testing.T) {
	c := shellCompleter{
		objects: []devicetype.ListedJSON{
			{Object: 3, Name: "Device", Instances: []uint16{0}, Resources: []devicetype.ResourceJSON{
				{ID: 4, Name: "Reboot", Operations: "E"}, {ID: 9, Name: "Battery Level", Operations: "R"}, {ID: 14, Name: "UTC Offset", Operations: "RW"},
			}},
			{Object: 3424, Name: "Water meter", Instances: []uint16{0}, Resources: []devicetype.ResourceJSON{{ID: 7, Name: "Valve", Operations: "RW", Type: "Boolean"}}},
		},
		lastValues: func(lwm2m.Path) []platform.LastValueJSON {
			return []platform.LastValueJSON{{Path: "/3/0/14", Value: []byte(`"+02:00"`)}}
		},
	}
	for line, want := range map[string]string{
		"re":                   "read ",
		"help di":              "discover ",
		"read WAT":             "/3424/0|/3424/0/7",
		"read lev":             "/3/0/9",
		"read /3/0/":           "/3/0/9|/3/0/14",
		"read /3/0/9 ":         "",
		"cread /3/0/9 val":     "/3424/0/7",
		"execute ":             "/3/0/4",
		"create wat":           "/3424",
		"write -r ":            "/3/0/14|/3424/0/7",
		"write /3/0/14 ":       `"+02:00"`,
		"write /3424/0/7 f":    "false",
		"write nonsense ":      "",
		"writeattr /3/0/9 pm":  "pmin=|pmax=",
		"serialization senml_": "SENML_JSON|SENML_CBOR",
	} {
		var got []string
		for _, offer := range c.complete(line) {
			got = append(got, offer.Text)
		}
		if strings.Join(got, "|") != want {
			t.Errorf("%q: got %q, want %s", line, got, want)
		}
	}
}

func TestShellErrorPointsAtItsPlace(t *testing.T) {
	e := findShellError("read /3\ncwrite /3/0/15 Zürich nopath 1")
	if e == nil || e.Line != 2 || e.Before != "cwrite /3/0/15 Zürich " || e.After != "nopath 1" {
		t.Errorf("%#v", e)
	}
}

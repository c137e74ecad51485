package ui

import (
	"strings"
	"testing"

	"dormouse/actors/command"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/client"
	"dormouse/node/ui/words"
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
		objects: []deviceObject{
			{ObjectID: 3, Name: "Device", Instances: []int{0}, Resources: []resourceDefinition{
				{ID: 4, Name: "Reboot", Operations: "E"}, {ID: 9, Name: "Battery Level", Operations: "R"}, {ID: 14, Name: "UTC Offset", Operations: "RW"},
			}},
			{ObjectID: 3424, Name: "Water meter", Instances: []int{0}, Resources: []resourceDefinition{{ID: 7, Name: "Valve", Operations: "RW", Type: "Boolean"}}},
		},
		lastValues: func(lwm2m.Path) []lastValue { return []lastValue{{Path: "/3/0/14", Value: []byte(`"+02:00"`)}} },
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

func TestEachLineHasItsOwnResult(t *testing.T) {
	o := operation{client.Operation{Results: []client.LineResult{
		{Code: "2.05", Values: []byte(`{"/1/0/1":60}`)}, {Code: "2.04"}, {Code: "2.05", Values: []byte(`{"/1/0/1":90}`)},
		{Code: "2.05", Values: []byte(`{"/3/0/9":{"pmin":"5"}}`)},
	}}}
	o.Command.Text = "read /1/0/1\nwrite /1/0/1 90\nread /1/0/1\ndiscover /3/0/9"
	o.Command.Result = "/1/0/1 Lifetime: 60\n2.04 Changed\n/1/0/1 Lifetime: 90\n</3/0/9>;pmin=5"
	for i, want := range []string{"/1/0/1 Lifetime: 60", "2.04 Changed", "/1/0/1 Lifetime: 90", `/3/0/9 {"pmin":"5"}`} {
		if got := newLineViews(&o)[i].Result; got != want {
			t.Errorf("line %d: got %q, want %q", i+1, got, want)
		}
	}
}

func TestAnUpdateTellsItsProgress(t *testing.T) {
	o := operation{client.Operation{Status: "EXECUTING", FirmwareStatus: &platform.FirmwareStatus{Text: "Installing."}}}
	o.Firmware.Name, o.Firmware.Version = "meter", "2.0"
	if opView := newOperationView(&o, words.Clock{}); opView.Text != "Update the firmware to meter 2.0" || opView.Says.Before != "Installing." || opView.Cancellable {
		t.Errorf("%+v", opView)
	}
}

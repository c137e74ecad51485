package endpoint

import (
	"fmt"
	"testing"

	"dormouse/actors/command"
	"dormouse/codec/lwm2m"
)

func TestChangedPaths(t *testing.T) {
	created := command.InstanceChange{Present: []lwm2m.Path{lwm2m.NewPath(3303, 1)}}
	for text, want := range map[string]string{
		`write /1/0 {"2":60,"3":90}`:  "[/1/0/2 /1/0/3]",
		`write -r /1/0 {"2":60}`:      "[/1/0]",
		`write /11/0/7 {"1":"a"}`:     "[/11/0/7 /11/0/7]",
		"writeb /19/0/0/0 00ff":       "[/19/0/0/0]",
		"delete /3303/1":              "[/3303/1]",
		"create /3303":                "[/3303/1]",
		"execute /3303/0/5605":        "[/3303/0]",
		"execute /3/0/12":             "[/3/0/11]",
		"execute /3/0/5":              "[/]",
		"execute /3/0/4":              "[]",
		"writeattr /3303/0/5700 gt=1": "[]",
	} {
		lines, err := command.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(changedPaths(&lines[0], created)); got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}

package cli

import (
	"encoding/json"
	"strings"
	"testing"

	"dormouse/internal/util/cmdtree"
)

const hostileText = "a\x1b[2J\u009b\u202e\r\x7f"

// commandNames is a cmdtree.Page that collects the names of the commands that this package defines.
type commandNames []string

func (c *commandNames) Heading(level int, title string) {
	if level == 2 && title != "help" {
		*c = append(*c, title)
	}
}

func (*commandNames) Code([]string)        {}
func (*commandNames) Paragraph(string)     {}
func (*commandNames) List([]cmdtree.Entry) {}

func TestEveryCommandEscapesItsOutput(t *testing.T) {
	var commands commandNames
	cmdtree.WriteReference(&commands)
	if len(commands) < 30 {
		t.Fatalf("the only commands are %q", commands)
	}
	for _, name := range commands {
		var out strings.Builder
		Run(name, []string{"--" + hostileText}, System{In: strings.NewReader(""), Out: &out, Err: &out, Getenv: func(string) string { return "" }})
		if out.Len() == 0 || strings.ContainsAny(out.String(), "\x1b\u009b\u202e\r\x7f") {
			t.Errorf("%s says %q", name, out.String())
		}
	}
}

func TestEscapedJSONKeepsItsMeaning(t *testing.T) {
	var out strings.Builder
	var back string
	if err := json.NewEncoder(escaper{&out}).Encode(hostileText); err != nil || json.Unmarshal([]byte(out.String()), &back) != nil || back != hostileText {
		t.Errorf("%s is %q: %v", out.String(), back, err)
	}
}

func TestACellStaysInItsColumn(t *testing.T) {
	var out strings.Builder
	c := columns{out: &out}
	_ = c.row("a\nb\x9b", "1")
	if err := c.end(c.row("ä", "2")); err != nil || out.String() != `a\u000ab\ufffd  1`+"\nä               2\n" {
		t.Errorf("%q, %v", out.String(), err)
	}
}

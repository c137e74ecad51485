package program

import (
	_ "embed"
	"fmt"
	"regexp"
	"strings"

	"dormouse/codec/release"
	"dormouse/node/cli"
)

const manualUsage = `Usage:
  dormouse manual

Prints the manual page, in the format of man(7). To read it without installing it:

  dormouse manual | man -l -
`

//go:embed dormouse.1.in
var manualFrame string

func manual(_ []string, system cli.System) error {
	var sections strings.Builder
	for _, c := range commands() {
		// The flags of the login stand once, in the frame.
		usage := strings.Replace(usageOf(c), cli.LoginUsage, "", 1)
		fmt.Fprintf(&sections, ".SS %s\n%s", escape(c.Name), roff(strings.TrimPrefix(usage, "Usage:\n")))
	}
	_, err := strings.NewReplacer(
		"@VERSION@", release.Version,
		"@FLAGS@\n", roff(nodeFlags()),
		"@LOGIN@\n", roff(cli.LoginUsage),
		"@COMMANDS@\n", sections.String(),
	).WriteString(system.Out, manualFrame)
	return err
}

// flagEntry splits a line into the flag, the form of its value, and the explanation.
var flagEntry = regexp.MustCompile(`^  (--\S+)( [A-Z][A-Z_=]*\b| \S+\|\S+)?\s*(.*)`)

// roff converts a usage text. Its paragraphs are lists of flags, indented examples, or prose.
func roff(usage string) string {
	var out strings.Builder
	for paragraph := range strings.SplitSeq(strings.Trim(usage, "\n"), "\n\n") {
		if paragraph = strings.Trim(paragraph, "\n"); !flagEntry.MatchString(paragraph) {
			out.WriteString(".PP\n")
		}
		for line := range strings.SplitSeq(paragraph, "\n") {
			text := escape(strings.TrimSpace(line))
			switch entry := flagEntry.FindStringSubmatch(line); {
			case entry != nil:
				fmt.Fprintf(&out, ".TP\n\\fB%s\\fI%s\\fR\n", escape(entry[1]), escape(entry[2]))
				if entry[3] != "" {
					fmt.Fprintf(&out, "\\&%s\n", escape(entry[3]))
				}
			case strings.HasPrefix(line, "  ") && !strings.HasPrefix(line, "   "):
				fmt.Fprintf(&out, ".br\n\\fB%s\\fR\n", text)
			default:
				fmt.Fprintf(&out, "\\&%s\n", text) // \& keeps a leading dot from being a request
			}
		}
	}
	return out.String()
}

// escape keeps characters as they are typed, so that examples can be copied. Long JSON may
// break after a comma.
var escape = strings.NewReplacer(`",`, `",\:`, `\`, `\e`, `-`, `\-`, `'`, `\(aq`, "`", `\(ga`).Replace

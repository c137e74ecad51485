package guidetest

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// step is a block of shell commands on a page.
type step struct {
	line     int    // where the block begins
	commands string // the text of the block
	output   string // the output that the page shows, if any
}

var (
	fencedBlock   = regexp.MustCompile("(?ms)^( *)```(\\w*)\n(.*?)^ *```$")
	saveAs        = regexp.MustCompile("Save it as `([^`]+)`:\\s*$")
	printsComment = regexp.MustCompile(`# prints "(.*)"`)
)

// parseSteps returns the steps of a page. A block marked sh is a step, and the block marked text that follows
// it in the same section is its output. A comment of the form `# prints "…"` also states an output. A block
// that follows the words "Save it as `name`:" becomes a step that writes that file.
func parseSteps(page string) (steps []step) {
	previousEnd, followsCommands := 0, false
	for _, at := range fencedBlock.FindAllStringSubmatchIndex(page, -1) {
		prose, indent, language := page[previousEnd:at[0]], page[at[2]:at[3]], page[at[4]:at[5]]
		text := strings.ReplaceAll("\n"+page[at[6]:at[7]], "\n"+indent, "\n")[1:]
		s := step{line: strings.Count(page[:at[0]], "\n") + 1, commands: text}
		switch file := saveAs.FindStringSubmatch(prose); {
		case file != nil:
			s.commands = "cat > " + file[1] + " <<'EOF'\n" + text + "EOF\n"
			steps = append(steps, s)
		case language == "sh":
			for _, comment := range printsComment.FindAllStringSubmatch(text, -1) {
				s.output += comment[1] + "\n"
			}
			steps = append(steps, s)
		case language == "text" && followsCommands && !strings.Contains(prose, "\n#"):
			steps[len(steps)-1].output = text
		}
		previousEnd, followsCommands = at[1], language == "sh"
	}
	return steps
}

// varying matches the parts of an output that differ between runs.
var varying = regexp.MustCompile(strings.Join([]string{
	`\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d)?`, // times
	`\b[0-9a-f]{32,}\b|\b\d{15,20}\b|/rd/\S+|^[\w-]{22} `,            // keys and IDs
	`Battery [Ll]evel(:| is) \d+|-?[\d.]+ (Cel|°C|dBm)`,              // the readings of simulated devices
	`\d+ per second`,                      // transfer rates
	`use is \d+ l|least \d+ (hours|days)`, // a leak, whose readings depend on the time of day
	`"address_moved"\} [1-9]\d*`,          // a counter that grows with each message
	`\d+ \{"data"`,                        // the milliseconds that a decoder took
	`CN ?= ?`,                             // newer releases of OpenSSL omit the spaces
}, "|"))

// normalize removes what differs between runs from a line of output, including the widths of columns.
func normalize(line string) string {
	line = strings.TrimPrefix(line, "\uFEFF") // CSV files begin with a byte order mark, which terminals do not show
	return varying.ReplaceAllString(strings.Join(strings.Fields(line), " "), "#")
}

// missingLines returns the lines of the shown output that the real output lacks. The order of lines does not
// matter, because tables are often sorted by random IDs. In the shown output, "…" stands for any text.
func missingLines(shown, real string) (missing []string) {
	var lines []string
	for line := range strings.Lines(real) {
		lines = append(lines, normalize(line))
	}
	for line := range strings.Lines(shown) {
		pattern := regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(normalize(line)), "…", ".*") + "$")
		if line = strings.TrimSpace(line); line != "" && line != "…" && !slices.ContainsFunc(lines, pattern.MatchString) {
			missing = append(missing, line)
		}
	}
	return missing
}

func TestParseSteps(t *testing.T) {
	page := strings.ReplaceAll(`Save it as 'a.json':

'''json
{}
'''

1. Run:

   '''sh
   one
     two
   '''

   '''text
   done
   '''

'''sh
three # prints "3"
'''

## Errors

'''text
an example of an error
'''
`, "'", "`")
	want := []step{
		{line: 3, commands: "cat > a.json <<'EOF'\n{}\nEOF\n"},
		{line: 9, commands: "one\n  two\n", output: "done\n"},
		{line: 18, commands: "three # prints \"3\"\n", output: "3\n"},
	}
	if got := parseSteps(page); !slices.Equal(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

func TestMissingLines(t *testing.T) {
	for _, c := range []struct {
		shown, real string
		missing     int
	}{
		{"a  b\nc", "c\nmore\na b", 0},
		{"9388687276891472660  2026-12-25T23:23:42Z", "403391895357517190 2027-01-01T00:00:00Z", 0},
		{"…\nPAUSED: …", "PAUSED: for a reason", 0},
		{"done (2.04)", "done (4.04)", 1},
		{"2 created\n1 updated", "3 created", 2},
		{"active", "not active", 1},
	} {
		if got := missingLines(c.shown, c.real); len(got) != c.missing {
			t.Errorf("%q in %q: the lines %q are missing, want %d lines", c.shown, c.real, got, c.missing)
		}
	}
}

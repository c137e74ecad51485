package cmdtree

import (
	"fmt"
	"io"
	"strings"
)

// Page writes help text in one output format: plain text for a terminal, man(7) markup, or Markdown.
type Page interface {
	// Heading begins a section. The levels are 1 to 3.
	Heading(level int, title string)
	// Paragraph writes a paragraph of prose. Line breaks in the text are treated as spaces.
	Paragraph(text string)
	// Code writes lines verbatim, without wrapping them.
	Code(lines []string)
	// List writes terms with their explanations.
	List(entries []Entry)
}

// Entry is one item of a list in the help: the name of a flag or command, and its explanation.
type Entry struct{ Term, Text string }

// Text implements Page by writing plain text for a terminal.
type Text struct {
	Out    io.Writer
	indent string // the indentation of paragraphs below a heading
	gap    string // written before the next block: an empty line, except at the top and below a heading
}

// These are the widths that Text uses, in columns.
const (
	textWidth    = 80
	maxTermWidth = 22 // a longer term gets a line of its own
)

func (t *Text) writeBlock(text string) {
	fmt.Fprint(t.Out, t.gap, text)
	t.gap = "\n"
}

// Heading implements Page.
func (t *Text) Heading(_ int, title string) {
	t.writeBlock(title + ":\n")
	t.indent = "  "
	t.gap = ""
}

// Paragraph implements Page.
func (t *Text) Paragraph(text string) { t.writeBlock(wrap(t.indent, text)) }

// Code implements Page.
func (t *Text) Code(lines []string) {
	margin := t.indent + "  "
	t.writeBlock(margin + strings.Join(lines, "\n"+margin) + "\n")
}

// List implements Page.
func (t *Text) List(entries []Entry) {
	width := 0
	for _, e := range entries {
		width = max(width, min(len(e.Term), maxTermWidth))
	}
	var list strings.Builder
	for _, e := range entries {
		if len(e.Term) > width {
			list.WriteString("  " + e.Term + "\n")
			e.Term = ""
		}
		list.WriteString(wrap(fmt.Sprintf("  %-*s  ", width, e.Term), e.Text))
	}
	t.writeBlock(list.String())
}

// wrap breaks text into lines of about textWidth columns. The first line begins with prefix, and the
// following lines are indented by the length of prefix.
func wrap(prefix, text string) string {
	var lines strings.Builder
	line := prefix
	for _, word := range strings.Fields(text) {
		if len(line) > len(prefix) && len(line)+len(word) > textWidth {
			lines.WriteString(strings.TrimRight(line, " ") + "\n")
			line = strings.Repeat(" ", len(prefix))
		}
		line += word + " "
	}
	return lines.String() + strings.TrimRight(line, " ") + "\n"
}

func joinLines(text string) string { return strings.Join(strings.Fields(text), " ") }

// Roff implements Page by writing man(7) markup for the manual page.
type Roff struct{ Out io.Writer }

// escapeRoff escapes the characters that roff would otherwise change, so that examples can be copied
// from the manual page. It also allows long JSON to break after a comma. Callers begin each line of
// prose with \&, so that a leading dot is not interpreted as a roff request.
var escapeRoff = strings.NewReplacer(`",`, `",\:`, `\`, `\e`, `-`, `\-`, `'`, `\(aq`, "`", `\(ga`).Replace

// Heading implements Page.
func (r Roff) Heading(level int, title string) {
	if level == 1 {
		title = strings.ToUpper(title)
	}
	fmt.Fprintln(r.Out, []string{1: ".SH", 2: ".SS", 3: ".PP\n.I"}[level], escapeRoff(title))
}

// Paragraph implements Page.
func (r Roff) Paragraph(text string) { fmt.Fprintf(r.Out, ".PP\n\\&%s\n", escapeRoff(joinLines(text))) }

// Code implements Page.
func (r Roff) Code(lines []string) {
	fmt.Fprintln(r.Out, ".PP")
	for _, line := range lines {
		fmt.Fprintf(r.Out, "\\fB%s\\fR\n.br\n", escapeRoff(line))
	}
}

// List implements Page.
func (r Roff) List(entries []Entry) {
	for _, e := range entries {
		name, value, _ := strings.Cut(escapeRoff(e.Term), " ")
		fmt.Fprintf(r.Out, ".TP\n\\fB%s\\fI %s\\fR\n\\&%s\n", name, value, escapeRoff(joinLines(e.Text)))
	}
}

// Markdown implements Page by writing Markdown for the documentation. The caller must write the
// document's title.
type Markdown struct{ Out io.Writer }

var escapeMarkdown = strings.NewReplacer(`*`, `\*`, `<`, `\<`, `|`, `\|`).Replace

// Heading implements Page.
func (m Markdown) Heading(level int, title string) {
	fmt.Fprintf(m.Out, "\n%s %s\n", strings.Repeat("#", level+1), title)
}

// Paragraph implements Page.
func (m Markdown) Paragraph(text string) { fmt.Fprint(m.Out, "\n", wrap("", escapeMarkdown(text))) }

// Code implements Page.
func (m Markdown) Code(lines []string) {
	fmt.Fprintf(m.Out, "\n```\n%s\n```\n", strings.Join(lines, "\n"))
}

// List implements Page.
func (m Markdown) List(entries []Entry) {
	fmt.Fprint(m.Out, "\n| flag | meaning |\n|---|---|\n")
	for _, e := range entries {
		fmt.Fprintf(m.Out, "| `%s` | %s |\n", escapeMarkdown(e.Term), escapeMarkdown(joinLines(e.Text)))
	}
}

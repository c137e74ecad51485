package cmdtree

import (
	"fmt"
	"io"
	"strings"
)

// Page writes help in one format: for a terminal, for man(7), or as Markdown.
type Page interface {
	// Heading begins a section. The levels are 1 to 3.
	Heading(level int, title string)
	// Paragraph writes prose. Its line breaks mean nothing.
	Paragraph(text string)
	// Code writes lines exactly as they are typed.
	Code(lines []string)
	// List writes terms with their explanations.
	List(entries []Entry)
}

// Entry is a flag or a command, with its explanation.
type Entry struct{ Term, Text string }

// Text is the Page for a terminal.
type Text struct {
	Out    io.Writer
	indent string // of paragraphs below a heading
	gap    string // before the next block: an empty line, except at the top and below a heading
}

// Columns of Text.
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
	t.indent, t.gap = "  ", ""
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

// wrap breaks text into lines. The first begins with prefix, and the others are indented as far.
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

// Roff is the Page for man(7).
type Roff struct{ Out io.Writer }

// escapeRoff keeps characters as they are typed, so that examples can be copied. Long JSON may
// break after a comma. Each line of text also begins with \&, so that a leading dot is no request.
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

// Markdown is the Page for docs. The caller writes the title.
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

package results

import (
	"fmt"
	"io"
	"strings"
	"unicode/utf8"
)

// WriteText writes one run, or several side by side, for a terminal.
func WriteText(w io.Writer, reports ...*Report) error {
	all := runs(reports)
	var parts []string
	for _, t := range append(all.tables(), all.thresholds()) {
		if len(t.Rows) > 0 {
			parts = append(parts, t.text())
		}
	}
	for _, warning := range all.warnings() {
		parts = append(parts, warning+"\n")
	}
	_, err := io.WriteString(w, strings.Join(parts, "\n"))
	return err
}

// text aligns words to the left and numbers to the right.
func (t table) text() string {
	rows := [][]string{t.Head}
	for _, cells := range t.Rows {
		var row []string
		for _, c := range cells {
			row = append(row, strings.TrimSuffix(c.Text+" "+c.Change, " "))
		}
		rows = append(rows, row)
	}
	lines := make([]string, len(rows))
	for column := range t.Head {
		width := 0
		for _, row := range rows {
			width = max(width, utf8.RuneCountInString(row[column]))
		}
		if column < t.Labels {
			width = -width
		}
		for i, row := range rows {
			lines[i] += fmt.Sprintf("%*s  ", width, row[column])
		}
	}
	text := t.Title + "\n"
	for _, line := range append(lines, t.Notes...) {
		text += "  " + strings.TrimRight(line, " ") + "\n"
	}
	return text
}

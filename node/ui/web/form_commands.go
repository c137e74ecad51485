package web

import (
	"strings"

	"dormouse/node/view"
)

// HazardWarning returns a warning about those commands in the posted field "text" whose hazard level is at
// least the given one, or "" if there are none. A form that shows the warning posts it back in the field
// "warned", so that MustWarn can tell that the user has seen it.
func HazardWarning(v *Visit, least view.Hazard) string {
	const maxWarnings = 5 // more warnings than this would push the form out of view
	warnings := view.HazardWarnings(strings.Join(CommandLines(v.PostFormValue("text")), "\n"), least)
	if len(warnings) > maxWarnings {
		return strings.Join(append(view.HazardWarnings(ShellText(v), view.Interrupts),
			"Many of these commands execute a resource or delete an instance."), " ")
	}
	return strings.Join(warnings, " ")
}

// MustWarn reports whether the posted commands have a warning that the user has not seen yet.
func MustWarn(v *Visit, least view.Hazard) bool {
	warning := HazardWarning(v, least)
	return warning != "" && warning != v.PostFormValue("warned")
}

// CommandLines returns the lines of a text that are not blank, trimmed.
func CommandLines(text string) (lines []string) {
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

// ShellText returns the posted command text, with the browser's CR LF turned into LF.
func ShellText(v *Visit) string {
	return NormalizeText(v.PostFormValue("text"))
}

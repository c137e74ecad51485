package command

import (
	"encoding/json"
	"strings"

	"dormouse/codec/platform"
)

// LineDetails recovers the values in the texts that [Line.Result] has written for an operation. An operation stores
// the names of resources and of response codes only within these texts.
//
// The argument results is the JSON array of the lines' results (see [Result.AppendJSON]), and text is their joined
// Text. The returned list has one entry for each result, and is nil if results is not such an array. The entries
// list the names of the resources only if withResources is true.
func LineDetails(results json.RawMessage, text string, withResources bool) []platform.LineDetails {
	var lines []struct {
		Code, Error string
		Values      map[string]json.RawMessage
	}
	if json.Unmarshal(results, &lines) != nil {
		return nil
	}
	labels := parseLabels(text)
	details := make([]platform.LineDetails, len(lines))
	for i, line := range lines {
		d := &details[i]
		switch {
		case line.Code == "":
		case line.Error != "":
			if strings.HasPrefix(line.Error, line.Code) {
				d.Status, d.Diagnostic, _ = strings.Cut(line.Error, ": ")
			}
		case line.Values == nil:
			d.Status = findStatus(labels, line.Code)
		case withResources:
			for _, label := range labels {
				if line.Values[label.Path] != nil {
					d.Resources = append(d.Resources, label)
					delete(line.Values, label.Path) // the text repeats a path that was read several times
				}
			}
		}
	}
	return details
}

// parseLabels returns what precedes the colon in each line of a result text. This is either a path and the name of
// its resource, as appendLabel writes them, or a response code and its name, as inWords writes them.
func parseLabels(text string) (labels []platform.NamedPath) {
	for line := range strings.SplitSeq(text, "\n") {
		label, _, _ := strings.Cut(line, ": ")
		pathOrCode, name, _ := strings.Cut(label, " ")
		labels = append(labels, platform.NamedPath{Path: pathOrCode, Name: name})
	}
	return labels
}

// findStatus returns the first label that begins with a response code, or "" if there is no such label.
func findStatus(labels []platform.NamedPath, code string) string {
	for _, label := range labels {
		if label.Path == code {
			return strings.TrimSuffix(code+" "+label.Name, " ")
		}
	}
	return ""
}

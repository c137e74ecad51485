package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"

	"dormouse/codec/platform"
)

// printOutline prints the members of a JSON object for people: one value on each line, with the members of nested
// objects indented below their name. A list of plain values stays on one line, and the items of other lists are numbered.
func printOutline(out io.Writer, indent string, members platform.Fragments) {
	for _, m := range members {
		text, children := outlineOf(m.Raw)
		if len(children) == 0 {
			fmt.Fprintf(out, "%s%s: %s\n", indent, m.Name, text)
			continue
		}
		fmt.Fprintf(out, "%s%s:\n", indent, m.Name)
		printOutline(out, indent+"  ", children)
	}
}

// outlineOf returns either the text of a JSON value that fits on one line, or the parts of the value.
func outlineOf(value json.RawMessage) (text []byte, children platform.Fragments) {
	if !isNested(value) {
		return value, nil
	}
	var items []json.RawMessage
	if json.Unmarshal(value, &items) != nil {
		children, _ = platform.ParseFragments(value) // it is an object that has been parsed before
	}
	var texts [][]byte
	for i, item := range items {
		texts = append(texts, item)
		children = append(children, platform.Fragment{Name: strconv.Itoa(i + 1), Raw: item})
	}
	if len(items) > 0 && !slices.ContainsFunc(items, isNested) {
		return bytes.Join(texts, []byte(", ")), nil
	}
	return []byte("none"), children
}

// withoutEmpty returns the members, at any depth of objects, whose value is not null or an empty string, list or object.
func withoutEmpty(members platform.Fragments) (kept platform.Fragments) {
	for _, m := range members {
		children, err := platform.ParseFragments(m.Raw)
		if err == nil && bytes.HasPrefix(m.Raw, []byte("{")) {
			m.Raw = withoutEmpty(children).Append(nil)
		}
		if !slices.Contains([]string{"null", `""`, "[]", "{}"}, string(m.Raw)) {
			kept = append(kept, m)
		}
	}
	return kept
}

func isNested(value json.RawMessage) bool {
	return bytes.HasPrefix(value, []byte("{")) || bytes.HasPrefix(value, []byte("["))
}

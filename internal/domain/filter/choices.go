package filter

import "slices"

// FindUnknown detects a mistyped value in a query on a field that has a fixed set of values. The argument
// name is the field, and texts lists its valid values. FindUnknown returns the first invalid value that the
// query compares with the field using eq or ne, or "" if there is none.
func (q Query) FindUnknown(name string, texts []string) string {
	return findUnknown(q.where, name, texts)
}

// findUnknown implements Query.FindUnknown for the condition n and its subconditions.
func findUnknown(n node, name string, texts []string) string {
	var parts []node
	switch n := n.(type) {
	case all:
		parts = n
	case some:
		parts = n
	case not:
		parts = []node{n.of}
	case *comparison:
		fits := func(text string) bool { return n.kind == Text && like(text, n.parts) }
		if n.path[0] == name && !n.op.orders() && (len(n.path) > 1 || !slices.ContainsFunc(texts, fits)) {
			return string(n.literal.append(nil))
		}
	}
	for _, part := range parts {
		if literal := findUnknown(part, name, texts); literal != "" {
			return literal
		}
	}
	return ""
}

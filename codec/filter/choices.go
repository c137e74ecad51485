package filter

import "slices"

// FindUnknown returns the first literal that eq or ne compares with a name, although it fits none
// of the texts that can stand there. It returns "" if there is none.
func (q Query) FindUnknown(name string, texts []string) string {
	return findUnknown(q.where, name, texts)
}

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

package nodes

import (
	"slices"
	"strings"

	"dormouse/codec/lwm2m"
)

// This file keeps names of the first release for the programs that use them.

// BaseName returns the name of the base path, with a slash unless a node is the base itself.
//
// Deprecated: use Shared and Split.
func (n Names) BaseName(nodes []lwm2m.Node) string {
	name := string(n.Append(nil, n.base))
	if strings.HasSuffix(name, "/") || slices.ContainsFunc(nodes, func(node lwm2m.Node) bool { return node.Path == n.base }) {
		return name
	}
	return name + "/"
}

// Relative returns what follows baseName in the name of p.
//
// Deprecated: use Split.
func (n Names) Relative(baseName string, p lwm2m.Path) string {
	return strings.TrimPrefix(string(n.Append(nil, p)), baseName)
}
